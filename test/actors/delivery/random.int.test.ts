// Each tell is handled once or reported, and calls keep their order, on real threads.

import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { child, createSystem, fromModule, supervisor } from "../../../src/actor.ts";
import { budget } from "../../support/budget.ts";
import { eventually } from "../../support/eventually.ts";
import { forSeeds, NAME } from "./trial.ts";

const url = new URL(import.meta.url.replace("random.int.test", "actors"));

for (const kills of [false, true]) {
  test(`tells between real threads are handled in order or reported (kills: ${kills})`, () =>
    forSeeds(budget(3, 30), async (trial) => {
      const receivers = trial.superviseReceiver(
        fromModule(url, "receiver"),
        kills ? ["thread"] : ["thread", { pool: "shared" }],
      );
      const root = supervisor({}, [
        child({ id: "receivers", start: receivers }),
        trial.superviseSender(fromModule(url, "sender")),
      ]);
      const threads = { shared: { size: 2 } };
      await using system = await createSystem({ root, threads, onCrash: false });
      const { registry } = system;
      trial.watch(system);
      let killed = 0;
      await trial.send(system, async () => {
        const owner = kills && trial.chance(0.2) && await registry.whereis(NAME);
        if (owner) {
          killed++;
          void system.kill(owner);
        }
        await setImmediate();
      }, { job: trial.chance(0.5) ? fromModule(url, "job") : undefined });
      // An ask on its way to a thread that exits is not repeated.
      const via = (name) => registry.via(name).with({ timeout: 60_000 }).ask;
      await eventually("the sender's calls", () => via("sender").finish(NAME));
      await eventually("the test's calls", () => via(NAME).ping().then(() => true));
      await system.shutdown();
      // A real thread can be terminated after a tell has begun, but before its first statement.
      trial.check({ mayLose: kills, uncounted: killed });
    }));
}
