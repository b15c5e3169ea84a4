import assert from "node:assert/strict";
import { test } from "node:test";
import { concretise, runSchedule, scenario } from "../../../../src/lab.ts";
import { play } from "./support.ts";

const CLUSTER = "cluster: { peers: 2, voters: 1, profile: wan }";
const RANGE = "do: bandwidth, up: 100kB/s..900kB/s, for: 100ms";

test("a random rate depends on no other fault, target or direction", async () => {
  const findRate = async (...faults: string[]): Promise<unknown> => {
    const { lines, result } = await play(faults, CLUSTER);
    const { data } = lines.findLast(({ kind }) => kind === "fault.bandwidth")!;
    assert.equal(result.fired.at(-1)!.rates!["peer-2"]!.up, data!["up"]);
    return data!["up"];
  };
  assert.equal(
    await findRate(`id: b, at: 1s, who: 2, ${RANGE}`),
    await findRate(`id: a, at: 0s, ${RANGE}`, `id: b, at: 1s, who: all, down: 1..2MB/s, ${RANGE}`),
  );
});

test("each firing has its own random rate, which concretise() keeps", async () => {
  const { schedule, result } = await play([`at: every 600ms, who: 2, ${RANGE}`], CLUSTER);
  const again = await runSchedule(concretise(schedule, result.fired), { seed: 1, mode: "sim" });
  const [first, second] = [result, again].map(({ fired }) =>
    fired.map(({ rates }) => rates!["peer-2"]!.up)
  );
  assert.equal(new Set(first).size, 3);
  assert.deepEqual(second, first);
});

test("a program's fault with an ID keeps its rate if an earlier fault is removed", async () => {
  const rates = [];
  for (const hasPause of [true, false]) {
    const { result } = await scenario("rates", async (c) => {
      await c.start({ peers: 2, voters: 1, profile: "wan" });
      if (hasPause) await c.pause("peer-2", { for: "1ms" });
      const options = { id: "line", who: "peer-1", with: { up: { min: 1e5, max: 9e5 } } };
      await c.fault("bandwidth", options);
      await assert.rejects(c.fault("bandwidth", options), /expected a unique fault ID/);
    }).run({ seed: 1, mode: "sim" });
    assert.equal(result.verdict, "pass");
    rates.push(result.fired.at(-1)!.rates!["peer-1"]!.up);
  }
  assert.equal(rates[0], rates[1]);
});
