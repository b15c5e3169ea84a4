import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import process from "node:process";
import { test } from "node:test";
import { releaseProxy } from "comlink";
import type { ActorError, ActorId, ActorRef, SystemEvent } from "../../src/actor.ts";
import {
  actor,
  child,
  createSystem,
  fromModule,
  NoProcError,
  Refusal,
  supervisor,
} from "../../src/actor.ts";
import { eventually } from "../support/eventually.ts";
import { NotToday } from "./runtime/fixtures/echo.ts";
import type separateReplies from "./runtime/fixtures/separate_replies.ts";
import type { EchoProtocol } from "./runtime/support.ts";
import {
  CREW,
  fixture,
  nextEvent,
  sharedSystem,
  spawnEcho,
  withSystem,
} from "./runtime/support.ts";

const system = await sharedSystem();

/** As long as a busy machine may take; what settles later than it should has another code. */
const AT_ONCE = 30_000;

function within<T>(what: string, work: Promise<T>): Promise<T> {
  let timer: ReturnType<typeof setTimeout>;
  const limit = new Promise<never>((_, reject) => {
    timer = setTimeout(
      () => reject(new Error(`${what} did not settle within ${AT_ONCE} ms`)),
      AT_ONCE,
    );
  });
  return Promise.race([work, limit]).finally(() => clearTimeout(timer));
}

async function rejection(what: string, work: Promise<unknown>): Promise<ActorError> {
  return await within(
    what,
    work.then((value) => assert.fail(`it gave ${value}`), (error) => error),
  );
}

/** Ways to end a target while an ask waits for it. */
const ENDINGS: Record<
  string,
  (ref: ActorRef<EchoProtocol>, system: Awaited<ReturnType<typeof withSystem>>) => void
> = {
  "is killed": (ref, system) => void system.kill(ref),
  "has its thread terminated": (ref, system) => void system.terminate(ref.node),
  "exits its thread with code 0": (ref) => ref.tell.exit(0),
  "throws where no call can be blamed": (ref) => ref.tell.uncaught(),
  "crashes in a tell": (ref) => ref.tell.boom("in a tell"),
};

for (const [how, end] of Object.entries(ENDINGS)) {
  test(`a pending ask rejects immediately when its target ${how}`, async () => {
    const target = await spawnEcho(system);
    const asked = target.ask.overlap(60_000);
    await target.ask.say("it has begun");
    end(target, system);
    const error = await rejection(how, asked);
    assert.equal(error.code, "noproc");
    const next = await rejection("the next ask", target.ask.say("anyone?"));
    assert.equal(next.code, "noproc");
    assert.equal((await within("down", system.down(target))).ref, target);
  });
}

test("an ask to an exited actor rejects with noproc and is marked as undelivered", async () => {
  const target = await spawnEcho(system, CREW);
  await system.stop(target);
  const error = await rejection("ask", target.ask.say("hello"));
  assert.ok(error instanceof NoProcError);
  assert.equal(error.delivered, "no");
});

test("an ask to an actor on an unknown thread rejects with noproc", async () => {
  const forgotten = "t1000/1" as ActorId;
  const curious = actor((ctx) => ({ ask: () => ctx.refTo<EchoProtocol>(forgotten).ask.never() }));
  const ref = await system.spawn(curious, undefined);
  assert.equal((await rejection("ask", ref.ask.ask())).code, "noproc");
});

test("killing an actor with pending asks causes no unhandled rejection, even if it asks again", async () => {
  type Silent = { never(): Promise<never> };
  let asked = 0;
  const silent = actor((): Silent => ({ never: () => (asked++, new Promise(() => {})) }), {
    interleaving: ["never"],
  });
  const target = await system.spawn(silent, undefined, { name: "silent" });
  const careless = actor((ctx) => ({
    async ask(ref: ActorRef<Silent>) {
      const refs = [ref, ctx.registry.via<Silent>("silent")];
      for (const { ask } of refs) void ask.never();
      await ref.ask.never().catch(() => {});
      for (const { ask } of refs) void ask.never();
      asked = 0;
    },
  }));
  const asker = await system.spawn(careless, undefined);
  asker.tell.ask(target);
  await eventually("it asks", () => asked === 3);
  await system.kill(asker);
  await eventually("it has asked again", () => asked === 0);
  assert.equal((await system.registry.whereis("silent"))?.id, target.id);
});

test("an ask to a dead actor does not detach the buffers to transfer", async () => {
  const target = await spawnEcho(system, CREW);
  await system.kill(target);
  const bytes = new ArrayBuffer(64);
  const error = await rejection("ask", target.with({ transfer: [bytes] }).ask.size(bytes));
  assert.equal(error.code, "noproc");
  assert.equal(bytes.byteLength, 64);
});

test("an ask to a local actor that exited unobserved does not detach the buffers to transfer", async () => {
  const target = await spawnEcho(system, { placement: "local" });
  const gone = nextEvent(system, "actor.exited", ({ actor }) => actor === target.id);
  target.tell.boom("unseen");
  await gone;
  const bytes = new ArrayBuffer(64);
  const error = await rejection("ask", target.with({ transfer: [bytes] }).ask.size(bytes));
  assert.deepEqual([error.code, bytes.byteLength], ["noproc", 64]);
});

test("a timeout leaves the target running, and the late reply emits one ask.late_reply event", async (t) => {
  const system = await withSystem(t);
  const target = await spawnEcho(system);
  const late: SystemEvent[] = [];
  system.on("ask.late_reply", (event) => late.push(event));
  await eventually("the late reply's event", async () => {
    // On a busy machine its time may be over before it begins, and then it is skipped.
    const error = await rejection("ask", target.with({ timeout: 20 }).ask.later("slow", 120));
    assert.equal(error.code, "timeout");
    assert.match(error.message, /"later" on .* timed out after 20 ms\. .*with\(\{ timeout \}\)/);
    assert.equal(await target.ask.say("still here"), "still here");
    return late.length > 0;
  });
  assert.deepEqual(late.map(({ data }) => data["method"]), ["later"]);
});

test("an ask by name honours its timeout and signal while the registry is stopped", async (t) => {
  const system = await withSystem(t);
  await system.stopRegistry();
  const echo = system.registry.via<EchoProtocol>("echo");
  const late = await rejection("timeout", echo.with({ timeout: 20 }).ask.say("x"));
  assert.deepEqual([late.code, late.delivered], ["timeout", "no"]);
  const enough = new AbortController();
  const asked = rejection("signal", echo.with({ signal: enough.signal }).ask.say("x"));
  enough.abort();
  assert.equal((await asked).code, "aborted");
});

test("an abort rejects an ask immediately, whether it is unsent, queued or running", async () => {
  const target = await spawnEcho(system, CREW);
  const before = await rejection(
    "before",
    target.with({ signal: AbortSignal.abort() }).ask.say("x"),
  );
  assert.deepEqual([before.code, before.delivered], ["aborted", "no"]);

  const running = new AbortController();
  const asked = target.with({ signal: running.signal }).ask.aborted();
  await target.ask.say("it runs");
  running.abort(new Error("enough"));
  assert.equal((await rejection("running", asked)).code, "aborted");
  assert.equal(await within("the callee's signal", target.ask.whenAborted()), "aborted");

  const queued = new AbortController();
  const busy = target.ask.later("busy", 50);
  const waiting = target.with({ signal: queued.signal }).ask.hold(["must not be heard"]);
  queued.abort();
  assert.equal((await rejection("queued", waiting)).code, "aborted");
  await busy;
  assert.deepEqual(await target.ask.heard(), []);
});

test("a method that throws because its request was cancelled does not crash the actor", async (t) => {
  const system = await withSystem(t);
  const target = await spawnEcho(system);
  const obeys: SystemEvent[] = [];
  system.on("echo.obeys", (event) => obeys.push(event));
  const late: SystemEvent[] = [];
  system.on("ask.late_reply", (event) => late.push(event));
  for (const how of ["reason", "platform"] as const) {
    const running = new AbortController();
    const asked = target.with({ signal: running.signal }).ask.obey(how);
    await eventually("it runs", () => obeys.at(-1)?.data["how"] === how);
    running.abort(new Error("enough"));
    assert.equal((await rejection(how, asked)).code, "aborted");
    assert.equal(await target.ask.say("still here"), "still here", how);
  }
  assert.deepEqual(late, []);
});

test("a request whose deadline passed in the mailbox is skipped", async () => {
  const target = await spawnEcho(system, CREW);
  const busy = target.ask.later("busy", 100);
  const late = rejection("late", target.with({ timeout: 20 }).ask.hold(["too late"]));
  assert.equal((await late).code, "timeout");
  await busy;
  assert.deepEqual(await target.ask.heard(), []);
});

test("an actor that asks itself gets calling_self", async () => {
  const target = await spawnEcho(system, CREW);
  const error = await rejection("askSelf", target.ask.askSelf());
  assert.equal(error.code, "calling_self");
});

test("an ask rejects with noproc if its target kills itself or links to a dead actor", async () => {
  const weary = actor((ctx) => ({
    kill: () => ctx.kill(ctx.self),
    async follow(ref: ActorRef<EchoProtocol>) {
      ctx.link(ref);
      await new Promise(() => {});
    },
  }));
  const dead = await spawnEcho(system);
  await system.kill(dead);
  const [one, two] = [await system.spawn(weary, undefined), await system.spawn(weary, undefined)];
  assert.equal((await rejection("kill", one.ask.kill())).code, "noproc");
  assert.equal((await rejection("follow", two.ask.follow(dead as never))).code, "noproc");
});

test("ctx.stopActor(ctx.self) stops the actor after its message, and awaiting it rejects with calling_self", async () => {
  const quitter = actor((ctx) => ({
    wait: () => ctx.stopActor(ctx.self),
    leave() {
      void ctx.stopActor(ctx.self);
      return "bye";
    },
  }));
  const waiting = await system.spawn(quitter, undefined);
  const end = system.down(waiting);
  assert.equal((await rejection("wait", waiting.ask.wait())).code, "calling_self");
  assert.equal((await end).reason.kind, "error");
  const leaving = await system.spawn(quitter, undefined);
  const left = system.down(leaving);
  assert.equal(await leaving.ask.leave(), "bye");
  assert.equal((await left).reason.kind, "shutdown");
});

test("a cycle of asks rejects with deadlock instead of timing out", async () => {
  const [a, b] = await Promise.all([spawnEcho(system), spawnEcho(system)]);
  const error = await rejection("pingPong", a.ask.pingPong(b, a));
  assert.equal(error.code, "deadlock");
  assert.match(error.message, /asks/);
});

test("a background ask skips deadlock detection and does not inherit meta", async () => {
  type Asker = {
    meta(): unknown;
    first(next: ActorRef<Asker>): Promise<void>;
    second(back: ActorRef<Asker>): void;
  };
  const answers: Promise<unknown>[] = [];
  const asker = actor<void, Asker>((ctx) => ({
    meta: () => ctx.request?.meta,
    first: (next) => next.ask.second(ctx.self.as()),
    second(back) {
      for (const ref of [back, ctx.self.as<Asker>()]) {
        answers.push(ref.with({ background: true }).ask.meta());
      }
    },
  }));
  const a = await system.spawn(asker, undefined, { placement: "local" });
  const b = await system.spawn(asker, undefined, { placement: "local" });
  await a.with({ meta: { trace: "7" } }).ask.first(b);
  assert.deepEqual(await within("the answers", Promise.all(answers)), [{}, {}]);
});

test("a method that throws rejects the ask and crashes the actor", async () => {
  const target = await spawnEcho(system, CREW);
  const ended = system.down(target);
  const error = await rejection("boom", target.ask.boom("too far"));
  assert.ok(error instanceof RangeError, `${error}`);
  assert.equal(error.message, "too far");
  const { reason } = await ended;
  assert.equal(reason.kind, "error");
});

test("a refusal reaches the caller with its class and fields, and the actor keeps running", async () => {
  const target = await spawnEcho(system, CREW);
  const error = await rejection("refuse", target.ask.refuse("Monday"));
  assert.ok(error instanceof NotToday, `${error}`);
  assert.deepEqual([error.code, error.until], ["not_today", "Monday"]);
  assert.equal(await target.ask.say("here"), "here");
});

test("an actor that rethrows a refusal of an unregistered class keeps running", async () => {
  class SoldOut extends Refusal {
    readonly code = "sold_out";
  }
  const shop = await system.spawn(
    actor(() => ({
      buy(): string {
        throw new SoldOut("no apples");
      },
    })),
    undefined,
  );
  const errand = await system.spawn(actor(() => ({ go: () => shop.ask.buy() })), undefined);
  for (const _ of [1, 2]) {
    const error = await rejection("go", errand.ask.go());
    assert.ok(error instanceof Refusal, `${error}`);
    assert.deepEqual([error.name, error.code], ["SoldOut", "sold_out"]);
  }
});

test("an uncloneable argument or result is rejected, and the error names its path", async () => {
  const target = await spawnEcho(system, CREW);
  const loose = target.ask as unknown as { hold(value: unknown): Promise<void> };
  const error = await rejection("argument", loose.hold([{ deep: () => 1 }]));
  assert.equal(error.code, "not_cloneable");
  assert.match(error.message, /args\[0\]\[0\]\.deep is a function/);
  const answer = await rejection("answer", target.ask.closure());
  assert.equal(answer.code, "not_cloneable");
  const strange = await rejection("strange", loose.hold([new WeakRef({})]));
  assert.equal(strange.code, "not_cloneable");
  const address = await rejection("address", loose.hold([new URL("https://example.org")]));
  assert.match(address.message, /args\[0\]\[0\] is a URL and cannot be sent/);
  assert.equal(await target.ask.say("fine"), "fine");
});

test("a message may be nested 1000 levels deep, but no deeper", async () => {
  const target = await spawnEcho(system, CREW);
  type Nested = { inner?: Nested; ref: unknown };
  const nested = (levels: number): Nested[] => {
    let value: Nested = { ref: target };
    while (--levels > 0) value = { inner: value, ref: target };
    return [value];
  };
  const loose = target.ask as unknown as { hold(value: Nested[]): Promise<void> };
  await loose.hold(nested(998));
  assert.equal((await within("heard", target.ask.heard())).length, 1);
  const error = await rejection("deeper", loose.hold(nested(999)));
  assert.equal(error.code, "not_cloneable");
  assert.match(error.message, /args is nested more than 1000 levels deep/);
});

test("a buffer can be transferred in both an argument and a result", async () => {
  const target = await spawnEcho(system, CREW);
  const bytes = new ArrayBuffer(1 << 20);
  new Uint8Array(bytes)[7] = 42;
  const back = await target.with({ transfer: [bytes] }).ask.size(bytes);
  assert.equal(bytes.byteLength, 0);
  assert.equal(back.size, 1 << 20);
  assert.equal(new Uint8Array(back.bytes)[7], 42);
});

test("a message is a snapshot that later changes by the sender do not affect", async () => {
  const target = await spawnEcho(system, CREW);
  const lines = ["first"];
  target.tell.hold(lines);
  lines.push("too late");
  target.tell.hold(lines);
  assert.deepEqual(await target.ask.heard(), ["first", "first", "too late"]);
  const bytes = new ArrayBuffer(8);
  const asked = target.with({ transfer: [bytes] }).ask.size(bytes);
  assert.equal(bytes.byteLength, 0, "a buffer that was given away is gone at once");
  await asked;
});

test("tells and asks from one sender are handled one at a time and in order", async () => {
  const target = await spawnEcho(system, CREW);
  const expected: string[] = [];
  for (let i = 0; i < 500; i++) {
    expected.push(`${i}`);
    if (i % 3 === 0) void target.ask.hold([`${i}`]);
    else target.tell.hold([`${i}`]);
  }
  assert.deepEqual(await target.ask.heard(), expected);
});

test("interleaving methods run concurrently while they await", async () => {
  const target = await spawnEcho(system, CREW);
  const seen = await Promise.all([1, 2, 3].map(() => target.ask.overlap(30)));
  assert.deepEqual(seen, [3, 3, 3]);
});

test("a ref in a message works in the receiving thread", async () => {
  const [a, b] = await Promise.all([
    spawnEcho(system, { prefix: "a:" }),
    spawnEcho(system, { prefix: "b:", name: "b" }),
  ]);
  assert.equal(await a.ask.askOther(b, "hello"), "b:hello");
  assert.equal(await a.ask.askByName("b", "hello"), "b:hello");
});

test("a method receives the caller's meta", async () => {
  const target = await spawnEcho(system, CREW);
  assert.deepEqual(await target.with({ meta: { trace: "7" } }).ask.meta(), { trace: "7" });
});

test("ref.remote() supports method calls only, and rejects pending calls on release or exit", async () => {
  const target = await spawnEcho(system, { ...CREW, prefix: "hi " });
  const remote = target.remote();
  assert.equal(await remote.say("comlink"), "hi comlink");
  const Evil =
    (remote.say as unknown as { constructor: new (code: string) => unknown }).constructor;
  await assert.rejects(async () => await new Evil("return process"), TypeError);
  await assert.rejects(
    async () => await (remote.say as unknown as { x: Promise<unknown> }).x,
    TypeError,
  );
  const released = target.remote();
  const waiting = rejection("after a release", released.never());
  released[releaseProxy]();
  assert.equal((await waiting).code, "aborted");
  const dead = rejection("after a kill", remote.never());
  await system.kill(target);
  assert.equal((await dead).code, "noproc");
});

test("an ask adds no property to its signal, and accepts a frozen one", {
  skip: "deno" in process.versions && "Deno cannot add a listener to a frozen signal",
}, async () => {
  const target = await spawnEcho(system, CREW);
  const { signal } = new AbortController();
  const properties = Reflect.ownKeys(signal);
  await target.with({ signal }).ask.say("x");
  assert.deepEqual(Reflect.ownKeys(signal), properties);
  // Node 26 cannot add a listener to a frozen signal that has never had one.
  const frozen = new AbortController().signal;
  frozen.addEventListener("other", () => {});
  Object.freeze(frozen);
  await target.with({ signal: frozen }).ask.say("x");
  assert.deepEqual(getEventListeners(frozen, "abort"), []);
});

test("an ask settles if its signal is a proxy that is revoked before the reply", async () => {
  const target = await spawnEcho(system, CREW);
  const { signal } = new AbortController();
  const { proxy, revoke } = Proxy.revocable(signal, {
    get: (real, key) => typeof real[key] === "function" ? real[key].bind(real) : real[key],
  });
  const reply = target.with({ signal: proxy }).ask.say("x");
  revoke();
  assert.equal(await reply, "x");
});

test("many waits can share one abort signal without a MaxListeners warning", async (t) => {
  const system = await withSystem(t);
  const warnings: Error[] = [];
  const note = (warning: Error): void => void warnings.push(warning);
  process.on("warning", note);
  t.after(() => void process.off("warning", note));
  const silent = actor(() => ({ wait: () => new Promise(() => {}) }));
  const ref = await system.spawn(silent, undefined, { name: "silent" });
  const enough = new AbortController();
  const { signal } = enough;
  const waits = Promise.allSettled(
    Array.from({ length: 11 }, () => [
      ref.with({ signal }).ask.wait(),
      system.registry.via<{ wait(): void }>("silent").with({ signal }).ask.wait(),
      system.registry.waitFor("nobody", { signal }),
      system.spawn(actor(() => new Promise<never>(() => {})), undefined, { signal }),
      system.down(ref, { signal }),
    ]).flat(),
  );
  await system.stopRegistry();
  const lookUps = Array.from({ length: 11 }, () => system.registry.whereis("silent"));
  await system.startRegistry();
  for (const found of await Promise.all(lookUps)) assert.equal(found?.id, ref.id);
  enough.abort();
  for (const { status } of await waits) assert.equal(status, "rejected");
  assert.deepEqual(warnings, []);
});

test("an ask by name times out as undelivered if the restart takes too long", async () => {
  await using system = await createSystem({ runtime: "simulation", seed: 1, onCrash: false });
  const fragile = actor((ctx) => ({ fall: () => ctx.stop(), hi: () => "hi" }));
  const backoff = { min: 60_000, max: 60_000 };
  await system.spawn(
    supervisor({}, [child({ id: "shop", name: "shop", start: fragile, backoff })]),
    undefined,
  );
  const shop = system.registry.via<{ fall(): void; hi(): string }>("shop");
  await assert.rejects(shop.ask.fall(), { code: "noproc" });
  await assert.rejects(shop.with({ timeout: 100 }).ask.hi(), {
    code: "timeout",
    delivered: "no",
    message: /^No actor registered the name "shop" within 100 ms, so "hi" was not sent/,
  });
});

test("call errors identify the actor by name and ID", async () => {
  await using system = await createSystem({ runtime: "simulation", seed: 1 });
  const silent = actor(() => ({ wait: () => new Promise<void>(() => {}) }));
  const ref = await system.spawn(silent, undefined, { name: "silent", placement: "thread" });
  const named = system.registry.via<{ wait(): void; wiat(): void }>("silent");
  const told = async (work: Promise<unknown>): Promise<string> =>
    await work.then(() => "nothing", ({ message }: Error) => message);
  const missing = await told(named.ask.wiat());
  const late = await told(ref.with({ timeout: 10 }).ask.wait());
  const lateByName = await told(named.with({ timeout: 10 }).ask.wait());
  await system.kill(ref);
  const gone = await told(ref.ask.wait());
  const goneForComlink = await told(ref.remote().wait());
  for (const message of [missing, late, lateByName, gone, goneForComlink]) {
    assert.ok(message.includes(`silent (${ref.id}) `), message);
  }
});

test("replies that arrive while the caller's thread is blocked beat their timeouts", async () => {
  const definition = fromModule<typeof separateReplies>(fixture("separate_replies.ts"));
  const ref = await system.spawn(definition, undefined, { placement: "thread" });
  const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  const expected = [1, 2, 3, 4, 5, 6, 7, 8];
  for (let timeout = 100;; timeout *= 2) {
    // After this phase of the event loop, timers run before messages are received.
    await new Promise((resolve) => setImmediate(resolve));
    const count = new Int32Array(new SharedArrayBuffer(4)).fill(-1);
    const ask = () => ref.with({ timeout }).ask.reply().finally(() => block(10));
    const outcomes = Promise.all(expected.map(() => ask().catch(({ code }) => code)));
    ref.tell.report(count);
    // Let the link post the calls, without a turn of the event loop.
    for (let tick = 0; tick < 4; tick++) await new Promise((resolve) => process.nextTick(resolve));
    Atomics.wait(count, 0, -1, AT_ONCE);
    block(timeout + 5);
    const results = await outcomes;
    // On a busy machine, a request can expire before its method starts.
    if (count[0] === expected.length) return assert.deepEqual(results, expected);
    assert.notEqual(count[0], -1);
  }
});
