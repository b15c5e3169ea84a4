import assert from "node:assert/strict";
import { test } from "node:test";
import { overloadedError } from "../../../src/keys/overload/errors.ts";
import { findCaller } from "../../../src/simulation/testing/virtual/real_calls.ts";
import { actor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

test("troupe works if Error.stackTraceLimit is read-only, as after Object.freeze(Error)", async () => {
  Object.defineProperty(Error, "stackTraceLimit", { writable: false });
  try {
    await using world = await simulate({ seed: 1, onCrash: false });
    const ref = await world.spawn(actor(() => ({
      fail(): void {
        throw new RangeError("on purpose");
      },
    })));
    await assert.rejects(ref.ask.fail(), { name: "RangeError", message: "on purpose" });
    assert.equal(overloadedError("cart/ada", "add").code, "overloaded");
    assert.doesNotThrow(() => findCaller(() => {}));
  } finally {
    Object.defineProperty(Error, "stackTraceLimit", { writable: true });
  }
});
