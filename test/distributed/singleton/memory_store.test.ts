import { test } from "node:test";
import {
  memoryLeases,
  type MemoryLeasesProtocol,
} from "../../../src/distributed/singleton/stores/memory.ts";
import { createSystem } from "../../../src/mod.ts";
import { testStoreContract } from "./store_contract.ts";

test("the lease store in memory", async (t) => {
  await using system = await createSystem();
  const start = () => system.spawn(memoryLeases, { hasLostData: true }, { name: "store" });
  let ref = await start();
  await testStoreContract(t, system.registry.via<MemoryLeasesProtocol>("store").ask, async () => {
    await system.stop(ref);
    ref = await start();
  });
});
