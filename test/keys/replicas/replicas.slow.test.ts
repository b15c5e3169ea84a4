import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { keyedStatus, OwnerLostError } from "../../../src/mod.ts";
import { describeStorageContract } from "../state/contract.ts";
import { KEYS, simulateCounters, simulatedStorage, TTL } from "./simulated.ts";
import { budget } from "../../support/budget.ts";

const range = (length) => Array.from({ length }, (_, n) => n);

function check(title, test, seeds = 1) {
  it(title, async () => {
    for (const seed of range(budget(1, seeds))) {
      await using counters = await simulateCounters(seed);
      await test(counters);
    }
  });
}

/** Calls `step` every `ms` until `work` has finished, and returns the results. */
async function during(world, work, ms, step) {
  const results = [];
  let isDone = false;
  const done = work.finally(() => isDone = true);
  while (!isDone) {
    results.push(step(results.length));
    await world.advance(ms);
  }
  await done;
  return await Promise.all(results);
}

describeStorageContract("postgresStorage() in a simulation", {
  create: () => ({ storage: simulatedStorage() }),
  isSimulated: true,
});

describe("a rolling update", () => {
  check("keeps the order of tells and asks, and loses none", async ({ world, via, roll }) => {
    const keys = KEYS.slice(0, 6);
    const { length } = await during(
      world,
      roll(),
      3,
      (n) => Promise.all(keys.map((key) => via(key)[n % 3 ? "tell" : "ask"].append(n))),
    );
    for (const key of keys) assert.deepEqual(await via(key).ask.log(), range(length));
  }, 4);

  check(
    "moves a backlog of tells whose sender has left",
    async ({ world, via, ownerOf, otherThan, events }) => {
      const [owner, deadLetters] = [await ownerOf("a"), events("deadletter")];
      const { tell } = via("a", otherThan(owner));
      for (const n of range(60)) [tell.slowAdd(500), tell.append(n)];
      await world.advance(10);
      await world.faults.restart(otherThan(owner));
      await world.faults.restart(owner);
      await world.advance(40_000);
      assert.deepEqual(await via("a").ask.log(), range(60));
      assert.equal(await via("a").ask.read(), 60);
      assert.deepEqual(deadLetters.filter(({ method }) => method !== "frame"), []);
    },
  );

  check(
    "lets slow methods finish without failing other keys' calls",
    async ({ world, via, roll }) => {
      const slow = [via("a").ask.slowAdd(4_000), via("b").ask.overlap(4_000)];
      await during(
        world,
        roll(),
        200,
        () => Promise.all(KEYS.map((key) => via(key).with({ timeout: 1_000 }).ask.read())),
      );
      assert.deepEqual(await Promise.all(slow), [1, undefined]);
    },
  );

  check("lets a queued method finish that starts late", async ({ world, via, ownerOf }) => {
    const owner = await ownerOf("a");
    for (const _ of range(3)) via("a").tell.slowAdd(4_000);
    await world.advance(10);
    await world.faults.restart(owner);
    assert.equal(await via("a").ask.read(), 3);
  });

  check("moves a key that is never idle", async ({ world, via, ownerOf }) => {
    const owner = await ownerOf("a");
    const { ask } = via("a").with({ timeout: 9_000 });
    const calls = await during(world, world.faults.restart(owner), 100, () => ask.overlap(3_200));
    assert.ok(calls.length < 100, `${calls.length}`);
  });

  check("serves the calls that a running method makes to its own shard", async ({ via, roll }) => {
    const relayed = via("a").ask.relay(20, KEYS);
    await roll();
    assert.equal(await relayed, "end");
  }, 3);

  check("delivers the tells that keys send from onTerminate", async ({ world, via, roll }) => {
    await Promise.all(KEYS.map((key) => via(key).ask.tellAtStop("total")));
    await roll();
    await world.advance(2_000);
    assert.equal(await via("total").ask.read(), KEYS.length);
  }, 3);

  check("moves alarms with their keys", async ({ world, via, roll, events }) => {
    const alarms = events("counter.alarm");
    await Promise.all(KEYS.map((key, n) => via(key).ask.arm(20 * n)));
    await roll();
    await world.advance(2_000);
    assert.deepEqual(alarms.map(({ key }) => key).sort(), KEYS.toSorted());
  }, 3);
});

describe("a failure", () => {
  check("of a replica moves its keys within ttl plus a second", async ({ world, via, ownerOf }) => {
    const owners = await Promise.all(KEYS.map(ownerOf));
    await via("k0").ask.add();
    const running = via("k0").with({ timeout: Infinity }).ask.slowAdd(100).catch((error) => error);
    await world.advance(10);
    await world.faults.crash(owners[0], { hold: true });
    await world.advance(500);
    const moved = via("k0").with({ timeout: TTL + 500 }).ask.read();
    const others = KEYS.filter((_, n) => owners[n] !== owners[0]);
    await Promise.all(others.map((key) => via(key).with({ timeout: 100 }).ask.add()));
    await assert.rejects(via("k0").ask.add(), { delivered: "no", message: /does not respond/ });
    assert.equal(await moved, 1);
    assert.ok(await running instanceof OwnerLostError);
  });

  check(
    "of a replica is named by the calls that it had received",
    async ({ world, via, ownerOf }) => {
      const owner = await ownerOf("a");
      const rejected = assert.rejects(via("a").ask.slowAdd(100), {
        code: "timeout",
        delivered: "maybe",
        message: new RegExp(`because the replica ${owner} does not respond`),
      });
      await world.advance(10);
      await world.faults.crash(owner, { hold: true });
      await rejected;
    },
  );

  check("of the database for three seconds fails no call", async ({ world, via, events }) => {
    const warnings = events("storage.warning");
    const outage = world.faults.crash("c.database", { for: 3_000 }).then(() =>
      world.advance(5_000)
    );
    const counts = await during(world, outage, 100, () => via("a").ask.add());
    assert.deepEqual(counts, counts.map((_, n) => n + 1));
    assert.deepEqual(warnings.filter(({ message }) => /lease/.test(message)), []);
  });

  check("to reach the database ends a replica's reads", async ({ world, via, ownerOf }) => {
    const owner = await ownerOf("a");
    world.faults.partition([[owner], ["c.database"]]);
    await world.advance(TTL + 1_000);
    assert.equal(await via("a").ask.add(), 1);
    await assert.rejects(via("a", owner).ask.read(), { delivered: "no", message: /database/ });
    assert.equal((await keyedStatus(world.registry, owner)).ready, false);
  });

  check(
    "to reach the database ends a replica's open calls",
    async ({ world, via, ownerOf, otherThan }) => {
      const entry = otherThan(await ownerOf("a"));
      const call = via("a", entry).with({ timeout: 6 * TTL }).ask.untilCancelled();
      world.faults.partition([[entry], ["c.database"]]);
      await assert.rejects(call, OwnerLostError);
    },
  );

  check("that suspends an owner leaves no stale read", async ({ world, via, ownerOf }) => {
    const owner = await ownerOf("a");
    await via("a", owner).ask.read();
    const pause = world.faults.pause(owner, { asleep: true });
    await world.advance(TTL + 1_000);
    await via("a").ask.add();
    const read = via("a", owner).ask.read();
    await world.advance(10);
    await pause.undo();
    assert.equal(await read, 1);
  });

  check("of an owner's clock lets it write nothing", async ({ world, via, ownerOf }) => {
    const owner = await ownerOf("a");
    await world.advance(500);
    const slowClock = world.faults.clock(owner, { rate: 0.01 });
    world.faults.partition([[owner], ["c.database"]]).after(TTL + 500);
    await world.advance(TTL + 1_000);
    assert.equal(await via("a").ask.add(), 1);
    await assert.rejects(via("a", owner).ask.add(), OwnerLostError);
    await slowClock.undo();
    await world.calm();
    assert.equal(await via("a").ask.read(), 1);
  });

  check("of links neither loses nor repeats a call", async ({ world, via, ownerOf, otherThan }) => {
    const ends = [await ownerOf("a"), otherThan(await ownerOf("a"))];
    world.faults.link(ends, ends, { loss: 0.2, duplication: 0.2, reordering: 0.2, jitter: 20 });
    const ref = via("a", ends[1]).with({ timeout: 60_000 });
    const { length } = await during(world, world.advance(500), 10, (n) => ref.tell.append(n));
    assert.deepEqual(await ref.ask.log(), range(length));
  }, 5);

  check("to reach a former owner blocks no key or stream", async ({ world, via, ownerOf }) => {
    const owner = await ownerOf("a");
    const others = ["c.1", "c.2", "c.3"].filter((name) => name !== owner);
    const ref = via("a", others[0]);
    const stream = await ref.ask.quiet();
    await stream.next();
    const ended = stream.next().catch(({ code }) => code);
    world.faults.partition([[owner], others]);
    for (const entry of [owner, ...others]) for (const key of KEYS) via(key, entry).tell.read();
    ref.tell.read();
    await world.advance(2 * TTL);
    assert.equal(await ref.ask.add(), 1);
    assert.equal(await ended, "owner_lost");
  });

  check(
    "to reach the others makes a replica give up its shards",
    async ({ world, via, events }) => {
      const warnings = events("storage.warning");
      const callAll = (entry) => KEYS.map((key) => via(key, entry).ask.read());
      const partition = world.faults.partition([["c.1"], ["c.2", "c.3"]]);
      await Promise.allSettled(["c.1", "c.2", "c.3"].flatMap(callAll));
      await world.advance(TTL + 2_000);
      const { ready, cause, members } = await keyedStatus(world.registry, "c.1");
      assert.deepEqual([ready, members.find(({ isLocal }) => isLocal).shards], [false, 0]);
      assert.match(cause, /the replica c\.[23] does not respond/);
      await Promise.all(callAll("c.2"));
      assert.equal(warnings.length, 3);
      await partition.undo();
      await world.calm();
      assert.equal((await keyedStatus(world.registry, "c.1")).ready, true);
    },
  );
});

for (const where of ["local", "remote"]) {
  const checkKey = (title, test) =>
    check(title, async (counters) => {
      const owner = await counters.ownerOf("a");
      const entry = where === "local" ? owner : counters.otherThan(owner);
      await test(counters.via("a", entry), { ...counters, owner });
    });

  describe(`a ${where} key`, () => {
    checkKey("receives and returns values unchanged", async ({ ask }) => {
      const values = [
        undefined,
        null,
        -0,
        NaN,
        1n,
        "é\0\ud800",
        [undefined],
        { a: undefined },
        { a: [1] },
        new Date(5),
        new Map([[1, new Set([2])]]),
        new Uint8Array([1]),
        "x".repeat(2 ** 20),
      ];
      assert.deepEqual(await Promise.all(values.map((value) => ask.echo(value))), values);
    });

    checkKey("returns an error with a circular field and many causes", async ({ ask }) => {
      const error = range(40).reduce((cause, n) => new Error(`${n}`, { cause }), undefined);
      const { message, cause, request } = await ask.echo(
        Object.assign(error, { request: { error } }),
      );
      assert.deepEqual([message, cause.cause.message, request], ["39", "37", undefined]);
    });

    checkKey("rejects what cannot cross machines", async (ref) => {
      for (const value of [ref, new Float64Array(1)]) {
        await assert.rejects(ref.ask.echo(value), { code: "not_cloneable", delivered: "no" });
      }
      const meta = { large: "x".repeat(2 ** 23) };
      await assert.rejects(ref.with({ meta }).ask.read(), { code: "too_large" });
      await assert.rejects(ref.ask.self(), { code: "not_cloneable", delivered: "yes" });
      const terabyte = range(30).reduce((half) => [half, half], "x".repeat(1_000));
      for (const value of [new Uint8Array(2 ** 23), "€".repeat(3_000_000), terabyte]) {
        await assert.rejects(ref.ask.echo(value), { code: "too_large" });
      }
    });

    checkKey("fails only the call whose method name cannot be sent", async ({ ask }) => {
      await assert.rejects(ask["\ud800"](), { code: "no_such_method" });
      await assert.rejects(ask["x".repeat(2 ** 23)](), { code: "too_large", delivered: "no" });
      assert.equal(await ask.add(), 1);
    });

    checkKey("supports errors, meta, timeouts and cancellation", async (ref, { world }) => {
      await assert.rejects(ref.ask.refuse(), { code: "refused", message: "no" });
      await assert.rejects(ref.ask.missing(), { code: "no_such_method" });
      assert.deepEqual(await ref.with({ meta: { id: "7" } }).ask.meta(), { id: "7" });
      await assert.rejects(ref.with({ timeout: 50 }).ask.untilCancelled(), { code: "timeout" });
      const controller = new AbortController();
      const call = ref.with({ signal: controller.signal }).ask.untilCancelled();
      void world.advance(50).then(() => controller.abort());
      await assert.rejects(call, { code: "aborted" });
      assert.equal(await ref.with({ timeout: 50 }).ask.add(), 1);
    });

    checkKey("detects a deadlock", async ({ ask }) => {
      assert.equal(await ask.relay(0, [...KEYS.slice(0, 5), "a"]), "deadlock");
    });

    checkKey("streams with backpressure", async ({ ask }, { world }) => {
      const endless = await ask.numbers(Infinity);
      await endless.next();
      await world.advance(1_000);
      await endless.return();
      await world.advance(100);
      const { produced, closed } = await ask.streams();
      assert.ok(produced < 64 && closed === 1, `${produced} produced, ${closed} closed`);
      const items = [];
      for await (const item of await ask.numbers(100)) items.push(item);
      assert.deepEqual(items, range(100));
    });
  });
}

for (const fault of ["restart", "crash"]) {
  check(`a ${fault} of the owner ends a stream with advice`, async ({ world, via, ownerOf }) => {
    const stream = await via("a").ask.numbers(Infinity);
    await stream.next();
    const start = world.now;
    await world.faults[fault](await ownerOf("a"));
    assert.ok(world.now - start < 1_000, "neither the stream nor keepAlive() blocks the move");
    await assert.rejects(async () => {
      for await (const _ of stream);
    }, { code: "owner_lost", message: /subscribe again/ });
    assert.equal((await (await via("a").ask.numbers(1)).next()).value, 0);
  });
}

check("a move ends a stream that is waiting for an item", async ({ world, via, ownerOf }) => {
  const stream = await via("a").ask.quiet();
  await stream.next();
  const [start, ended] = [world.now, stream.next().catch(({ code }) => code)];
  await world.faults.restart(await ownerOf("a"));
  assert.equal(await ended, "owner_lost");
  assert.ok(world.now - start < 1_000);
});

it("30 replicas share the keys, and survive restarts and crashes", async () => {
  await using counters = await simulateCounters(1, 30);
  const { world, via } = counters;
  const addAll = () => Promise.all(KEYS.map((key, n) => via(key, `c.${n % 25 + 1}`).ask.add()));
  const restarts = Promise.all(["c.28", "c.29", "c.30"].map((name) => world.faults.restart(name)));
  const { length } = await during(world, restarts, 50, addAll);
  await Promise.all(["c.26", "c.27"].map((name) => world.faults.crash(name)));
  await world.calm();
  assert.deepEqual(await addAll(), KEYS.map(() => length + 1));
  const { members } = await keyedStatus(world.registry, "c");
  assert.ok(members.filter(({ shards }) => shards > 0).length >= 27);
});
