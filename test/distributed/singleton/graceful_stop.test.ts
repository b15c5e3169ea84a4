import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, singleton, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { UNUSED_STORE } from "./job.ts";

/** Starts an interleaving call that lasts `ms`, queues another call, and retires the leader. */
async function retireDuring(ms: number, placement: "local" | "thread") {
  const log: string[] = [];
  const start = actor((ctx) => {
    ctx.onTerminate(() => void log.push(`cleanup ${ctx.term.holds()}`));
    return {
      async run() {
        await new Promise<void>((resolve) => ctx.after(ms, resolve));
        log.push(`run ${ctx.term.holds()}`);
        return "done";
      },
      block: () => ctx.sleep(200),
      epoch: () => ctx.term.epoch,
    };
  }, { interleaving: ["run"] });
  const spec = { name: "cron", start, lease: UNUSED_STORE, ttl: 1_000, shutdown: 8_000, placement };
  await using sim = await simulate({ seed: 1, root: supervisor({}, [singleton(spec)]) });
  const { data } = await sim.event("singleton.elected");
  const { ask } = sim.registry.via("cron").with({ timeout: 20_000 });
  await ask.epoch();
  const replies = Promise.all([ask.run().catch(({ code }) => code), ask.block(), ask.epoch()]);
  await sim.advance(100);
  await sim.system.stop((await sim.registry.whereis(`cron/${data["voter"]}`))!, { timeout: 9_000 });
  const [reply, , epoch] = await replies;
  assert.ok(epoch > data["epoch"], "the queued call moves to the successor");
  return [reply, ...log];
}

for (const placement of ["local", "thread"] as const) {
  test(`a graceful stop renews the lease until interleaving methods return (${placement})`, async () => {
    assert.deepEqual(await retireDuring(6_000, placement), ["done", "run true", "cleanup true"]);
  });

  test(`onTerminate runs even if an interleaving method outlasts shutdown (${placement})`, async () => {
    assert.deepEqual(await retireDuring(60_000, placement), ["noproc", "cleanup true"]);
  });
}

for (const maxRestarts of [0, 5]) {
  test(`an instance that stops early in a shutdown has not failed (maxRestarts: ${maxRestarts})`, async () => {
    let starts = 0;
    const start = actor((ctx) => {
      starts++;
      return { pollLater: () => void ctx.after(100, () => ctx.registry.via("last").ask.write()) };
    });
    const writer = actor((ctx) => ({ write: () => ctx.sleep(10) }));
    const backoff = { min: 10, max: 10, maxRestarts };
    const kinds = [];
    await using sim = await simulate({
      seed: 1,
      root: supervisor({}, []),
      onEvent: ({ kind }) => kinds.push(kind),
    });
    const spec = { name: "cron", start, lease: UNUSED_STORE, backoff };
    await sim.system.spawn(supervisor({ intensity: 0 }, [singleton(spec)]));
    const busy = await sim.system.spawn(writer);
    await sim.system.spawn(writer, undefined, { name: "last" });
    await sim.registry.via("cron").ask.pollLater();
    for (let i = 0; i < 80; i++) busy.tell.write();
    await sim.system.shutdown();
    assert.deepEqual(kinds.filter((kind) => /^singleton|gave_up/.test(kind)), [
      "singleton.elected",
      "singleton.ended",
    ]);
    assert.equal(starts, 1);
  });
}

for (const [ms, expected] of [[3_000, ["run", "cleanup"]], [60_000, ["cleanup"]]] as const) {
  test(`queued tells do not change how long a shutdown waits for a method of ${ms} ms`, async () => {
    const log: string[] = [];
    const start = actor((ctx) => {
      ctx.onTerminate(() => void log.push("cleanup"));
      const wait = (ms: number) =>
        new Promise<void>((resolve) => ctx.clock.setTimeout(resolve, ms));
      return {
        run: () => wait(ms).then(() => log.push("run")),
        save: () => wait(600).then(() => log.push("save")),
      };
    }, { interleaving: ["run"] });
    const root = supervisor({}, [singleton({ name: "cron", start, lease: UNUSED_STORE })]);
    await using sim = await simulate({ seed: 1, root });
    await sim.event("singleton.elected");
    const { ask, tell } = sim.registry.via("cron");
    ask.run().catch(() => {});
    await sim.advance(100);
    tell.save();
    tell.save();
    await sim.system.shutdown();
    assert.deepEqual(log, ["save", "save", ...expected]);
  });
}
