import assert from "node:assert/strict";
import { test } from "node:test";
import type { ActorError, ActorRef, SimulatedSystem } from "../../src/actor.ts";
import { actor, child, createSystem, supervisor, transfer } from "../../src/actor.ts";

type Till = {
  pay(sum: number): number;
  never(): Promise<never>;
  closure(): unknown;
  stops(): never;
  passesOn(to: ActorRef<{ pay(sum: number): number }>): Promise<number>;
  askItself(): Promise<number>;
  askBack(other: ActorRef<Till>, self: ActorRef<Till>): Promise<number>;
  from(): string | undefined;
};

/** Counts every payment that it was asked for. */
let charged = 0;
const till = actor((ctx): Till => ({
  pay: (sum) => charged += sum,
  never: () => new Promise(() => {}),
  closure: () => () => {},
  stops: () => ctx.stop(),
  async passesOn(to) {
    charged++;
    return await to.ask.pay(1);
  },
  askItself: () => ctx.selfAs<Till>().ask.pay(1),
  askBack: (other, self) => other.ask.passesOn(self),
  from: () => ctx.request?.from,
}));

const OWN = { placement: "thread" } as const;
const spawn = (system: SimulatedSystem, options = {}) =>
  system.spawn(till, undefined, { ...OWN, ...options });

/** Every error that an ask can end with, and whether the callee may have seen the request. */
const ENDS: Record<string, (system: SimulatedSystem) => Promise<unknown>> = {
  async "noproc no: its actor is gone"(system) {
    const ref = await spawn(system);
    await system.stop(ref);
    return ref.ask.pay(1);
  },
  async "noproc no: its actor ends while it is queued"(system) {
    const ref = await spawn(system);
    ref.ask.never().catch(() => {});
    const queued = ref.ask.pay(1);
    queued.catch(() => {});
    void system.stop(ref, { timeout: 10 }).catch(() => {});
    return queued;
  },
  async "noproc yes: its actor ends in it"(system) {
    return (await spawn(system)).ask.stops();
  },
  async "noproc yes: the method asked somebody who is gone"(system) {
    const [ref, gone] = [await spawn(system), await spawn(system)];
    await system.stop(gone);
    return ref.ask.passesOn(gone);
  },
  async "noproc maybe: its thread ends"(system) {
    const ref = await spawn(system);
    const asked = ref.ask.never();
    asked.catch(() => {});
    await system.world.advance(10);
    system.terminate(ref.node);
    return asked;
  },
  async "timeout maybe: no answer comes"(system) {
    return (await spawn(system)).with({ timeout: 10 }).ask.never();
  },
  async "aborted no: it was given up before"(system) {
    return (await spawn(system)).with({ signal: AbortSignal.abort() }).ask.pay(1);
  },
  async "aborted maybe: it is given up meanwhile"(system) {
    const enough = new AbortController();
    const asked = (await spawn(system)).with({ signal: enough.signal }).ask.never();
    asked.catch(() => {});
    await system.world.advance(10);
    enough.abort();
    return asked;
  },
  async "mailbox_full no: there is no room"(system) {
    const ref = await spawn(system, { mailbox: { capacity: 1 } });
    for (let i = 0; i < 2; i++) ref.ask.never().catch(() => {});
    return ref.ask.pay(1);
  },
  async "no_such_method no: nobody knows the method"(system) {
    return (await spawn(system)).as<{ gamble(): void }>().ask.gamble();
  },
  async "not_cloneable no: an argument does not cross"(system) {
    return (await spawn(system)).ask.pay((() => {}) as never);
  },
  async "not_cloneable yes: the answer does not cross"(system) {
    return (await spawn(system)).ask.closure();
  },
  async "calling_self yes: the method asked its own actor"(system) {
    return (await spawn(system)).ask.askItself();
  },
  async "deadlock yes: the method asked somebody who waits for it"(system) {
    const [a, b] = [await spawn(system), await spawn(system)];
    return a.ask.askBack(b, a);
  },
};

for (const [what, end] of Object.entries(ENDS)) {
  const [code, delivered] = what.split(/[ :]/);
  test(`an ask rejects with ${what}`, async (t) => {
    const system = await createSystem({ seed: 1, runtime: "simulation" });
    t.after(() => system.shutdown());
    const error: ActorError = await end(system).then((value) => assert.fail(`${value}`), (e) => e);
    assert.deepEqual([error.code, error.delivered], [code, delivered]);
  });
}

test("a call by name is not retried if its method started and then got noproc from another actor", async (t) => {
  const system = await createSystem({ seed: 1, runtime: "simulation" });
  t.after(() => system.shutdown());
  const gone = await spawn(system);
  await system.stop(gone);
  const backoff = { min: 10, max: 100 };
  const tills = [child({ id: "till", name: "till", start: till, backoff })];
  await system.spawn(supervisor({ intensity: 5 }, tills), undefined);
  charged = 0;
  const asked = system.registry.via<Till>("till").ask.passesOn(gone);
  await assert.rejects(asked, { code: "noproc", delivered: "yes" });
  await system.world.advance(200);
  assert.equal(charged, 1);
});

test("ctx.request.from identifies the caller of a background ask", async (t) => {
  const system = await createSystem({ seed: 1, runtime: "simulation" });
  t.after(() => system.shutdown());
  const queue = await spawn(system);
  const worker = actor(() => ({
    pull: () => queue.ask.from(),
    loop: (from: ActorRef<Till>) => from.with({ background: true }).ask.from(),
  }));
  const ref = await system.spawn(worker, undefined);
  assert.equal(await ref.ask.loop(queue), ref.id);
  assert.equal(await queue.ask.from(), undefined);
});

test("transfer() moves a marked argument, through a direct ref and a ref by name", async (t) => {
  const system = await createSystem({ seed: 1, runtime: "simulation" });
  t.after(() => system.shutdown());
  const sizes = actor(() => ({ of: ({ bytes }: { bytes: ArrayBuffer }) => bytes.byteLength }));
  const ref = await system.spawn(sizes, undefined, { ...OWN, name: "sizes" });
  for (const to of [ref, system.registry.via<{ of(_: { bytes: ArrayBuffer }): number }>("sizes")]) {
    const bytes = new ArrayBuffer(64);
    assert.equal(await to.ask.of(transfer({ bytes }, [bytes])), 64);
    assert.equal(bytes.byteLength, 0);
  }
  const length = await system.spawn(
    actor(() => ({ of: (view: Uint8Array) => view.byteLength })),
    undefined,
    OWN,
  );
  const bytes = new Uint8Array(64);
  assert.equal(await length.ask.of(transfer(bytes.subarray(32), [bytes.buffer])), 32);
  assert.equal(bytes.byteLength, 0);
});
