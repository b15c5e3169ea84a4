// Injects faults into real processes that share a lease in a database. By default, each kind of
// fault is injected once. `TROUPE_FAULTS=100` sets the number of faults for each database, and
// `TROUPE_SEED` selects their order and durations.

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { type Database, startDatabase } from "../../../support/databases/databases.ts";
import { type Entry, Fleet, type Replica, sendSignal } from "../../../support/singleton/fleet.ts";
import { keyedRandom } from "../../../../src/actors/random.ts";
import { needs } from "./requirement.ts";

const TTL_MS = 800;
const SEED = process.env["TROUPE_SEED"] ?? "1";

interface Target {
  readonly database: Database;
  readonly fleet: Fleet;
  readonly leader: Replica;
  /** The duration of a fault that ends by itself, in milliseconds. */
  readonly duration: number;
  /** Starts another process. */
  add(): Promise<Replica>;
  /** Resolves when all processes are ready. */
  allReady(): Promise<unknown>;
  /** Resolves when a later term has begun. */
  succeeded(): Promise<unknown>;
}

const FAULTS = {
  async kill({ fleet, leader, add, succeeded }) {
    // The replacement starts during the next faults.
    void add().catch(() => {});
    await Promise.all([fleet.stop(leader, "SIGKILL"), succeeded()]);
  },
  async pause({ leader, succeeded }) {
    sendSignal(leader, "SIGSTOP");
    await succeeded();
    // The successor's first action and the old leader's next one must have different timestamps.
    await succeeded();
    sendSignal(leader, "SIGCONT");
  },
  async "cut the leader off"({ leader, succeeded }) {
    leader.link.stall();
    await succeeded();
    leader.link.resume();
  },
  async "restart the store"({ database }) {
    await database.restart();
  },
  async "stall the store"({ fleet, duration }) {
    for (const { link } of fleet.running) link.stall();
    await setTimeout(duration);
    for (const { link } of fleet.running) link.resume();
  },
  async "hang the store"({ fleet, duration, allReady }) {
    // A process whose first connection hangs never reaches `singleton()`.
    await allReady();
    for (const { link } of fleet.running) link.hang();
    await setTimeout(TTL_MS + duration);
    for (const { link } of fleet.running) link.resume();
  },
  async "lock the lease"({ database, duration }) {
    await database.lock(TTL_MS / 2 + duration);
  },
  async "lose the data while the leader is cut off"({ database, leader, succeeded }) {
    leader.link.stall();
    await database.wipe();
    await succeeded();
    leader.link.resume();
  },
  async "rolling update"({ database, fleet, add, allReady }) {
    await allReady();
    if (database.client === "redis") await database.run("SAVE");
    await Promise.all([...fleet.running].map(async (old) => {
      await add();
      assert.equal(await fleet.stop(old, "SIGTERM"), 0);
    }));
  },
} satisfies Record<string, (target: Target) => Promise<void>>;

type Fault = keyof typeof FAULTS;

const KINDS = Object.keys(FAULTS) as Fault[];
/** Faults that start processes take the most time, so a long run has fewer of them. */
const CYCLE: readonly Fault[] = [...KINDS, ...KINDS.slice(0, -1), ...KINDS.slice(1, -1)];
const COUNT = Number(process.env["TROUPE_FAULTS"] ?? KINDS.length);
const IS_LONG = COUNT > KINDS.length;

/** Injects `faults` one after another, and returns everything that the processes reported. */
async function run(
  database: Database,
  faults: readonly Fault[],
  options: { readonly size: number; readonly calls: boolean; readonly ignoresLease?: boolean },
): Promise<readonly Entry[]> {
  await using fleet = new Fleet(database.port);
  const durations = keyedRandom(SEED).stream("durations");
  const starts: Promise<Replica>[] = [];
  const allReady = () => Promise.all(starts);
  function add(): Promise<Replica> {
    const client = database.client === "redis" && starts.length % 2 ? "ioredis" : database.client;
    starts.push(fleet.start({ client, ttl: TTL_MS, ...options }));
    return starts.at(-1)!;
  }
  await Promise.all(Array.from({ length: options.size }, add));
  for (const [index, fault] of faults.entries()) {
    if (IS_LONG) {
      console.log(`Fault ${index + 1} after ${Math.round(process.uptime())} s: ${fault}`);
    }
    const { by: leader, epoch } = await fleet.nextAction();
    await FAULTS[fault]({
      database,
      fleet,
      leader,
      duration: durations.below(2 * TTL_MS),
      add,
      allReady,
      succeeded: () => fleet.nextAction(epoch),
    });
  }
  await allReady();
  await fleet.nextAction();
  if (options.calls) {
    await Promise.all(
      [...fleet.running].map((replica) =>
        fleet.next((entry) =>
          entry.by === replica && entry.kind === "called" && entry.delivered === "replied"
        )
      ),
    );
  }
  assert.deepEqual(fleet.crashes, []);
  await Promise.all([...fleet.running].map((replica) => fleet.stop(replica, "SIGTERM")));
  return fleet.entries;
}

/** Returns the terms in `entries` by rising epoch, each with the period in which it certainly held. */
function termsOf(entries: readonly Entry[]) {
  const terms = new Map<number, { epoch: number; from: number; to: number; by: Set<Replica> }>();
  for (const entry of entries) {
    if (entry.kind !== "acted") continue;
    const { epoch } = entry;
    const term = terms.get(epoch) ?? { epoch, from: entry.to, to: 0, by: new Set() };
    terms.set(epoch, { ...term, to: entry.from, by: term.by.add(entry.by) });
  }
  return [...terms.values()].sort((a, b) => a.epoch - b.epoch);
}

/** Finds overlaps, falling epochs, repeated calls and wrong reports of delivery. */
function findViolations(entries: readonly Entry[]): string[] {
  const violations: string[] = [];
  let actedUntil = 0;
  for (const { epoch, from, to, by } of termsOf(entries)) {
    if (by.size > 1) violations.push(`${by.size} processes acted in epoch ${epoch}`);
    if (from < actedUntil) violations.push(`an earlier epoch acted after epoch ${epoch} began`);
    actedUntil = Math.max(actedUntil, to);
  }
  const ran = new Set<string>();
  for (const entry of entries) {
    if (entry.kind !== "ran") continue;
    if (ran.has(entry.call)) violations.push(`call ${entry.call} ran twice`);
    ran.add(entry.call);
  }
  for (const entry of entries) {
    if (entry.kind !== "called" || entry.delivered !== (ran.has(entry.call) ? "no" : "replied")) {
      continue;
    }
    violations.push(`call ${entry.call} was wrongly reported as delivered: ${entry.delivered}`);
  }
  return violations;
}

for (const kind of ["postgres", "redis"] as const) {
  test(
    `processes with a lease in ${kind} survive ${COUNT} faults of seed ${SEED}`,
    needs(kind),
    async (t) => {
      await using database = await startDatabase(kind);
      const random = keyedRandom(SEED).stream("order");
      const faults = Array.from({ length: COUNT }, (_, index) => CYCLE[index % CYCLE.length]!)
        .map((fault) => ({ fault, order: random.next() })).sort((a, b) => a.order - b.order)
        .map(({ fault }) => fault);
      const entries = await run(database, faults, {
        size: IS_LONG ? 3 : 2,
        calls: true,
      });
      assert.deepEqual(findViolations(entries), [], `after these faults: ${faults.join(", ")}`);
      const calls = entries.filter(({ kind }) => kind === "ran").length;
      t.diagnostic(`${COUNT} faults, ${termsOf(entries).length} terms, ${calls} calls`);
    },
  );
}

test("a pause causes an overlap if the job ignores holds()", needs("redis"), async () => {
  await using database = await startDatabase("redis");
  const entries = await run(database, ["pause"], { size: 2, calls: false, ignoresLease: true });
  assert.match(findViolations(entries).join(), /an earlier epoch acted after/);
});
