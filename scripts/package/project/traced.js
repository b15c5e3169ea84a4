// Uses features that load files by URL. The package check runs it from a copy that contains only
// the files that a tracer found.
import assert from "node:assert/strict";
import { connectMachines, createCluster, createPool, createSystem, fromModule } from "troupe";

const worker = fromModule(new URL("./worker.js", import.meta.url));
const system = await createSystem({ observe: true });
await system.spawn(worker, undefined, { name: "worker", placement: "thread" });
assert.equal(await system.registry.via("worker").ask.echo(1), 1);
const pool = await createPool(system, worker, undefined, { size: 1 });
assert.equal(await pool.ask.echo(2), 2);
await connectMachines(system, { passphrase: "one two three four", listen: "127.0.0.1:0" });
await system.shutdown();

const cluster = await createCluster({ peers: 1, folder: "./run" });
await cluster.tracker();
await cluster.close();
