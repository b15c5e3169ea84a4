import assert from "node:assert/strict";
import { test } from "node:test";
import type { ActorRef } from "../../src/actor.ts";
import { actor, createSystem, fromModule, refuse } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { eventually } from "../support/eventually.ts";
import { spawningKeys } from "./conformance/keys/host.ts";
import type readerActor from "./runtime/fixtures/reader.ts";
import type { Reader, Wells } from "./runtime/fixtures/reader.ts";
import { fixture, withSystem } from "./runtime/support.ts";

const module = fromModule<typeof readerActor>(fixture("reader.ts"));

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

async function over(ref: ActorRef<Wells>, count: number): Promise<void> {
  await eventually("its finally", async () => (await ref.ask.state()).over === count);
}

for (const [kind, view] of [["actor", <T>(system: T) => system], ["key", spawningKeys]] as const) {
  test(`an async generator method streams its items in order between threads (${kind})`, async (t) => {
    const system = view(await withSystem(t));
    const ref = await system.spawn(module, undefined, { placement: "thread" });
    const numbers = await all(await ref.ask.count(1_000));
    assert.deepEqual(numbers, Array.from({ length: 1_000 }, (_, i) => i + 1));
    const chunks = await all(await ref.ask.chunks([10, 20, 30]));
    assert.deepEqual(chunks.map(({ bytes }) => bytes.byteLength), [10, 20, 30]);
  });

  test(`the generator is closed when its reader breaks, aborts or exits (${kind})`, async (t) => {
    const system = view(await withSystem(t));
    const placement = "thread";
    const ref = await system.spawn(module, undefined, { placement });
    for await (const n of await ref.ask.endless()) if (n === 20) break;
    await over(ref, 1);
    const enough = new AbortController();
    const numbers = await ref.with({ signal: enough.signal }).ask.endless();
    await numbers.next();
    enough.abort(new Error("enough"));
    await assert.rejects(numbers.next(), { code: "aborted" });
    assert.deepEqual(await numbers.next(), { done: true, value: undefined });
    await over(ref, 2);
    for (const end of ["stop", "terminate"]) {
      const reader = await system.spawn(module, undefined, { placement });
      const before = (await ref.ask.state()).over;
      assert.equal(await reader.as<Reader>().ask.begin(ref, 3), 3);
      if (end === "stop") await system.stop(reader);
      else system.terminate(reader.node);
      await over(ref, before + 1);
    }
  });

  test(`a stream rejects with noproc when its actor exits (${kind})`, async (t) => {
    const system = view(await withSystem(t));
    const ref = await system.spawn(module, undefined, { placement: "thread" });
    const numbers = await ref.ask.endless();
    await numbers.next();
    await system.kill(ref);
    const message = /^Call to "the next item" failed: /;
    await assert.rejects(all(numbers), { code: "noproc", message });
    assert.deepEqual(await numbers.next(), { done: true, value: undefined });
  });

  test(`an actor handles messages while a stream waits, and produces at most 16 items ahead (${kind})`, async () => {
    await using world = await simulate({ seed: 1 });
    const waiting: ((line: string) => void)[] = [];
    const room = actor(() => {
      let made = 0;
      return {
        async *lines() {
          for (;;) yield await new Promise<string>((resolve) => waiting.push(resolve));
        },
        async *numbers() {
          for (;;) yield ++made;
        },
        say: (line: string) => waiting.splice(0).forEach((resolve) => resolve(line)),
        made: () => made,
      };
    });
    const ref = await view(world.system).spawn(room, undefined, { placement: "thread" });
    const lines = await ref.ask.lines();
    const first = lines.next();
    await ref.ask.made();
    await ref.ask.say("hello");
    assert.deepEqual(await first, { done: false, value: "hello" });
    await lines.return();
    const numbers = await ref.ask.numbers();
    for (let i = 1; i <= 100; i++) assert.equal((await numbers.next()).value, i);
    await world.advance(1_000);
    const made = await ref.ask.made();
    assert.ok(made > 100 && made <= 116, `${made} were made`);
  });

  test(`a generator's error reaches the reader, and crashes the actor unless it is a refusal (${kind})`, async () => {
    await using world = await simulate({ seed: 1 });
    const wells = actor(() => ({
      async *dry() {
        yield 1;
        refuse("it is dry");
      },
      async *broken() {
        yield 1;
        throw new RangeError("it broke");
      },
      async *odd(): AsyncGenerator<unknown, void, void> {
        yield () => 1;
      },
      works: () => true,
    }));
    const ref = await view(world.system).spawn(wells);
    await assert.rejects(async () => await all(await ref.ask.dry()), { code: "refused" });
    await assert.rejects(async () => await all(await ref.ask.odd()), { code: "not_cloneable" });
    assert.equal(await ref.ask.works(), true);
    await assert.rejects(async () => await all(await ref.ask.broken()), /it broke/);
    if (kind === "actor") await assert.rejects(ref.ask.works(), { code: "noproc" });
  });
}

test("a draining stop waits for streams that are being read, and one second for an unread stream", async () => {
  await using system = await createSystem({ seed: 1, runtime: "simulation" });
  const ref = await system.spawn(
    actor((ctx) => ({
      async *pages() {
        for (let page = 0; page < 50; page++) yield await ctx.sleep(100).then(() => page);
      },
    })),
    undefined,
    { placement: "thread" },
  );
  await ref.ask.pages();
  const asked = ref.ask.pages();
  const stopped = system.stop(ref, { drain: true, timeout: 60_000 });
  let read = 0;
  for await (const _page of await asked) read++;
  assert.deepEqual([read, await stopped], [50, { kind: "shutdown" }]);
  assert.ok(system.now() < 7_000);
});
