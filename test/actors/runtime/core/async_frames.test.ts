import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { AsyncFrames } from "../../../../src/actors/runtime/core/async_frames.ts";
import fc from "../../../support/fast_check.ts";

test("the scope and each system's mark are independent, also after an await", async (t) => {
  const storage = new AsyncLocalStorage();
  t.after(() => storage.disable());
  const frames = new AsyncFrames(storage, () => {});
  const marks = [frames.createMarks(), frames.createMarks(), frames.createMarks()];
  async function enter([next, ...rest], expected) {
    await null;
    assert.deepEqual([...marks.map((each) => each.current()), frames.getStore()], expected);
    if (next === undefined) return;
    await (marks[next] ?? frames).run(rest, () => enter(rest, expected.with(next, rest)));
  }
  await fc.assert(fc.asyncProperty(fc.array(fc.nat(3)), (path) => enter(path, [...Array(4)])));
});

test("the storage is disabled only if no mark or scope needs it", () => {
  let disabled = 0;
  const storage = { run() {}, getStore() {}, disable: () => disabled++ };
  const frames = new AsyncFrames(storage, () => frames.disableIfUnused());
  const [first, second] = [frames.createMarks(), frames.createMarks()];
  for (const marks of [first, second]) marks.run(1, () => {});
  first.release();
  frames.disableIfUnused();
  assert.equal(disabled, 0);
  second.release();
  assert.equal(disabled, 1);
  frames.run({}, () => {});
  frames.disableIfUnused();
  assert.equal(disabled, 1);
});
