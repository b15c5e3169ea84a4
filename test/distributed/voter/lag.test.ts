import assert from "node:assert/strict";
import { test } from "node:test";
import { nextLag } from "../../../src/distributed/voter/lag.ts";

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
