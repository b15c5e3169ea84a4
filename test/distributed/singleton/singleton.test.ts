import assert from "node:assert/strict";
import { test } from "node:test";
import {
  actor,
  type ProtocolOf,
  singleton,
  type SingletonSpec,
  supervisor,
  type SystemEvent,
} from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { jobOf, Journal } from "./job.ts";

type Job = ProtocolOf<ReturnType<typeof jobOf>>;

const VOTERS = ["a", "b", "c"];
const BASE = { name: "cron", voters: VOTERS, folder: "/state" };

async function start(options: Partial<SingletonSpec<void, Job>> = {}, journal = new Journal()) {
  const events: SystemEvent[] = [];
  const root = supervisor({ intensity: 2 }, [
    singleton({ ...BASE, start: jobOf(journal), ...options }),
  ]);
  const sim = await simulate({ seed: 1, root, onEvent: (event) => events.push(event) });
  const dataOf = (kind: string) => events.filter((e) => e.kind === kind).map(({ data }) => data);
  const leader = () => `cron/${dataOf("singleton.elected").at(-1)?.["voter"]}`;
  return {
    sim,
    world: sim.world,
    journal,
    cron: sim.registry.via<Job>("cron"),
    dataOf,
    leader,
    followers: () => VOTERS.map((voter) => `cron/${voter}`).filter((place) => place !== leader()),
    warnings: () => dataOf("singleton.warning").map(({ message }) => message).join("\n"),
    async [Symbol.asyncDispose]() {
      await sim.close();
      assert.deepEqual(journal.violations, []);
    },
  };
}

test("ctx.term is inherited by the instance's children, and never holds in other actors", async () => {
  await using t = await start();
  assert.equal(await t.cron.ask.childEpoch(), 1);
  const other = await t.sim.spawn(
    actor(({ term }) => ({ term: () => [term.epoch, term.holds()] })),
  );
  assert.deepEqual(await other.ask.term(), [0, false]);
});

test("a call made after the leader has paused runs once, on the successor", async () => {
  await using t = await start();
  await t.cron.ask.epoch();
  const paused = t.leader();
  t.world.hang(paused);
  const [epoch] = await Promise.all([t.cron.ask.epoch(), t.cron.ask.record("once")]);
  assert.equal(epoch, 2);
  t.world.resume(paused);
  await t.sim.advance(1_000);
  assert.deepEqual(t.journal.recorded, ["once"]);
  assert.deepEqual(t.dataOf("singleton.ended").map(({ epoch }) => epoch), [1]);
});

test("an instance without its lease does not run the calls in its mailbox", async () => {
  await using t = await start();
  await t.cron.ask.epoch();
  const paused = t.leader();
  t.world.hang(paused, { during: "record" });
  const [first, second] = [t.cron.ask.record("first"), t.cron.ask.epoch()];
  await t.sim.advance(2_000);
  t.world.resume(paused);
  await first;
  assert.equal(await second, 2);
  assert.deepEqual(t.journal.recorded, ["first"]);
});

test("holds() is false after a suspension that stopped the monotonic clock", async () => {
  await using t = await start();
  await t.cron.ask.epoch();
  assert.equal(t.journal.holders.length, 1);
  t.world.clock(t.leader(), { wall: 5_000 });
  assert.equal(t.journal.holders.length, 0);
  assert.equal(await t.cron.ask.epoch(), 2);
});

test("a minority runs nothing, and a waiting call times out as not delivered", async () => {
  await using t = await start();
  await t.cron.ask.epoch();
  for (const follower of t.followers()) t.world.hang(follower);
  await t.sim.advance(400);
  assert.deepEqual(t.journal.holders, []);
  await assert.rejects(t.cron.ask.record(1), {
    code: "timeout",
    delivered: "no",
    message: /No instance of the singleton "cron"/,
  });
  await t.sim.advance(6_000);
  assert.match(t.warnings(), /no leader for 10 s/);
  for (const follower of t.followers()) t.world.resume(follower);
  assert.ok(await t.cron.ask.epoch() > 1);
  assert.deepEqual(t.journal.recorded, []);
});

costly.test("the router rejects calls beyond its limit while there is no instance", async () => {
  await using t = await start();
  await t.cron.ask.epoch();
  for (const voter of VOTERS) t.world.hang(`cron/${voter}`);
  const large = new Uint8Array(33 * 2 ** 20);
  t.cron.tell.record(large);
  t.cron.tell.record(large);
  await assert.rejects(t.cron.ask.epoch(), { code: "stash_full", delivered: "no" });
  for (const voter of VOTERS) t.world.resume(`cron/${voter}`);
});

test("the epoch rises after all voters have crashed", async () => {
  await using t = await start();
  await t.cron.ask.epoch();
  for (const voter of VOTERS) t.world.crash(`cron/${voter}`);
  assert.ok(await t.cron.ask.epoch() > 1);
});

costly.test("a failing instance is retried with a growing delay, while its voter keeps voting", async () => {
  const journal = new Journal();
  journal.failsToStart = true;
  await using t = await start({}, journal);
  await t.sim.advance(40_000);
  // Each machine fails after about 0, 1, 3, 7, 15 and 31 s.
  for (const voter of VOTERS) {
    const terms = t.dataOf("singleton.elected").filter((data) => data["voter"] === voter).length;
    assert.ok(terms === 5 || terms === 6, `${voter} had ${terms} terms`);
  }
  assert.match(t.warnings(), /did not start .*no database.*can lead again in \d+ ms/);
  assert.deepEqual(t.dataOf("supervisor.restart"), []);
  journal.failsToStart = false;
  await t.sim.until("an instance", () => journal.holders.length === 1);
});

test("the supervisor gives up when a machine exceeds backoff.maxRestarts", async () => {
  const journal = new Journal();
  journal.failsToStart = true;
  const backoff = { min: 10_000, max: 10_000, maxRestarts: 2 };
  await using t = await start({ voters: ["a"], backoff }, journal);
  await t.sim.until("the supervisor to give up", () => t.dataOf("supervisor.gave_up").length > 0);
  assert.equal(t.dataOf("singleton.elected").length, 3);
});

test("the next instance on a machine starts after the deposed one has cleaned up", async () => {
  const log: string[] = [];
  const start = actor((ctx) => {
    log.push("init");
    ctx.onTerminate(async () => {
      await ctx.sleep(3_000);
      log.push("cleaned up");
    });
    return {};
  });
  const root = supervisor({}, [singleton({ ...BASE, voters: ["a"], start })]);
  await using sim = await simulate({ seed: 1, root });
  await sim.until("the first instance", () => log.length === 1);
  sim.world.hang("cron/a");
  await sim.advance(2_000);
  sim.world.resume("cron/a");
  await sim.until("the second instance", () => log.length === 3);
  assert.deepEqual(log, ["init", "cleaned up", "init"]);
});

test("two voters cause a warning", async () => {
  await using t = await start({ voters: ["a", "b"] });
  await t.cron.ask.epoch();
  assert.match(t.warnings(), /two voters tolerate no failure/);
});

test("an instance is replaced when a method exceeds handlerTimeout", async () => {
  await using t = await start({ handlerTimeout: 2_000 });
  await assert.rejects(t.cron.ask.hang(), { code: "noproc", delivered: "yes" });
  assert.ok(t.sim.now > 2_000);
  assert.ok(await t.cron.ask.epoch() > 1);
  assert.match(t.warnings(), /ran for more than 2000 ms.*raise handlerTimeout/);
});

test("an instance is replaced when its thread exceeds blockedTimeout", async () => {
  await using t = await start({ placement: "thread", blockedTimeout: 1_000 });
  await t.cron.ask.epoch();
  const [instance] = await t.sim.registry.list({ prefix: "troupe.singleton/" })
    .then((entries) => entries.filter(({ name }) => name.includes("/instance/")));
  t.world.hang(instance!.ref);
  assert.ok(await t.cron.ask.epoch() > 1);
  assert.match(t.warnings(), /blocked for more than 1000 ms/);
});

test("a graceful stop renews the lease until onTerminate has finished", async () => {
  await using t = await start();
  await t.cron.ask.epoch();
  await t.sim.system.shutdown();
  assert.deepEqual(t.journal.heldAtStop, [true]);
  assert.equal(t.journal.terms.length, 1);
  assert.deepEqual(t.journal.holders, []);
});

for (const damage of ["lost", "damaged"]) {
  test(`a voter whose record is ${damage} is admitted again under a new ID`, async () => {
    await using t = await start();
    await t.cron.ask.epoch();
    const [victim = ""] = t.followers();
    t.world.crash(victim);
    const disk = t.world.disk(victim);
    if (damage === "lost") disk.wipe();
    else for (const file of disk.files()) disk.tear(file, 10);
    await t.sim.advance(4_000);
    assert.match(t.warnings(), new RegExp(`vote record in /state/cron@. (was|is) ${damage}`));
    // The next election needs the victim's vote.
    t.world.hang(t.leader());
    const paused = t.leader();
    assert.equal(await t.cron.ask.epoch(), 2);
    t.world.resume(paused);
  });
}

test("two voters that lost their records do not form a new majority", async () => {
  await using t = await start();
  await t.cron.ask.epoch();
  for (const victim of t.followers()) {
    t.world.crash(victim);
    t.world.disk(victim).wipe();
  }
  await t.sim.advance(12_000);
  assert.equal(t.journal.terms.length, 1);
  assert.deepEqual(t.journal.holders, []);
  assert.match(t.warnings(), /If a majority of the records was lost/);
});

test("a single voter runs the actor", async () => {
  await using t = await start({ voters: ["a"] });
  assert.equal(await t.cron.ask.epoch(), 1);
  t.world.crash("cron/a");
  assert.equal(await t.cron.ask.epoch(), 2);
});

test("a singleton that is not local warns if the system is never connected", async () => {
  await using t = await start({ local: false });
  await t.sim.advance(11_000);
  assert.deepEqual(t.journal.terms, []);
  assert.match(t.warnings(), /Call connectMachines\(\), or set local: true/);
});

test("singleton() does not start with a record of other voters", async () => {
  await using sim = await simulate({ seed: 1 });
  const start = jobOf(new Journal());
  const rootOf = (voters: string[]) => supervisor({}, [singleton({ ...BASE, start, voters })]);
  const first = await sim.spawn(rootOf(VOTERS));
  await sim.registry.via<Job>("cron").ask.epoch();
  await sim.system.stop(first);
  for (const voters of [["a"], ["a", "b", "c", "d"]]) {
    await assert.rejects(sim.spawn(rootOf(voters)), /To change the voters, stop all machines/);
  }
});

test("singleton() rejects invalid options", () => {
  const start = actor(() => ({}));
  const invalid: readonly (readonly [object, RegExp])[] = [
    [{ voter: ["a"] }, /Did you mean "voters"/],
    [{ name: "a/b" }, /^name is/],
    [{ voters: [] }, /^voters is/],
    [{ voters: "abc" }, /^voters is/],
    [{ voters: ["a", "B"] }, /^voters\[1\]/],
    [{ voters: ["a", "a"] }, /only once/],
    [{ folder: undefined }, /^folder is/],
    [{ profile: "lam" }, /^profile is/],
    [{ voters: undefined }, /set lease: postgresLeases/],
    [{ ttl: 1_000 }, /^ttl cannot be used without lease/],
    [{ lease: {} }, /^voters cannot be used with lease/],
    [{ backoff: { min: 0, max: 1 } }, /^min of backoff/],
    [{ local: "yes" }, /^local is/],
    [{ blockedTimeout: 0 }, /^blockedTimeout is/],
    [{ handlerTimeout: "1s" }, /^handlerTimeout is/],
    [{ start: () => {} }, /^start of/],
    [{ shutdown: -1 }, /^shutdown of/],
  ];
  for (const [options, message] of invalid) {
    assert.throws(() => singleton({ ...BASE, start, ...options }), {
      code: "invalid_option",
      message,
    });
  }
});

test("an instance's children stop with it, so that the next instance can reuse their names", async () => {
  let stoppedChildren = 0;
  const helper = actor((ctx) => {
    ctx.onTerminate(() => void stoppedChildren++);
    return {};
  });
  const job = actor(async (ctx) => {
    await ctx.spawn(helper, undefined, { name: "helper" });
    return { epoch: () => ctx.term.epoch, finish: () => ctx.stop() };
  });
  const root = supervisor({}, [singleton({ ...BASE, local: true, start: job })]);
  await using sim = await simulate({ seed: 1, root });
  const cron = sim.system.registry.via("cron");
  const first = await cron.ask.epoch();
  cron.tell.finish();
  await sim.advance(10_000);
  assert.equal(stoppedChildren, 1);
  assert.ok(await cron.ask.epoch() > first);
});

const callsItself = actor((ctx) => {
  const self = ctx.registry.via("cron");
  const notes: string[] = [];
  return {
    note: (text: string) => notes.push(text),
    notes: () => notes,
    awaitOwnCall: () => self.with({ timeout: 1_000 }).ask.note("never").catch(({ code }) => code),
    async leaveOwnCalls() {
      void self.ask.note("first");
      self.tell.note("second");
      await ctx.sleep(2_000);
    },
  };
});

test("an instance that awaits an ask to its own name gets a deadlock error", async () => {
  await using t = await start({ start: callsItself });
  assert.equal(await t.cron.ask.awaitOwnCall(), "deadlock");
  assert.deepEqual(await t.cron.ask.notes(), []);
});

test("an instance handles the calls to its own name that it does not await, in order", async () => {
  await using t = await start({ start: callsItself });
  await t.cron.ask.leaveOwnCalls();
  assert.deepEqual(await t.cron.ask.notes(), ["first", "second"]);
});
