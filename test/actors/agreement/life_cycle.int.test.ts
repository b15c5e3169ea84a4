// Runs each way to exit and each kind of fault on real threads and in simulation. Both runtimes must
// produce the expected result.

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { MessageChannel } from "node:worker_threads";
import {
  actor,
  type ActorDefinition,
  type AnyRef,
  child,
  createPool,
  type Placement,
  supervisor,
} from "../../../src/actor.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { NEWCOMER } from "./fixtures/newcomer.ts";
import { SUBJECT } from "./fixtures/subject.ts";
import {
  describeFailure,
  patient,
  type Runtime,
  startSimulation,
  startThreads,
} from "./runtimes.ts";

/**
 * A busy machine can stall a thread for longer than a scenario waits. If a real run has another
 * result, it is therefore repeated with longer waits. A real difference fails with each of them.
 */
const WAITS_MS = [50, 250, 1_000, 4_000];

const OPTIONS = { faults: true, threads: { left: { size: 1 }, right: { size: 1 } } };

/** Starting a thread is slow, so scenarios share these threads unless they end them. */
const LEFT: Placement = { pool: "left" };
const RIGHT: Placement = { pool: "right" };

const threads = await startThreads(OPTIONS);
after(() => threads[Symbol.asyncDispose]());

interface Stage extends Runtime {
  /** The duration of the scenario's timeouts and delays. */
  readonly waitMs: number;
  /** The texts of the actors' `step` events. */
  readonly events: string[];
  /** Starts an actor that is stopped after the scenario. Default: the subject, in `LEFT`. */
  spawn(placement?: Placement, definition?: ActorDefinition): Promise<AnyRef>;
}

type Scenario = (stage: Stage) => Promise<unknown>;

async function run(runtime: Runtime, waitMs: number, scenario: Scenario): Promise<unknown> {
  const { system } = runtime;
  const events: string[] = [];
  const refs: AnyRef[] = [];
  async function spawn(placement = LEFT, definition = SUBJECT): Promise<AnyRef> {
    const ref = await system.spawn(definition, undefined, { placement, startTimeout: Infinity });
    refs.push(ref);
    return patient(ref);
  }
  try {
    using _listener = system.on("step", ({ data }) => events.push(data.text));
    return await scenario({ ...runtime, waitMs, events, spawn });
  } finally {
    await system.faults.undoAll();
    await Promise.all(refs.map((ref) => system.stop(ref)));
  }
}

function testInBothRuntimes(title: string, expected: unknown, scenario: Scenario): void {
  test(title, async () => {
    await using simulation = await startSimulation(OPTIONS);
    const simulated = await run(simulation, WAITS_MS[0], scenario);
    let real: unknown;
    for (const waitMs of WAITS_MS) {
      real = await run(threads, waitMs, scenario).catch((error) => error);
      if (isDeepStrictEqual(real, expected)) break;
    }
    assert.deepEqual({ real, simulated }, { real: expected, simulated: expected });
  });
}

/** Returns as soon as the actor has emitted an event, which its thread may not have sent yet. */
async function emitLastEvent({ sleep }: Stage, ref): Promise<void> {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  ref.tell.emit(flag);
  while (Atomics.load(flag, 0) === 0) await sleep(1);
}

// ---------------------------------------------------------------- exits

const WITH_CLEANUP = ["last event", "onTerminate"];
const WITHOUT_CLEANUP = ["last event"];

const EXITS = [
  {
    cause: "ctx.stop()",
    exit: (_, ref) => ref.tell.stop(),
    expected: { reason: "normal", events: WITH_CLEANUP },
  },
  {
    cause: "system.stop()",
    exit: (system, ref) => system.stop(ref),
    expected: { reason: "shutdown", events: WITH_CLEANUP },
  },
  {
    cause: "an error in a method",
    exit: (_, ref) => ref.tell.throwInMethod(),
    expected: { reason: "error: failed", events: WITH_CLEANUP },
  },
  {
    cause: "an error in ctx.after()",
    exit: (_, ref) => ref.tell.throwInCtxAfter(),
    expected: { reason: "error: failed", events: WITH_CLEANUP },
  },
  {
    cause: "an error in ctx.clock.setTimeout()",
    exit: (_, ref) => ref.tell.throwInClockTimer(),
    expected: { reason: "error: failed", events: WITHOUT_CLEANUP },
  },
  {
    cause: "an error in setTimeout()",
    exit: (_, ref) => ref.tell.throwInSetTimeout(),
    expected: { reason: "error: failed", events: WITHOUT_CLEANUP },
  },
  {
    cause: "process.exit() in a method",
    exit: (_, ref) => ref.tell.exitInMethod(),
    expected: { reason: "nodedown: its thread exited with code 3", events: WITHOUT_CLEANUP },
  },
  {
    cause: "process.exit() in setTimeout()",
    exit: (_, ref) => ref.tell.exitInSetTimeout(),
    expected: { reason: "nodedown: its thread exited with code 0", events: WITHOUT_CLEANUP },
  },
  {
    cause: "process.exit() in try and catch",
    exit: (_, ref) => ref.tell.exitAgainInCatch(),
    expected: { reason: "nodedown: its thread exited with code 0", events: WITHOUT_CLEANUP },
  },
  {
    cause: "system.kill()",
    exit: (system, ref) => system.kill(ref),
    expected: { reason: "killed", events: WITHOUT_CLEANUP },
  },
  {
    cause: "system.terminate()",
    exit: (system, ref) => system.terminate(ref.node),
    expected: { reason: "nodedown: its thread was terminated", events: WITHOUT_CLEANUP },
  },
  {
    cause: "a crash fault",
    exit: (system, ref) => system.faults.crash(ref),
    expected: { reason: "nodedown: its thread was terminated", events: WITHOUT_CLEANUP },
  },
];

for (const { cause, exit, expected } of EXITS) {
  testInBothRuntimes(`${cause} ends an actor after its last event`, expected, async (stage) => {
    const ref = await stage.spawn("thread");
    const down = stage.system.down(ref);
    await emitLastEvent(stage, ref);
    await exit(stage.system, ref);
    const { reason } = await down;
    await stage.sleep(stage.waitMs);
    const error = reason.error ?? reason.cause;
    return {
      reason: error ? `${reason.kind}: ${error.message}` : reason.kind,
      events: stage.events,
    };
  });
}

testInBothRuntimes(
  "an exit reason that cannot be cloned does not crash the thread",
  [],
  async ({ system, spawn, sleep, waitMs }) => {
    const [ref, neighbor] = [await spawn(), await spawn()];
    const down = system.down(ref);
    ref.tell.stopWithFunction();
    await down;
    await sleep(waitMs);
    return await neighbor.ask.log().catch(describeFailure);
  },
);

const PENDING_ASKS = [
  { method: "throwInMethod", expected: ["failed", "noproc, delivered: no"] },
  { method: "exitInMethod", expected: ["noproc, delivered: maybe", "noproc, delivered: no"] },
];

for (const { method, expected } of PENDING_ASKS) {
  testInBothRuntimes(
    `${method}() fails its ask and the queued ask`,
    expected,
    async ({ spawn }) => {
      const { ask } = await spawn("thread");
      return await Promise.all(
        [ask[method](), ask.log()].map((reply) => reply.catch(describeFailure)),
      );
    },
  );
}

/** More than a sender has credits for. */
const FLOOD = 10_000;

for (const method of ["throwInMethod", "throwInSetTimeout", "exitInMethod"]) {
  testInBothRuntimes(
    `tells that wait for credits arrive in order after ${method}()`,
    { count: FLOOD, isOrdered: true },
    async ({ system, spawn }) => {
      const [sender, target] = await Promise.all([spawn("thread"), spawn("local")]);
      const down = system.down(sender);
      sender.tell.floodAndCall(target, FLOOD, method);
      await down;
      const log = await target.ask.log();
      return { count: log.length, isOrdered: log.every((entry, index) => entry === index) };
    },
  );
}

testInBothRuntimes(
  "ready() does not resume an actor whose thread has crashed",
  0,
  async (stage) => {
    const [sender, target] = await Promise.all([stage.spawn("thread"), stage.spawn("local")]);
    const down = stage.system.down(sender);
    const resumed = new Int32Array(new SharedArrayBuffer(4));
    sender.tell.floodAndCrashWhileWaiting(target, FLOOD, resumed);
    await down;
    return Atomics.load(resumed, 0);
  },
);

// ---------------------------------------------------------------- faults

/** `during` is the result of an ask during the fault, and `log` lists the asks that ran. */
const FAULTS = [
  {
    fault: "a partition",
    inject: (faults, from, to) => faults.partition([[from], [to]]),
    expected: { during: "timeout", log: ["before", "after"] },
  },
  {
    fault: "a one-way partition",
    inject: (faults, from, to) => faults.partition([[from], [to]], { oneWay: true }),
    expected: { during: "timeout", log: ["before", "during", "after"] },
  },
  {
    fault: "a lossy link",
    inject: (faults, from, to) => faults.link([from], [to], { loss: 1 }),
    expected: { during: "timeout", log: ["before", "after"] },
  },
  {
    fault: "a link that holds replies",
    inject: (faults, from, to) => faults.link([to], [from], { held: true }),
    expected: { during: "timeout", log: ["before", "during", "after"] },
  },
  {
    fault: "a link that delays replies",
    inject: (faults, from, to, waitMs) => faults.link([to], [from], { delay: 2 * waitMs }),
    expected: { during: "timeout", log: ["before", "during", "after"] },
  },
  {
    fault: "a duplicating link",
    inject: (faults, from, to) => faults.link([from], [to], { duplication: 1 }),
    expected: { during: "ok", log: ["before", "during", "during", "after"] },
  },
  {
    fault: "a pause",
    inject: (faults, _, to) => faults.pause(to),
    expected: { during: "timeout", log: ["before", "after"] },
  },
  {
    fault: "a slow thread",
    inject: (faults, _, to, waitMs) => faults.slow(to, waitMs / 10),
    expected: { during: "ok", log: ["before", "during", "after"] },
  },
];

for (const { fault, inject, expected } of FAULTS) {
  testInBothRuntimes(`${fault} affects only an ask during the fault`, expected, async (stage) => {
    const { system, spawn, sleep, waitMs } = stage;
    const [caller, target] = await Promise.all([spawn(LEFT), spawn(RIGHT)]);
    await caller.ask.askRecord(target, "before", Infinity);
    const injected = inject(system.faults, caller, target, waitMs);
    await sleep(waitMs);
    const during = await caller.ask.askRecord(target, "during", waitMs);
    await sleep(waitMs);
    await injected.undo();
    await caller.ask.askRecord(target, "after", Infinity);
    return { during, log: await target.ask.log() };
  });
}

const INTERRUPTIONS = {
  "its sender stops": (system, sender) => system.stop(sender),
  "its sender crashes": (system, sender) => system.faults.crash(sender),
  "a partition begins": (system, sender, target) => system.faults.partition([[sender], [target]]),
};

for (const [cause, interrupt] of Object.entries(INTERRUPTIONS)) {
  testInBothRuntimes(
    `a delayed tell arrives after ${cause}`,
    ["before", "delayed"],
    async (stage) => {
      const { system, spawn, sleep, waitMs } = stage;
      const [sender, target] = await Promise.all([spawn("thread"), spawn(RIGHT)]);
      await sender.ask.askRecord(target, "before", Infinity);
      system.faults.link([sender], [target], { delay: 2 * waitMs });
      await sender.ask.tellRecord(target, "delayed");
      await interrupt(system, sender, target);
      await sleep(3 * waitMs);
      return await target.ask.log();
    },
  );
}

testInBothRuntimes("a paused thread's last event arrives", ["last event"], async (stage) => {
  const ref = await stage.spawn();
  await emitLastEvent(stage, ref);
  await using _pause = stage.system.faults.pause(ref);
  await stage.sleep(stage.waitMs);
  return [...stage.events];
});

testInBothRuntimes(
  "a slow thread waits before each message and each timer",
  { messages: true, timers: true },
  async ({ system, spawn }) => {
    const [count, delayMs] = [5, 20];
    const ref = await spawn();
    await using _slow = system.faults.slow(ref, delayMs);
    const start = system.now();
    await Promise.all(Array.from({ length: count }, () => ref.ask.log()));
    const isDelayed = (ms: number): boolean => ms > (count - 1) * delayMs;
    return {
      messages: isDelayed(system.now() - start),
      timers: isDelayed(await ref.ask.measureTimers(count)),
    };
  },
);

testInBothRuntimes(
  "a full disk fails writes until the fault ends",
  ["ENOSPC", "ok"],
  async (stage) => {
    await using folder = await tempDir();
    const path = join(folder.path, "new");
    const ref = await stage.spawn();
    const fault = stage.system.faults.disk(ref, { full: true });
    const during = await ref.ask.makeDirectory(path);
    await fault.undo();
    return [during, await ref.ask.makeDirectory(path)];
  },
);

testInBothRuntimes(
  "a supervised actor loses its state at a crash and at a restart",
  { afterCrash: [], afterRestart: [], events: ["onTerminate"] },
  async ({ system, spawn, events }) => {
    const spec = child({ id: "a", name: "a", start: SUBJECT, placement: "thread" });
    await spawn("local", supervisor({}, [spec]));
    const { ask } = patient(system.registry.via("a"));
    await ask.record("first");
    await system.faults.crash("a");
    const afterCrash = await ask.log();
    await ask.record("second");
    await system.faults.restart("a");
    return { afterCrash, afterRestart: await ask.log(), events: [...events] };
  },
);

// ---------------------------------------------------------------- call options and handles

testInBothRuntimes(
  "meta is copied when a call is made",
  { received: ["first", "first"], kept: ["later", "later"] },
  async ({ system, spawn }) => {
    const ref = await spawn();
    await system.registry.register("a", ref);
    const result = { received: [], kept: [] };
    for (const target of [ref, patient(system.registry.via("a"))]) {
      const meta = { user: "first" };
      const reply = target.with({ meta }).ask.changeMeta();
      meta.user = "later";
      result.received.push(await reply);
      result.kept.push(meta.user);
    }
    return result;
  },
);

testInBothRuntimes(
  "a ref in an event is usable after the emitting actor has exited",
  ["local", "worker"],
  async ({ system, spawn }) => {
    const target = await spawn();
    for (const [entry, placement] of [["local", "local"], ["worker", RIGHT]] as const) {
      const emitter = await spawn(placement);
      let emitted: AnyRef;
      using _listener = system.on("ref", ({ data }) => emitted = data.ref);
      await emitter.ask.emitRef(target);
      await system.stop(emitter);
      await patient(emitted).ask.record(entry);
    }
    return await target.ask.log();
  },
);

testInBothRuntimes(
  "a MessagePort can be transferred only once",
  "not_cloneable, delivered: no",
  async ({ spawn }) => {
    const { port1, port2 } = new MessageChannel();
    const { ask } = (await spawn()).with({ transfer: [port1] });
    await ask.record(port1);
    return await ask.record(port1).catch(describeFailure).finally(() => port2.close());
  },
);

testInBothRuntimes(
  "a spread, frozen or proxied handle cancels its timer",
  [],
  async ({ spawn }) => {
    const { ask } = await spawn();
    await ask.cancelCopiedHandles();
    return await ask.log();
  },
);

testInBothRuntimes("a reply can hold a timer that was cleared", ["timer"], async ({ spawn }) => {
  return Object.keys(await (await spawn()).ask.returnClearedTimer());
});

testInBothRuntimes(
  "an event from the main thread keeps its class instances, and copies its plain data",
  { total: 5, isSoldOut: true, items: ["tea"] },
  async ({ system, spawn }) => {
    class SoldOut extends Error {}
    class Order {
      #total = 5;
      total(): number {
        return this.#total;
      }
    }
    const shop = actor((ctx) => {
      const items = ["tea"];
      ctx.emit("placed", { orders: [new Order()], error: new SoldOut(), items });
      items.push("milk");
      return {};
    });
    const events = [];
    using _listener = system.on("placed", ({ data }) => events.push(data));
    await spawn("local", shop);
    const [{ orders, error, items }] = events;
    return { total: orders[0].total(), isSoldOut: error instanceof SoldOut, items };
  },
);

// ---------------------------------------------------------------- starts

const IN_NEW_THREAD = { placement: "thread", startTimeout: Infinity } as const;

testInBothRuntimes(
  "a start succeeds although a waiting message ends the thread at once",
  "noproc",
  async ({ system }) => {
    const ref = await system.spawn(NEWCOMER, { exits: true }, IN_NEW_THREAD);
    return await patient(ref).ask.exit().catch(({ code }) => code);
  },
);

test("faults can target a new actor although a slow listener delays its events", async () => {
  const { system } = threads;
  const gate = new Int32Array(new SharedArrayBuffer(4));
  using _listener = system.on("progress", () => Atomics.wait(gate, 0, 0, 10));
  const ref = await system.spawn(NEWCOMER, { eventCount: 30 }, IN_NEW_THREAD);
  await assert.doesNotReject(system.faults.crash(ref));
});

testInBothRuntimes(
  "faults address a pool's worker by the pool's name, and by the name of its thread",
  { names: ["mappers/0"], paused: ["mappers/0", "mappers/0"] },
  async ({ system }) => {
    const { faults } = system;
    await using _pool = await createPool(system, SUBJECT, undefined, { name: "mappers", size: 1 });
    const workers = faults.actors().filter(({ name }) => name.startsWith("mappers/"));
    await using _byName = faults.pause("mappers/0");
    await using _byThread = faults.pause(workers[0].thread);
    const paused = faults.active().flatMap(({ actors }) => actors);
    return { names: workers.map(({ name }) => name), paused };
  },
);
