import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { takeLast } from "../../../src/cli/commands/cluster/logs.ts";
import { mergeLogs, Tail } from "../../../src/cli/logs/files.ts";
import { RepeatedEvents } from "../../../src/cli/logs/repeated_events.ts";
import { costly } from "../../support/costly.ts";
import { tempDir } from "../../support/temp_dir.ts";

costly.test("long logs are merged in time order, including lines that were written late", async () => {
  await using dir = await tempDir();
  const COUNT = 25_000;
  const peers = ["peer-1", "peer-2", "peer-3"];
  for (const [offset, peer] of peers.entries()) {
    const lines = Array.from({ length: COUNT }, (_, i) => {
      // Every hundredth event comes from another thread, a second late.
      const atMs = 10 * (i % 100 === 99 ? i - 99 : i) + offset;
      const time = new Date(atMs).toISOString();
      return JSON.stringify({ v: 1, time, atMs, kind: "peer.up", peer });
    });
    await dir.write(`${peer}.log`, `${lines.join("\n")}\n`);
  }
  const logs = peers.map((peer) => ({ peer, tail: new Tail(join(dir.path, `${peer}.log`)) }));
  const times = [...mergeLogs(logs)].map(({ at }) => at);
  for (const { tail } of logs) tail[Symbol.dispose]();
  assert.equal(times.length, peers.length * COUNT);
  assert.equal(times.findIndex((at, i) => at < (times[i - 1] ?? 0)), -1);
});

test("an event of two peers appears once, even if one log is written later", async () => {
  await using dir = await tempDir();
  const peers = ["peer-1", "peer-2"];
  const kinds = ["fault.injected", "fault.ended"];
  const lines = kinds.map((kind, atMs) =>
    JSON.stringify({ v: 1, time: new Date(atMs).toISOString(), atMs, kind, peers })
  );
  const logs = peers.map((peer) => ({ peer, tail: new Tail(join(dir.path, `${peer}.log`)) }));
  const events = new RepeatedEvents();
  const shown = [];
  for (const peer of peers) {
    await dir.write(`${peer}.log`, `${lines.join("\n")}\n`);
    shown.push(...[...mergeLogs(logs)].filter((line) => !events.add(line)));
  }
  for (const { tail } of logs) tail[Symbol.dispose]();
  assert.deepEqual(shown.map(({ kind }) => kind), kinds);
});

test("takeLast() handles a long log for any count, including the 0 of logs -f -n 0", () => {
  // If a count of 0 trims nothing, every line copies all earlier lines and this test never ends.
  const lines = Array.from({ length: 500_000 }, (_, index) => index);
  assert.deepEqual(takeLast(lines, 0), []);
  assert.deepEqual(takeLast(lines, 2), [499_998, 499_999]);
  assert.deepEqual(takeLast([1, 2], 5), [1, 2]);
});
