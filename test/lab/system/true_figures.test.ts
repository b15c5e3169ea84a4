import assert from "node:assert/strict";
import { test } from "node:test";
import { SimulatedHost } from "../../../src/simulation/simulated_host.ts";
import { parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import { cleanups } from "./chain.ts";
import { runChain } from "./chain_support.ts";

test("the first message to a name takes one latency, which params can set", async () => {
  for (const latency of [10, 25]) {
    const { sample } = await runChain({ nodes: 4, latency });
    const times = [sample("trip"), sample("response")].map((ms) => Math.round(ms * 1_000) / 1_000);
    assert.deepEqual(times, [3 * latency, 2 * latency]);
  }
});

test("emitting samples changes no measured time", async () => {
  const measure = async (samples: boolean) => {
    const { sample } = await runChain({ varies: true, samples }, "until: 100ms");
    return [sample("trip"), sample("response")];
  };
  assert.deepEqual(await measure(true), await measure(false));
});

test("a triggered crash strikes at its event, also in a shared thread", async () => {
  const crash = "{ when: { event: token, nth: 2 }, do: crash, who: n2, for: 9ms }";
  for (const pooled of [false, true]) {
    const { lines } = await runChain({ pooled }, `faults: [${crash}]\nuntil: 200ms`);
    const event = lines.find(({ kind, data }) => kind === "token" && data?.["i"] === 2)!;
    const exit = lines.find(({ kind }) => kind === "actor.exited")!;
    assert.ok(exit.t - event.t < 0.001, `${event.t} and ${exit.t}`);
  }
});

test("a trigger fires at its event in the cluster", async () => {
  const { schedule } = await parseScenario(`
scenario: crash the winner
cluster: { peers: 3, latency: 20ms }
faults:
  - { at: 10ms, do: crash, who: tracker }
  - { when: { event: win }, do: pause, who: one, for: 1ms }
until: 1s`);
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine): void => void lines.push(line);
  const { fired } = await runSchedule(schedule, { seed: 1, mode: "sim", onLine });
  const win = lines.find(({ kind, t }) => kind === "election.win" && t > 0)!;
  assert.ok(fired[1]!.at - win.t < 0.001, `${win.t} and ${fired[1]!.at}`);
});

test("invalid options are a usage error, also if a function returns them", async () => {
  for (
    const [options, message] of [
      ["of-the-run", /options\.latency did not return a number.*export const options = \(/],
      ["throwing", /options\.latency threw ".*undefined.*export const options = \(/],
      ["number", /options\.latency.*constant\(5\)/],
      ["misspelled", /latenzy/],
      ["none", /options\(\) failed with seed 1 .*an object/],
    ] as const
  ) {
    await assert.rejects(runChain({ options }), { code: "usage", message });
  }
});

test("every cleanup runs after a run, even if the latency exceeds the shutdown's timeout", async () => {
  cleanups.length = 0;
  await runChain({ nodes: 4, latency: 1_000, cleansUp: true }, "until: 5s");
  assert.deepEqual(cleanups, [4, 3, 2, 1]);
});

test("the shutdown's notifications grow linearly with the actors", async (t) => {
  const finishDown = t.mock.method(SimulatedHost.prototype, "finishDown");
  await runChain({ nodes: 20 });
  assert.equal(finishDown.mock.callCount(), 0, "without cleanups, there is no shutdown");
  await runChain({ nodes: 20, cleansUp: true });
  const count = finishDown.mock.callCount();
  assert.ok(count >= 20 && count <= 4 * 20, `${count} notifications`);
});
