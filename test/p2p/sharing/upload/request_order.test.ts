import assert from "node:assert/strict";
import { test } from "node:test";
import { findPlace } from "../../../../src/p2p/sharing/upload/request_order.ts";

/** Queues a request for each letter, which names its download. `b` differs by `overrides`. */
function order(arrivals: string, overrides = {}): string {
  const queue = [];
  for (const download of arrivals) {
    const request = { download, priority: 0, bytes: 1, ...(download === "b" && overrides) };
    queue.splice(findPlace(queue, request), 0, request);
  }
  return queue.map(({ download }) => download).join("");
}

test("findPlace() lets downloads take turns by bytes", () => {
  assert.equal(order("aaaabbbcc"), "abcabcaba");
  assert.equal(order("aaaaaabb", { bytes: 3 }), "abaaabaa");
});

test("findPlace() prefers a higher priority, but starves no download", () => {
  assert.equal(order("aaaaabbbb", { priority: 1 }), "ababbbaaa");
  assert.equal(order("aaaaabbbb", { priority: -1 }), "abaaaabbb");
});
