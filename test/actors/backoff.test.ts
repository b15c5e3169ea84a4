import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { backoffDelay } from "../../src/actors/backoff.ts";

describe("backoffDelay()", () => {
  const delays = { firstMs: 100, maxMs: 1_000 };

  it("grows by the factor up to the cap", () => {
    const doubled = [0, 1, 3, 4, 2_000].map((n) => backoffDelay(delays, n));
    assert.deepEqual(doubled, [100, 200, 800, 1_000, 1_000]);
    assert.equal(backoffDelay({ ...delays, factor: 3 }, 2), 900);
  });

  it("only shortens a delay by jitter, also at the cap", () => {
    assert.equal(backoffDelay(delays, 9, () => 0), 1_000);
    assert.equal(backoffDelay(delays, 9, () => 0.5), 875);
    assert.equal(backoffDelay({ ...delays, jitter: 1 }, 9, () => 0.5), 500);
  });
});
