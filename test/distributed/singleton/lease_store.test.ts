import assert from "node:assert/strict";
import { test } from "node:test";
import {
  actor,
  type LeaseStore,
  postgresLeases,
  type ProtocolOf,
  redisLeases,
  singleton,
  singletonLeader,
  type SingletonSpec,
  supervisor,
  type SystemEvent,
} from "../../../src/mod.ts";
import { AccessDenied } from "../../../src/distributed/singleton/stores/lease_store.ts";
import { everySeed, simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { jobOf, Journal, UNUSED_STORE } from "./job.ts";

type Job = ProtocolOf<ReturnType<typeof jobOf>>;

const TTL = 1_000;

async function start(options: Partial<SingletonSpec<void, Job>> = {}) {
  const journal = new Journal();
  const events: SystemEvent[] = [];
  const spec = { name: "cron", start: jobOf(journal), lease: UNUSED_STORE, ttl: TTL, ...options };
  const root = supervisor({}, [singleton(spec)]);
  const sim = await simulate({ seed: 1, root, onEvent: (event) => events.push(event) });
  return {
    sim,
    journal,
    cron: sim.registry.via<Job>("cron"),
    leader: () => singletonLeader(sim.registry, "cron"),
    warnings: () =>
      events.filter(({ kind }) => kind === "singleton.warning").map(({ data }) =>
        String(data["message"])
      ),
    async [Symbol.asyncDispose]() {
      await sim.close();
      assert.deepEqual(journal.violations, []);
    },
  };
}

/** Starts one process with a store that grants every claim, unless the test replaces a method. */
async function startAlone() {
  const epochs = new Map<string, number>();
  const released: string[] = [];
  const healthy: LeaseStore = {
    claim: (_name, { id }) =>
      Promise.resolve(epochs.set(id, epochs.get(id) ?? epochs.size + 1).get(id)),
    read: () => Promise.resolve(undefined),
    release: (_name, id) => Promise.resolve(void released.push(id)),
  };
  const store = { ...healthy };
  const t = await start({ lease: store, local: false });
  await t.cron.ask.epoch();
  return {
    ...t,
    store,
    healthy,
    released,
    failWith: (request: () => Promise<never>) =>
      Object.assign(store, { claim: request, read: request, release: request }),
    recover: () => Object.assign(store, healthy),
  };
}

test("a test can wait for the first singleton.elected event in every seed", async () => {
  const spec = { name: "cron", start: actor(() => ({})), lease: UNUSED_STORE };
  await everySeed(5, (sim) => sim.event("singleton.elected"), {
    root: supervisor({}, [singleton(spec)]),
  });
});

costly.test("a failover after a crash takes at most 1.2 times ttl, whenever the crash happens", async () => {
  await using t = await start();
  for (let offset = 0; offset < TTL / 10; offset += 17) {
    await t.sim.advance(1_000 + offset);
    const { machine, epoch } = await t.leader() ?? assert.fail("no leader");
    t.sim.world.crash(`cron/${machine}`);
    await t.sim.world.until("a successor", () => t.journal.highest > epoch, { within: 1.2 * TTL });
  }
});

test("epochs keep rising when the simulated store crashes and loses its data", async () => {
  await using t = await start({ ttl: 5_000 });
  const epoch = await t.cron.ask.epoch();
  const { machine } = await t.leader() ?? assert.fail("no leader");
  // The holder does not learn of the loss, so no other machine may lead until its lease expires.
  t.sim.faults.partition([[`cron/${machine}`], ["cron/store"]]);
  t.sim.world.crash("cron/store");
  await t.sim.until("a successor", () => t.journal.highest > epoch);
});

const OUTAGES = {
  rejects: () => Promise.reject(new Error("connect ECONNREFUSED")),
  throws: () => assert.fail("connect ECONNREFUSED"),
  "never replies": () => new Promise<never>(() => {}),
};

for (const [how, request] of Object.entries(OUTAGES)) {
  test(`a store that ${how} ends the term within ttl, and is reported once per outage`, async () => {
    await using t = await startAlone();
    for (const outage of [1, 2]) {
      const epoch = await t.cron.ask.epoch();
      assert.deepEqual(await t.leader(), { machine: "simulated", epoch, isLocal: true });
      t.failWith(request);
      await t.sim.advance(TTL);
      assert.deepEqual(t.journal.stops.map(({ held }) => held), Array(outage).fill(false));
      assert.equal(await t.leader(), undefined);
      await assert.rejects(t.cron.ask.epoch(), { delivered: "no", message: /lease store failed/ });
      assert.equal(t.warnings().length, outage);
      t.recover();
      assert.ok(await t.cron.ask.epoch() > epoch);
    }
  });
}

test("an outage shorter than ttl does not end the term", async () => {
  await using t = await startAlone();
  t.failWith(OUTAGES.rejects);
  await t.sim.advance(0.7 * TTL);
  t.recover();
  await t.sim.advance(2 * TTL);
  assert.equal(await t.cron.ask.epoch(), 1);
});

test("a long outage causes one warning that there is no leader", async () => {
  await using t = await startAlone();
  t.failWith(OUTAGES.rejects);
  await t.sim.advance(30_000);
  assert.deepEqual(t.warnings(), [
    'Singleton "cron" on simulated: the lease store failed: connect ECONNREFUSED',
    'Singleton "cron": no leader for 10 s, because the lease store failed: connect ECONNREFUSED',
  ]);
});

test("missing permissions are reported even during an outage", async () => {
  await using t = await startAlone();
  t.failWith(OUTAGES.rejects);
  await t.sim.advance(TTL);
  t.failWith(() => Promise.reject(new AccessDenied("permission denied")));
  await t.sim.advance(TTL);
  assert.deepEqual(t.warnings().map((text) => text.split(": ").at(-1)), [
    "connect ECONNREFUSED",
    "permission denied",
  ]);
});

test("a renewal that returns another epoch ends the term", async () => {
  await using t = await startAlone();
  t.store.claim = async (...args) => 100 + (await t.healthy.claim(...args))!;
  await t.sim.advance(3 * TTL);
  assert.equal(await t.cron.ask.epoch(), 102);
});

test("a reply that arrives after the lease has expired starts no instance, and is released", async () => {
  await using t = await startAlone();
  const replies: (() => void)[] = [];
  t.store.claim = (...args) =>
    new Promise((resolve) => replies.push(() => resolve(t.healthy.claim(...args))));
  await t.sim.advance(3 * TTL);
  t.released.length = 0;
  // The last three claims are recent enough to count.
  for (const reply of replies.slice(0, -4)) reply();
  await t.sim.advance(10);
  assert.equal(t.journal.terms.length, 1);
  assert.equal(new Set(t.released).size, 2);
});

test("a process that does not hold the lease names the holder, and explains failed calls", async () => {
  await using t = await startAlone();
  t.store.claim = () => Promise.resolve(undefined);
  t.store.read = () => Promise.resolve({ epoch: 7, info: '{"machine":"web-1","addresses":""}' });
  await t.sim.advance(TTL);
  assert.deepEqual(await t.leader(), { machine: "web-1", epoch: 7, isLocal: false });
  await assert.rejects(t.cron.ask.epoch(), /Its leader is web-1.*connectMachines/);
  t.failWith(OUTAGES.rejects);
  await t.sim.advance(TTL);
  assert.equal(await t.leader(), undefined);
});

for (const reply of [null, false, true, 0, -1, 1.5, NaN, "7", 2 ** 53]) {
  test(`the ${typeof reply} ${reply} from a store counts as neither an epoch nor a holder`, async () => {
    await using t = await startAlone();
    t.store.claim = () => Promise.resolve(reply as never);
    await t.sim.advance(3 * TTL);
    assert.deepEqual([t.journal.terms.length, t.journal.holders], [1, []]);
    assert.equal(/positive safe/.test(t.warnings().join()), reply !== null && reply !== false);
    t.store.read = () => Promise.resolve({ epoch: reply as never, info: "" });
    await assert.rejects(t.cron.ask.epoch(), /read\(\) returned the epoch/);
  });
}

const WITHHELD = {
  "replies but grants no lease": undefined,
  "web-1 has stopped renewing": { epoch: 7, info: '{"machine":"web-1","renewal":3}' },
};

for (const [cause, holder] of Object.entries(WITHHELD)) {
  test(`a withheld lease causes one warning: ${cause}`, async () => {
    await using t = await startAlone();
    t.store.claim = () => Promise.resolve(undefined);
    t.store.read = () => Promise.resolve(holder);
    await t.sim.advance(30_000);
    assert.deepEqual(t.warnings().map((text) => text.includes(cause)), [true]);
    await assert.rejects(t.cron.ask.epoch(), new RegExp(cause));
  });
}

test("a failover with a long ttl causes no warning", async () => {
  await using t = await start({ ttl: 20_000 });
  const epoch = await t.cron.ask.epoch();
  t.sim.world.crash(`cron/${(await t.leader())?.machine}`);
  await t.sim.until("a successor", () => t.journal.highest > epoch);
  assert.deepEqual(t.warnings(), []);
});

test("the lease options are checked without printing a password", () => {
  const base = { name: "cron", start: actor(() => ({})), lease: UNUSED_STORE };
  const url = "postgres://app:secret@db" as never;
  const invalid: readonly (readonly [() => unknown, RegExp])[] = [
    [() => singleton({ ...base, ttl: 10 }), /^ttl is 10/],
    [() => singleton({ ...base, ttl: Infinity }), /^ttl is/],
    [() => singleton({ ...base, folder: "state" }), /^folder cannot be used with lease/],
    [() => singleton({ ...base, lease: url }), /^lease is "\(hidden\)".*postgresLeases/],
    [() => postgresLeases(url), /^pool is "\(hidden\)"/],
    [() => redisLeases(url), /^client is "\(hidden\)"/],
  ];
  for (const [call, message] of invalid) assert.throws(call, { code: "invalid_option", message });
});
