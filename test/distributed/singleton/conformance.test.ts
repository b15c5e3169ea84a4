import { test } from "node:test";
import { singleton, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { type Deploy, testConformance } from "./conformance.ts";
import { UNUSED_STORE } from "./job.ts";

const MACHINES = ["a", "b", "c"];

function simulated(options: object, others: readonly string[]): Deploy {
  return async (spec, onEvent) => {
    const root = supervisor({}, [singleton({ ...spec, ...options })]);
    const sim = await simulate({ seed: 1, root, onEvent });
    return {
      machines: MACHINES,
      registries: [sim.registry],
      isolate(machine) {
        const rest = others.filter((other) => other !== machine).map((other) => `cron/${other}`);
        sim.faults.partition([[`cron/${machine}`], rest]);
      },
      heal: () => void sim.faults.undoAll(),
      until: (what, holds) => sim.world.until(what, holds),
      shutdown: () => sim.system.shutdown(),
      [Symbol.asyncDispose]: () => sim.close(),
    };
  };
}

costly.test("singleton() conforms with the built-in election", (t) =>
  testConformance(t, simulated({ voters: MACHINES, folder: "/state" }, MACHINES)));

test("singleton() conforms with the simulated lease store", (t) =>
  testConformance(t, simulated({ lease: UNUSED_STORE, ttl: 800 }, ["store"])));
