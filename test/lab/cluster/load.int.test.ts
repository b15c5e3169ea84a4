import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, scenario } from "../../../src/lab.ts";

test("on threads, a pause, a hang and a link delay are neither work nor a wait", async () => {
  const { schedule } = await parseScenario(`
scenario: held up
cluster: { peers: 4, voters: 1 }
faults:
  - { at: 0s, do: pause, who: 2, for: 2s }
  - { at: 0s, do: link, to: 3, delay: 2s, for: 200ms }
  - { at: 0s, do: crash, how: hang, who: 4 }
until: 3s
`);
  const { stats: { load }, ms } = await runSchedule(schedule, { seed: 1, mode: "live" });
  assert.equal(load!.busy === undefined, "Deno" in globalThis);
  for (const peer of ["peer-2", "peer-3", "peer-4"]) {
    const [waitMs, busyMs] = [load!.wait[peer], (load!.busy?.[peer] ?? 0) * ms];
    assert.ok(waitMs > 0 && waitMs < 1_000, `${peer} waited ${waitMs} ms`);
    assert.ok(busyMs < 1_500, `${peer} was busy for ${busyMs} ms`);
  }
});

test("a live run has a note if its main thread could not run for most of the time", async () => {
  const { result } = await scenario("starved", async (c) => {
    await c.start({ peers: 1, profile: "wan" });
    for (let i = 0; i < 4; i++) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
      await c.sleep(20);
    }
  }).run({ seed: 1, mode: "live" });
  assert.equal(result.verdict, "pass");
  assert.match(result.notes![0].message, /^the process was starved: .* for \d+% of the time/);
});
