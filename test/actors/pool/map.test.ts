import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { Readable } from "node:stream";
import { test } from "node:test";
import { actor } from "../../../src/actor.ts";
import { mapItems } from "../../../src/actors/pool/map.ts";
import { all, archive } from "./support.ts";

/** Maps each item to itself. */
function copy<T>(items: Iterable<T> | AsyncIterable<T>, signal?: AbortSignal): AsyncGenerator<T> {
  return mapItems(items, {
    concurrency: 1,
    ordered: true,
    start: () => (item) => item,
    signal,
    aborted: (cause) => new Error("aborted", { cause }),
  });
}

/** Reads one item, and aborts while the source waits for the next item. */
async function abortWhileIdle(items: AsyncIterable<unknown>): Promise<void> {
  const enough = new AbortController();
  const results = copy(items, enough.signal);
  await results.next();
  const next = results.next();
  for (let i = 0; i < 20; i++) await undefined;
  enough.abort();
  await assert.rejects(next, /aborted/);
}

test("an aborted map closes an event iterator that is waiting", async () => {
  const queue = new EventEmitter();
  const jobs = on(queue, "job");
  queue.emit("job", 1);
  await abortWhileIdle(jobs);
  assert.equal(queue.listenerCount("job"), 0);
});

test("an aborted map closes a Node.js stream and a web stream that are waiting", async () => {
  const readable = new Readable({ objectMode: true, read() {} });
  readable.push(1);
  await abortWhileIdle(readable);
  assert.equal(readable.destroyed, true);
  let cancelled = false;
  const web = new ReadableStream({
    start: (controller) => controller.enqueue(1),
    cancel: () => void (cancelled = true),
  });
  await abortWhileIdle(web);
  assert.deepEqual([cancelled, web.locked], [true, false]);
});

test("a map that is aborted before it starts closes its source", async () => {
  const queue = new EventEmitter();
  await assert.rejects(copy(on(queue, "job"), AbortSignal.abort()).next(), /aborted/);
  assert.equal(queue.listenerCount("job"), 0);
});

test("break waits for the source to close, and throws an error from closing", async () => {
  const source: AsyncIterable<number> = {
    [Symbol.asyncIterator]: () => ({
      next: () => Promise.resolve({ value: 1 }),
      return: () => Promise.reject(new Error("cannot close")),
    }),
  };
  await assert.rejects(async () => {
    for await (const _ of copy(source)) break;
  }, /cannot close/);
});

test("map passes the right arguments to wrapped functions and to ask methods", async (t) => {
  const { world, pool } = await archive(t);
  const traced = <A extends unknown[], R>(fn: (...args: A) => R) => (...args: A): R => fn(...args);
  const double = (n: number, { ask }: Pick<typeof pool, "ask">) => ask.fetch(2 * n);
  assert.deepEqual(await all(pool.map([2, 3], traced(double))), [4, 6]);
  assert.deepEqual(await all(pool.map([2, 3], traced(pool.ask.fetch))), [2, 3]);
  const ref = await world.system.spawn(actor(() => ({ square: (n: number) => n * n })), undefined);
  assert.deepEqual(await all(pool.map([2, 3], ref.ask.square)), [4, 9]);
});

test("with ordered: false, map yields results and errors in completion order", async (t) => {
  const { pool } = await archive(t, { tasksPerThread: 2 });
  const times = [9_000, 1_000, 2_000, 3_000];
  const options = { ordered: false, concurrency: 2 };
  assert.deepEqual(await all(pool.map(times, "fetch", options)), [1_000, 2_000, 3_000, 9_000]);
  await assert.rejects(pool.map([9_000, -1], "fetch", options).next(), RangeError);
});
