import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { actor, type ActorContext, child, keyed, supervisor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { budget } from "../../support/budget.ts";

const SEEDS = budget(10, 30);
const MESSAGES = 200;
const MAX_ACTIVE = 3;
const KINDS = ["work", "work", "overlap", "timer", "hold", "stream", "leave"] as const;

/** Each message has a method of its own, so that events identify the message. */
const METHODS = Array.from({ length: MESSAGES }, (_, n) => `${KINDS[n % KINDS.length]} ${n}`);

/** Runs random traffic, and returns the outcomes that occurred. */
async function run(seed: number): Promise<string[]> {
  const outcomes = new Map<string, string[]>();
  const record = (method: unknown, outcome: string) =>
    outcomes.get(method as string)?.push(outcome);
  const violations: string[] = [];
  const live = new Map<string, ActorContext>();
  const lastStarted = new Map<string, number>();
  const unsettled = new Set<string>();
  let isRouterStopping = false;

  const start = actor(async (ctx: ActorContext, key: string) => {
    for (const [other, context] of live) if (hasExited(context)) live.delete(other);
    if (live.has(key)) violations.push(`two actors of ${key}`);
    if (live.set(key, ctx).size > MAX_ACTIVE) violations.push("too many actors");
    const pause = () => ctx.sleep(ctx.random.next() * 30);
    const work = async () => {
      await pause();
      if (ctx.signal.aborted && !isRouterStopping) violations.push(`${key} was stopped while busy`);
    };
    await pause();
    ctx.onTerminate(pause);
    const hold = async () => {
      using _awake = ctx.keepAlive();
      await work();
    };
    const kinds = {
      work,
      overlap: work,
      timer: () => void ctx.after(15, work),
      hold: () => void hold().catch(() => {}),
      leave: () => ctx.random.next() < 0.3 && ctx.stop(),
      async *stream() {
        for (let n = 0; n < 3; n++) yield await work();
      },
    };
    return Object.fromEntries(METHODS.map((method, n) => [method, () => {
      if (n <= (lastStarted.get(key) ?? -1)) violations.push(`${method} was overtaken`);
      lastStarted.set(key, n);
      record(method, "started");
      return kinds[KINDS[n % KINDS.length]]();
    }]));
  }, { interleaving: METHODS.filter((method) => method.startsWith("overlap")) });

  const keys = keyed({
    name: "key",
    start,
    idleTimeout: 20,
    maxActive: MAX_ACTIVE,
    mailbox: { capacity: 4 },
    placement: seed % 2 === 0 ? "local" : { pool: "keys" },
  });
  const sibling = child({ id: "sibling", name: "sibling", start: actor(() => ({})) });
  const client = actor((ctx) => ({
    send(method: string): number {
      const ref = ctx.registry.via(keys, String(Math.floor(ctx.random.next() ** 2 * 5)));
      outcomes.set(method, []);
      if (ctx.random.next() < 0.5) ref.tell[method]();
      else {
        unsettled.add(method);
        ref.with({ timeout: Infinity, background: true }).ask[method]().then(
          async (items) => {
            for await (const _ of items || []);
          },
          ({ delivered }) =>
            delivered !== "yes" && record(method, delivered === "no" ? "rejected" : "maybe"),
        ).catch(() => {}).finally(() => unsettled.delete(method));
      }
      return ctx.random.next();
    },
  }));
  await using world = await simulate({
    seed,
    threads: { keys: { size: 2 } },
    onCrash: false,
    root: supervisor({ strategy: "rest_for_one", intensity: 100 }, [
      child({ id: "client", name: "client", start: client }),
      sibling,
      keys,
    ]),
  });
  world.system.on(
    "deadletter",
    ({ data }) => record(data["method"], `dead letter: ${data["why"]}`),
  );
  world.system.on("tell.refused", ({ data }) => record(data["method"], "refused"));
  world.system.on("actor.stop_timeout", ({ name }) => violations.push(`${name} was killed`));
  world.system.on("actor.started", ({ name }) => void (isRouterStopping &&= name !== "key"));

  for (const [n, method] of METHODS.entries()) {
    const chance = await world.registry.via("client").ask.send(method);
    if (chance < 0.02 && !isRouterStopping) {
      isRouterStopping = true;
      await world.system.kill(await world.registry.waitFor(chance < 0.01 ? "key" : "sibling"));
    }
    await world.advance(chance ** 4 * 50);
    if (n !== MESSAGES - 30) continue;
    await world.advance(2_000);
    assert.deepEqual([...unsettled], [], `seed ${seed}: callers are still waiting`);
    assert.ok([...live.values()].every(hasExited), `seed ${seed}: an idle actor did not stop`);
  }
  isRouterStopping = true;
  // The shutdown can drop the tells that wait for a restart of the router.
  let owed = 0;
  world.system.on("deadletter", ({ data }) => void (owed += Number(data.shutdown === true)));
  assert.equal(await world.system.shutdown().then(() => 0, (error) => error.count), owed);
  await setImmediate();

  for (const [method, seen] of outcomes) {
    const isAccounted = seen.length === 1 || seen.toSorted().join() === "maybe,started";
    if (!isAccounted) violations.push(`${method}: [${seen}]`);
  }
  assert.deepEqual([seed, ...violations, ...unsettled], [seed]);
  return [...outcomes.values()].flat();
}

function hasExited(ctx: ActorContext): boolean {
  try {
    ctx.after(0, () => {})[Symbol.dispose]();
    return false;
  } catch {
    return true;
  }
}

test("keyed() accounts for every message and never runs two actors of one key", async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    for (const outcome of await run(seed)) seen.add(outcome);
  }
  for (
    const outcome of ["started", "rejected", "refused", "dead letter: full", "dead letter: noproc"]
  ) {
    assert.ok(seen.has(outcome), `no message had the outcome "${outcome}"`);
  }
});
