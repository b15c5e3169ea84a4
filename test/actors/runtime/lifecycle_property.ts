// A seeded mix of spawns, stops, kills, crashes, restarts, calls by name and a final shutdown.

import assert from "node:assert/strict";
import type {
  ActorSystem,
  ProtocolOf,
  SupervisorProtocol,
  SystemOptions,
} from "../../../src/actor.ts";
import { child, fromModule, keyedRandom, supervisor } from "../../../src/actor.ts";
import type resident from "./fixtures/resident.ts";
import { newLedger, readLedger } from "./fixtures/resident.ts";
import { fixture } from "./support.ts";

const start = fromModule<typeof resident>(fixture("resident.ts"));
const PLACEMENTS = ["local", { pool: "shared" }, "local", { pool: "shared" }, "thread"] as const;
/** The first names belong to supervised children. The others are spawned on demand. */
const SUPERVISED = 2;
/** The errors that racing operations may cause. A timeout is not among them. */
const EXPECTED =
  /^(noproc|aborted|already_registered|start_failed|system_closed|running|restarting|planned crash)$/;

/** How often a run reached the situations that the properties are about. */
export interface Coverage {
  readonly cleaned: number;
  readonly killedAtTimeout: number;
}

/**
 * Runs `steps` random operations, many of them concurrently, and asserts three properties:
 *
 * - A name passes to another actor only after its owner's `onTerminate` has finished, unless the
 *   owner was killed or stopped during `init`.
 * - `onTerminate` finishes, unless the test killed the actor or an event reported the omission.
 * - Every call settles. Calls have no timeout, so a lost reply stalls the test.
 */
export async function checkLifecycle(
  seed: number,
  steps: number,
  create: (options: Omit<SystemOptions, "runtime">) => Promise<ActorSystem>,
): Promise<Coverage> {
  const random = keyedRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T;
  const ledger = newLedger();
  const specOf = (slot: number) => ({
    name: `resident-${slot}`,
    placement: PLACEMENTS[slot]!,
    args: { ledger, slot, cleanupMs: pick([1, 10, 30]) },
    startTimeout: Infinity,
  });
  const children = [0, 1].map((slot) => child({ id: `${slot}`, start, ...specOf(slot) }));
  const strategy = pick(["one_for_one", "one_for_all", "rest_for_one"] as const);
  const [killed, timedOut, interrupted] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const started = new Set<string>();
  const system = await create({
    root: supervisor({ strategy, intensity: 10_000 }, children),
    threads: { shared: { size: 1 } },
    onCrash: false,
    onEvent({ kind, actor, data }) {
      if (kind === "actor.started") started.add(actor!);
      if (kind === "actor.stop_timeout") timedOut.add(actor!);
      if (data["interrupted"] === true) interrupted.add(actor!);
    },
  });
  const { registry } = system;
  const forever = { timeout: Infinity };
  const root = (await registry.waitFor<SupervisorProtocol>("troupe.root")).with(forever);

  /** Draws all random values first, so that a seed gives the same operations on real threads. */
  function operation(slot: number): () => Promise<unknown> {
    const { args, ...options } = specOf(slot);
    const byName = registry.via<ProtocolOf<typeof resident>>(options.name).with(forever);
    const [ms, drain, timeout] = [random.below(10), pick([true, false]), pick([5, Infinity])];
    const owner = () => registry.whereis(options.name);
    const spawn = () => system.spawn(start, args, options);
    const restart = () =>
      root.ask.terminateChild(`${slot}`).then(() => root.ask.restartChild(`${slot}`));
    const replace = slot < SUPERVISED ? restart : spawn;
    return pick<() => Promise<unknown>>([
      replace,
      () => byName.ask.work(ms),
      () => byName.ask.work(ms).catch(replace),
      () => byName.ask.crash().catch(replace),
      () => byName.ask.quit().catch(replace),
      () => byName.ask.crash(),
      () => Promise.resolve(byName.tell.quit()),
      () => owner().then((ref) => ref && system.stop(ref, { drain, timeout })),
      () => owner().then((ref) => ref && (killed.add(ref.id), system.kill(ref))),
    ]);
  }

  const unexpected: unknown[] = [];
  const pending: Promise<unknown>[] = [];
  for (let step = 0; step < steps; step++) {
    const done = operation(random.below(PLACEMENTS.length))().catch((error) => {
      if (!EXPECTED.test(error.code ?? error.message)) unexpected.push(error);
    });
    pending.push(done);
    if (random.below(3) === 0) await done;
  }
  const hurried = pick([true, false]);
  // A tell can be queued behind one that ends its actor.
  await system.shutdown({ timeout: hurried ? 5 : 60_000 })
    .catch((error) => assert.equal(error.code, "tells_dropped"));
  await Promise.all(pending);

  assert.deepEqual(unexpected, [], `seed ${seed}`);
  const lives = readLedger(ledger);
  const spared = lives.filter(({ id }) =>
    ![killed, timedOut, interrupted].some((ids) => ids.has(id))
  );
  const overlapping = spared.filter(({ replacedEarly }) => replacedEarly);
  assert.deepEqual(overlapping, [], `seed ${seed}: replaced before the cleanup had finished`);
  // If the timeout interrupts a spawn on another thread, the spawn's rejection is the report.
  const lost = spared.filter(({ id, served, cleaned }) =>
    served && !cleaned && (started.has(id) || !hurried)
  );
  assert.deepEqual(lost, [], `seed ${seed}: the cleanup was skipped without a report`);
  return { cleaned: lives.filter(({ cleaned }) => cleaned).length, killedAtTimeout: timedOut.size };
}
