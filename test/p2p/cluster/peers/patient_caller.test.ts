import assert from "node:assert/strict";
import { test } from "node:test";
import { PatientCaller } from "../../../../src/p2p/cluster/peers/patient_caller.ts";
import { createTime, never } from "../../sharing/download/rules/support.ts";

/** Creates a caller whose thread reads the replies of its peer after `readMs`, or never. */
function createCaller(readMs: number) {
  const { clock, after } = createTime();
  const createRef = (signal?: AbortSignal) => {
    const reply = (value) =>
      Promise.race([
        readMs === Infinity ? never() : after(readMs, value),
        new Promise((_, reject) => signal?.addEventListener("abort", () => reject(signal.reason))),
      ]);
    return {
      with: (options) => createRef(options.signal),
      ask: { queued: () => reply(false), search: () => reply("found") },
    };
  };
  const cluster = {
    options: {},
    peer: () => createRef(),
    system: clock,
    backend: { after: (ms, fn) => clock.setTimeout(fn, ms) },
  };
  const caller = new PatientCaller("peer-1", cluster as never);
  const search = () => clock.run(caller.ask("search", (ref) => ref.ask.search("a")));
  /** Delivers one event each second for a minute, each `lateMs` after the peer emitted it. */
  const readEvents = (lateMs: number) => {
    for (let ms = 0; ms < 60_000; ms += 1_000) {
      clock.setTimeout(() => caller.noteEvent(clock.now() - lateMs), ms);
    }
  };
  return { clock, search, readEvents };
}

test("a search outlasts a backlog in the messages that the program's thread reads", async () => {
  const { search, readEvents } = createCaller(25_000);
  readEvents(25_000);
  assert.equal(await search(), "found");
});

test("a search gives up after 15 s if its peer emits punctual events, but no reply", async () => {
  const { clock, search, readEvents } = createCaller(Infinity);
  readEvents(0);
  await assert.rejects(search());
  assert.equal(clock.now(), 15_000);
});

test("a search of a silent peer ends although its events were late", async () => {
  const { clock, search, readEvents } = createCaller(Infinity);
  readEvents(25_000);
  await assert.rejects(search());
  assert.ok(clock.now() < 120_000, `${clock.now()} ms`);
});
