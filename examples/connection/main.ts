/** Shows that a supervised client reconnects after a lost connection and after a kill. */
import { child, createSystem, supervisor } from "../../src/mod.ts";
import { type Client, client } from "./client.ts";
import { server } from "./server.ts";

const system = await createSystem();
const serverRef = await system.spawn(server);
const port = await serverRef.ask.port();
await system.spawn(supervisor({ intensity: 100, backoff: { min: 100, max: 5_000 } }, [
  child({ id: "client", name: "client", start: client, args: port }),
]));
const { ask } = system.registry.via<Client>("client");
console.log(await ask.request("hello"));

const lost = system.down(await system.registry.waitFor("client"));
await serverRef.ask.hangUp();
await lost;
console.log(await ask.request("after a lost connection"));

await system.kill(await system.registry.waitFor("client"));
console.log(await ask.request("after a kill"));

await system.kill(serverRef);
await system.shutdown(); // The process exits, because no socket is left open.
