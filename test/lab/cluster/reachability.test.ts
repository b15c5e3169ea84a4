import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { runSchedule } from "../../../src/lab.ts";
import { Reachability } from "../../../src/p2p/cluster/faults/reachability.ts";
import { scheduleOf } from "../run/support.ts";

describe("a link fault", () => {
  it("separates its two ends only if it passes no message", () => {
    const cases = [
      [{ loss: 1 }, 5],
      [{ blocked: true }, 5],
      [{ held: true }, 5],
      [{ loss: 0.99 }, Infinity],
      [{ delay: 1_000 }, Infinity],
    ];
    for (const [rule, since] of cases) {
      const reachability = new Reachability();
      const data = { id: "f1", from: ["a"], to: ["b"], ...rule };
      reachability.observe({ kind: "fault.link", t: 5, data });
      assert.equal(reachability.separatedSince("b", "a"), since, JSON.stringify(rule));
      assert.ok(reachability.reaches("a", "c"));
      reachability.observe({ kind: "fault.undone", t: 9, data: { id: "f1" } });
      assert.ok(reachability.reaches("a", "b"));
    }
  });

  it("causes a failover, and no spurious election, if the tracker loses every message", async () => {
    const fault = {
      id: "f1",
      when: { at: 100 },
      who: "tracker",
      verb: "link",
      with: { loss: 1, both: true },
    };
    const schedule = scheduleOf({ cluster: { peers: 3 }, faults: [fault], until: 1_500 });
    const { stats } = await runSchedule(schedule, { seed: 1, mode: "sim" });
    assert.deepEqual([stats.failovers.length, stats.spurious], [1, 0]);
  });
});
