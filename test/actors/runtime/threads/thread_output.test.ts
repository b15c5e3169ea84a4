import assert from "node:assert/strict";
import { test } from "node:test";
import { UnprintedWrites } from "../../../../src/actors/runtime/threads/thread_output.ts";

test("a thread's stream is full with 4,096 unprinted writes or 1 MiB of unprinted bytes", () => {
  const cases = [
    { writes: 0, bytes: 0, printed: 0, isFull: false },
    { writes: 4_095, bytes: 2, printed: 0, isFull: false },
    { writes: 4_096, bytes: 2, printed: 1, isFull: true },
    { writes: 4_096, bytes: 2, printed: 2, isFull: false },
    { writes: 5_000, bytes: 2, printed: 10_000, isFull: false },
    { writes: 2, bytes: 2 ** 19, printed: 0, isFull: true },
    { writes: 2, bytes: 2 ** 19, printed: 1, isFull: false },
  ];
  for (const each of cases) {
    const unprinted = new UnprintedWrites(() => each.printed);
    for (let i = 0; i < each.writes; i++) unprinted.add(each.bytes);
    assert.equal(unprinted.isFull(), each.isFull, JSON.stringify(each));
  }
});
