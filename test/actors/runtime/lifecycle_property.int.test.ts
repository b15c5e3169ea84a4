import assert from "node:assert/strict";
import { test } from "node:test";
import { createSystem } from "../../../src/actor.ts";
import { checkLifecycle } from "./lifecycle_property.ts";
import { budget } from "../../support/budget.ts";

for (const seed of budget([1], [1, 2, 3])) {
  test(`random lifecycle operations on threads keep names unique, run cleanups and settle (seed ${seed})`, async () => {
    const { cleaned } = await checkLifecycle(seed, 60, createSystem);
    assert.ok(cleaned > 0);
  });
}
