import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { PostgresFailure } from "../../../src/distributed/database/postgres.ts";
import { DatabaseChanged } from "../../../src/keys/replicas/database/database.ts";
import { SharedReads } from "../../../src/keys/replicas/database/shared_reads.ts";

const TIMEOUT_MS = 3_000;
const named = (count: number, prefix = "scan") =>
  Array.from({ length: count }, (_, n) => `${prefix} ${n}`);

/** `serve` can throw, and can advance the clock. A read's result is its text, or its error. */
function open(serve: (requests: readonly string[], clock: { ms: number }) => void = () => {}) {
  const clock = { ms: 0, now: () => clock.ms };
  const messages: (readonly string[])[] = [];
  const reads = new SharedReads(clock, TIMEOUT_MS, async (requests) => {
    messages.push(requests);
    await turn();
    serve(requests, clock);
    return requests.map((text) => [{ text }]);
  });
  const read = (text: string) =>
    reads.add(text.startsWith("batch") ? "batch" : "scan", text)
      .then(([row]) => row!.text, (error) => error);
  return { clock, messages, read, readAll: (texts: string[]) => Promise.all(texts.map(read)) };
}

test("a batch passes the waiting scans, but shares no message with another batch", async () => {
  const { messages, readAll } = open();
  const texts = [...named(100), ...named(3, "batch")];
  assert.deepEqual(await readAll(texts), texts);
  assert.deepEqual(
    messages.map((message) => [message[0], message.length]),
    [["batch 0", 64], ["batch 1", 38], ["batch 2", 1]],
  );
});

for (const code of ["22021", "42501", "57014", "ECONNRESET"]) {
  test(`the error ${code} of one read fails no other read`, async () => {
    const error = new PostgresFailure("failed", { code });
    const { readAll, messages } = open((requests) => {
      if (requests.includes("scan 20")) throw error;
    });
    const texts = [...named(60), "batch"];
    assert.deepEqual(await readAll(texts), texts.with(20, error));
    assert.deepEqual(messages[1], ["batch"]);
    assert.ok(messages.length < 25, `${messages.length} messages`);
  });
}

test("a rejected read fails no other read, however long they have waited", async () => {
  const error = new PostgresFailure("permission denied", { code: "42501" });
  const { readAll } = open((requests, clock) => {
    clock.ms += TIMEOUT_MS;
    if (requests.includes("scan 0")) throw error;
  });
  assert.deepEqual(await readAll(named(3)), [error, "scan 1", "scan 2"]);
});

test("a silent database fails all waiting reads after one time limit", async () => {
  const error = new PostgresFailure("no reply", { timedOut: "reply" });
  const { readAll, clock } = open((_, clock) => {
    clock.ms += TIMEOUT_MS;
    throw error;
  });
  assert.deepEqual(new Set(await readAll(named(200))), new Set([error]));
  assert.equal(clock.ms, TIMEOUT_MS);
});

test("a timeout is final for its message, but not for a read that has just arrived", async () => {
  const error = new PostgresFailure("no connection", { timedOut: "connection" });
  let late;
  const { read, readAll } = open(() => {
    if (late !== undefined) return;
    late = read("late");
    throw error;
  });
  assert.deepEqual([await readAll(named(2)), await late], [[error, error], "late"]);
});

test("reads that are too slow together succeed when their callers repeat them", async () => {
  const { read, messages } = open((requests, clock) => {
    clock.ms += Math.min(1_000 * requests.length, TIMEOUT_MS);
    if (requests.length > 2) throw new PostgresFailure("no reply", { timedOut: "reply" });
  });
  await Promise.all(
    named(10).map(async (text) => {
      while (await read(text) !== text) assert.ok(messages.length < 30);
    }),
  );
});

test("a new primary fails all reads that were requested from the old one", async () => {
  const error = new DatabaseChanged("a new primary");
  const { readAll, messages } = open(() => {
    throw error;
  });
  assert.deepEqual(new Set(await readAll(named(100))), new Set([error]));
  assert.equal(messages.length, 1);
});
