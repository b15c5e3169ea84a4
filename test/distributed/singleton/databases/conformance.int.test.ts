import { test } from "node:test";
import { type ClientKind, connectClient } from "../../../support/databases/clients.ts";
import { type Database, startDatabase } from "../../../support/databases/databases.ts";
import { startProxy } from "../../../support/databases/proxy.ts";
import { connectMachines, createSystem, singleton, supervisor } from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { type Deploy, testConformance } from "../conformance.ts";
import { needs } from "./requirement.ts";

const MACHINES = ["a", "b"];

/** Starts an actor system for each of `clients`. The systems find each other through `database`. */
function deployOn(database: Database, clients: readonly ClientKind[]): Deploy {
  return async (spec, onEvent) => {
    const machines = await Promise.all(MACHINES.map(async (machine, index) => {
      const link = await startProxy(database.port);
      const client = await connectClient(clients[index]!, link.port);
      // Compete only after connecting, so that every event has the machine's name.
      const system = await createSystem({ onCrash: false, onEvent });
      await connectMachines(system, {
        machine,
        passphrase: "only for tests",
        listen: "127.0.0.1:0",
      });
      await system.spawn(supervisor({}, [singleton({ ...spec, lease: client.store, ttl: 1_500 })]));
      return { link, client, system };
    }));
    const heal = () => machines.forEach(({ link }) => link.resume());
    const shutdown = () => Promise.all(machines.map(({ system }) => system.shutdown()));
    return {
      machines: MACHINES,
      registries: machines.map(({ system }) => system.registry),
      isolate: (machine) => machines[MACHINES.indexOf(machine)]!.link.stall(),
      heal,
      until: (what, holds) => eventually(what, holds),
      shutdown,
      async [Symbol.asyncDispose]() {
        heal();
        await shutdown();
        for (const { client, link } of machines) {
          await client[Symbol.asyncDispose]();
          link[Symbol.dispose]();
        }
      },
    };
  };
}

test("singleton() conforms with PostgreSQL", needs("postgres"), async (t) => {
  await using database = await startDatabase("postgres");
  await testConformance(t, deployOn(database, ["pg", "pg"]));
});

test("singleton() conforms with Redis, through redis and ioredis", needs("redis"), async (t) => {
  await using database = await startDatabase("redis");
  await testConformance(t, deployOn(database, ["redis", "ioredis"]));
});
