import assert from "node:assert/strict";
import { describe, it, test } from "node:test";
import { type Heartbeat, resolveOptions } from "../../../src/distributed/election/mod.ts";
import { LagEstimate, nextLag } from "../../../src/distributed/voter/lag.ts";
import { message, ScriptedVoter } from "./scripted_voter.ts";

test("nextLag() counts a delay of a quarter of timeoutMin as lag, and halves the lag with each punctual timer", () => {
  assert.equal(nextLag(0, 37, 150), 0);
  assert.equal(nextLag(0, 37.5, 150), 37.5);
  assert.equal(nextLag(0, 38, 150), 75);
  const lags = [nextLag(37.5, 200, 150)];
  while (lags.at(-1)! > 0) lags.push(nextLag(lags.at(-1)!, 0, 150));
  assert.deepEqual(lags, [300, 150, 75, 37.5, 0]);
});

test("nextLag() ignores normal timer jitter, even with very short timeouts", () => {
  assert.equal(nextLag(0, 1.9, 6), 0);
  assert.equal(nextLag(0, 2, 6), 2);
});

describe("a LagEstimate", () => {
  const { settings } = resolveOptions({ peerId: "a", uri: "peer://a", electorate: ["a"] });

  /** Returns the estimate after two heartbeats that are 300 ms apart, and a punctual timer. */
  function estimateAfterGap(delay: number, second: Partial<Heartbeat>): number {
    const lag = new LagEstimate();
    lag.addDelay(delay, 0, settings);
    lag.decay(settings);
    lag.addHeartbeat(message("HB", { seq: 1 }) as Heartbeat, 0, settings);
    lag.addHeartbeat(message("HB", second) as Heartbeat, 300, settings);
    lag.decay(settings);
    return lag.ms;
  }

  it("exceeds the limit for one stall only if the lag lasts", () => {
    const lag = new LagEstimate();
    const estimates = [0, 1, 2_000, 60_000].map((elapsed) => {
      lag.addDelay(60_000, 60_000 + elapsed, settings);
      return lag.ms;
    });
    assert.deepEqual(estimates, [1_200, 1_200, 2_400, 4_800]);
  });

  it("counts a late heartbeat if the peer lags already", () => {
    assert.equal(estimateAfterGap(75, { seq: 2 }), 300);
    assert.equal(estimateAfterGap(0, { seq: 2 }), 0);
  });

  it("ignores a gap that is due to lost heartbeats or an election", () => {
    assert.equal(estimateAfterGap(75, { seq: 3 }), 37.5);
    assert.equal(estimateAfterGap(75, { seq: 2, epoch: 2 }), 37.5);
  });
});

test("a Voter reports lag before it handles a heartbeat, if its timer is overdue", async () => {
  const host = await ScriptedVoter.boot();
  host.step({}, { kind: "timer", at: 150, generation: 1 });
  host.now = 400;
  host.voter.receive("b", message("HB", { seq: 1 }));
  assert.deepEqual(host.inputs[0], { kind: "lag", ms: 300 });
});
