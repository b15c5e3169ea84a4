import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { AsyncFrames } from "../../../../src/actors/runtime/core/async_frames.ts";
import fc from "../../../support/fast_check.ts";

test("the scope and each system's mark are independent, also after an await", async () => {
  const frames = new AsyncFrames(new AsyncLocalStorage());
  const marks = [frames.createMarks(), frames.createMarks(), frames.createMarks()];
  async function enter([next, ...rest], expected) {
    await null;
    assert.deepEqual([...marks.map((each) => each.current()), frames.getStore()], expected);
    if (next === undefined) return;
    await (marks[next] ?? frames).run(rest, () => enter(rest, expected.with(next, rest)));
  }
  await fc.assert(fc.property(fc.array(fc.nat(3)), (path) => enter(path, [...Array(4)])));
});
