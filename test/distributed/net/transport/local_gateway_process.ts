import { connectMachines, createSystem } from "../../../../src/mod.ts";

const system = await createSystem();
await connectMachines(system, {
  passphrase: "test passphrase",
  listen: "127.0.0.1:0",
  placement: "local",
});
await system.shutdown();
