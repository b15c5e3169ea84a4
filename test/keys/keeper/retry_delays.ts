import assert from "node:assert/strict";

/** Asserts that each delay is the documented one, or up to a quarter shorter. */
export function assertRetryDelays(delays: readonly number[], documented: readonly number[]): void {
  assert.equal(delays.length, documented.length);
  for (const [n, ms] of documented.entries()) {
    assert.ok(delays[n] <= ms && delays[n] >= Math.max(1_000, 0.75 * ms), `${delays}`);
  }
}
