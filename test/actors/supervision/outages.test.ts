// A child has queued tells while the service that it needs is down.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, dynamicSupervisor, supervisor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

const BACKOFF = { min: 1_000, max: 30_000, randomFactor: 0 };

/** `getRoot` receives an actor whose `save` throws during the outage, and for negative numbers. */
async function start(outageMs, getRoot) {
  const [saved, events] = [[], []];
  const saver = actor((ctx) => ({
    async save(number) {
      await ctx.sleep(5);
      if (ctx.clock.now() < outageMs || number < 0) throw new Error("the save failed");
      saved.push(number);
    },
    ping() {},
  }));
  const onEvent = (event) => void events.push(event);
  const world = await simulate({ seed: 1, root: getRoot(saver), onEvent });
  return {
    world,
    saved,
    list: (kind) => events.filter((event) => event.kind === kind).map(({ data }) => data),
    async save(numbers) {
      for (const number of numbers) world.registry.via("saver").tell.save(number);
      await world.advance(100_000);
    },
    [Symbol.asyncDispose]: world.close,
  };
}

const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
const named = (name, start, options) => child({ id: name, name, start, ...options });
const BURST = [-1, -1, -1, -1, 7];

for (const placement of ["local", "thread"]) {
  describe(`with the placement ${placement}`, () => {
    it("a growing backoff carries most queued tells over an outage", async () => {
      await using t = await start(
        60_000,
        (saver) =>
          supervisor({ intensity: 10 }, [named("saver", saver, { placement, backoff: BACKOFF })]),
      );
      await t.save(range(0, 20));
      assert.deepEqual(t.saved, range(6, 20));
    });

    it("maxRestarts counts the crashes from queued tells", async () => {
      const backoff = { ...BACKOFF, maxRestarts: 3 };
      await using t = await start(
        Infinity,
        (saver) => supervisor({ intensity: 10 }, [named("saver", saver, { placement, backoff })]),
      );
      await t.save(range(0, 4));
      assert.deepEqual(t.list("supervisor.gave_up").map(({ why }) => why), ["max_restarts"]);
    });

    it("bad tells among good ones do not add up to maxRestarts", async () => {
      const backoff = { ...BACKOFF, maxRestarts: 3 };
      await using t = await start(
        0,
        (saver) => supervisor({}, [named("saver", saver, { placement, backoff })]),
      );
      const numbers = range(1, 200).map((number) => number % 10 > 7 ? -1 : number);
      await t.save(numbers);
      assert.deepEqual(t.saved, numbers.filter((number) => number > 0));
    });

    it("a new crash does not add to a burst that good tells have followed", async () => {
      const backoff = { ...BACKOFF, maxRestarts: 3, resetAfter: 1e6 };
      await using t = await start(
        0,
        (saver) => supervisor({ intensity: 10 }, [named("saver", saver, { placement, backoff })]),
      );
      await t.save([-1, -1, -1, 1]);
      await t.save([-1, 2]);
      assert.deepEqual(t.saved, [1, 2]);
    });

    costly.test("bad tells of siblings that restart together do not add up to maxRestarts", async () => {
      const flags = { strategy: "one_for_all", intensity: 10 };
      const options = { placement, backoff: { ...BACKOFF, maxRestarts: 1 } };
      await using t = await start(
        0,
        (saver) =>
          supervisor(flags, [named("saver", saver, options), named("other", saver, options)]),
      );
      const spoil = (step) => range(1, 200).map((number) => number % step === 0 ? -1 : number);
      for (const number of spoil(7)) t.world.registry.via("other").tell.save(number);
      await t.save(spoil(10));
      assert.deepEqual(t.list("supervisor.gave_up"), []);
    });

    costly.test("separate bursts do not add up to the maxRestarts of a nested supervisor", async () => {
      await using t = await start(0, (saver) => {
        const backoff = { ...BACKOFF, min: 100, maxRestarts: 2 };
        const nested = supervisor({ intensity: 10 }, [named("saver", saver, { backoff })]);
        const options = { placement, backoff: { ...BACKOFF, maxRestarts: 3 } };
        return supervisor({ intensity: 10 }, [named("nested", nested, options)]);
      });
      const numbers = range(1, 200).map((number) => number % 20 > 15 ? -1 : number);
      await t.save(numbers);
      assert.deepEqual(t.saved, numbers.filter((number) => number > 0));
    });

    it("a backlog with rare bad tells does not keep the backoff at its maximum", async () => {
      await using t = await start(
        0,
        (saver) => supervisor({}, [named("saver", saver, { placement, backoff: BACKOFF })]),
      );
      await t.save([...BURST, ...range(1, 300).map((number) => number % 120 ? number : -1)]);
      const delays = t.list("supervisor.restart").map(({ delay }) => delay);
      assert.deepEqual(delays, [1_000, 2_000, 4_000, 8_000, 1_000, 1_000]);
    });

    costly.test("one burst in steady traffic does not lead to maxRestarts later", async () => {
      const backoff = { ...BACKOFF, maxRestarts: 7 };
      await using t = await start(
        0,
        (saver) => supervisor({ intensity: 10 }, [named("saver", saver, { placement, backoff })]),
      );
      for (const second of range(0, 400)) {
        const numbers = second === 65 ? range(-6, 0) : range(second % 20 === 19 ? -1 : 0, 9);
        for (const number of numbers) t.world.registry.via("saver").tell.save(number);
        await t.world.advance(1_000);
      }
      assert.equal(t.list("supervisor.restart").at(-1).delay, BACKOFF.min);
      assert.deepEqual(t.list("supervisor.gave_up"), []);
    });

    it("bad tells among good ones do not escalate to a backoff above", async () => {
      await using t = await start(0, (saver) => {
        const nested = supervisor({}, [named("saver", saver)]);
        return supervisor({ backoff: BACKOFF }, [named("nested", nested, { placement })]);
      });
      await t.save([1, -1, 2, -1, 3]);
      assert.deepEqual([t.saved, t.list("supervisor.gave_up")], [[1, 2, 3], []]);
    });

    it("an endless stream of bad and good tells reaches maxRestarts", async () => {
      const backoff = { ...BACKOFF, maxRestarts: 3 };
      await using t = await start(
        0,
        (saver) => supervisor({ intensity: 10 }, [named("saver", saver, { placement, backoff })]),
      );
      for (let sent = 0; sent < 500 && t.list("supervisor.gave_up").length === 0; sent++) {
        t.world.registry.via("saver").tell.save(sent % 2 === 0 ? sent : -1);
        await t.world.advance(250);
      }
      assert.deepEqual(t.list("supervisor.gave_up").map(({ why }) => why), ["max_restarts"]);
    });

    it("the backoff grows in an outage that only some methods notice", async () => {
      await using t = await start(
        60_000,
        (saver) => supervisor({}, [named("saver", saver, { placement, backoff: BACKOFF })]),
      );
      const { tell } = t.world.registry.via("saver");
      for (const number of range(0, 20)) {
        tell.ping();
        tell.save(number);
      }
      await t.save([]);
      assert.deepEqual(t.saved, range(6, 20));
    });

    it("queued tells outlive a nested supervisor that they take to maxRestarts", async () => {
      const backoff = { ...BACKOFF, maxRestarts: 1 };
      await using t = await start(0, (saver) => {
        const nested = supervisor({}, [named("saver", saver, { backoff })]);
        return supervisor({}, [named("nested", nested, { placement })]);
      });
      await t.save([...range(-10, 0), 7]);
      assert.deepEqual(t.saved, [7]);
    });

    it("queued tells escalate to the backoff of a nested supervisor", async () => {
      await using t = await start(2_500, (saver) => {
        const nested = supervisor({}, [named("saver", saver)]);
        const options = { placement, backoff: BACKOFF };
        return supervisor({ intensity: 10 }, [named("nested", nested, options)]);
      });
      await t.save(range(0, 20));
      assert.deepEqual(t.saved, range(4, 20));
    });

    it("queued tells do not use up the intensity of the supervisor with the backoff", async () => {
      await using t = await start(0, (saver) => {
        const nested = supervisor({}, [named("saver", saver)]);
        return supervisor({ backoff: BACKOFF }, [named("nested", nested, { placement })]);
      });
      await t.save([...range(-10, 0), 7]);
      assert.deepEqual(t.saved, [7]);
    });

    it("queued tells escalate to a backoff that is two levels above", async () => {
      await using t = await start(900, (saver) => {
        const inner = supervisor({}, [named("saver", saver)]);
        const outer = supervisor({}, [named("inner", inner, { placement })]);
        return supervisor({ intensity: 10, backoff: BACKOFF }, [named("outer", outer)]);
      });
      await t.save(range(0, 20));
      assert.deepEqual(t.saved, range(4, 20));
    });
  });
}

describe("a child that survives many calls between its exits", () => {
  const backoff = { min: 10, max: 1_000, randomFactor: 0 };

  costly.test("keeps the delays that hold it below the intensity", async () => {
    let handled = 0;
    const worker = actor(() => ({
      work(number) {
        if (number % 60 === 59) throw new Error("bad input");
        handled++;
      },
    }));
    const root = supervisor({ intensity: 12 }, [named("worker", worker, { backoff })]);
    await using world = await simulate({ seed: 1, root });
    for (const number of range(0, 3_000)) {
      world.registry.via("worker").tell.work(number);
      if (number % 50 === 49) await world.advance(50);
    }
    await world.advance(5_000);
    assert.equal(handled, 2_950);
  });
});

describe("a child that calls ctx.stop() in its queued tells restarts after the least delay", () => {
  for (
    const [title, getRoot] of [
      ["with a backoff", (worker) => supervisor({ backoff: BACKOFF }, [worker])],
      [
        "with a limit",
        (worker) => supervisor({ backoff: { ...BACKOFF, maxRestarts: 2 } }, [worker]),
      ],
      [
        "below a backoff",
        (worker) => supervisor({ backoff: BACKOFF }, [named("nested", supervisor({}, [worker]))]),
      ],
    ]
  ) {
    it(title, async () => {
      const handled = [];
      const worker = actor((ctx) => ({
        work(number) {
          handled.push(number);
          ctx.stop();
        },
      }));
      await using world = await simulate({ seed: 1, root: getRoot(named("worker", worker)) });
      for (const number of range(0, 10)) world.registry.via("worker").tell.work(number);
      await world.advance(title === "below a backoff" ? 500 : 10_000);
      assert.deepEqual(handled, range(0, 10));
    });
  }
});

it("onGiveUp applies if the root gives up on a queued tell", async () => {
  let calls = 0;
  const saver = actor(() => ({ save: () => assert.fail("the database is down") }));
  const backoff = { ...BACKOFF, maxRestarts: 2 };
  const root = supervisor({ intensity: 10 }, [named("saver", saver, { backoff })]);
  await using world = await simulate({ seed: 1, root, onGiveUp: () => void calls++ });
  for (const _ of range(0, 5)) world.registry.via("saver").tell.save();
  await assert.rejects(world.advance(100_000), { code: "system_closed" });
  await world.close();
  assert.equal(calls, 1);
});

describe("a burst of bad tells does not make a nested supervisor give up", () => {
  for (
    const [title, options] of [
      ["if no backoff is above it", {}],
      ["if it would not be restarted", { backoff: BACKOFF, restart: "transient" }],
      ["if the backoff above it has a limit", { backoff: { ...BACKOFF, maxRestarts: 1 } }],
    ]
  ) {
    it(title, async () => {
      await using t = await start(0, (saver) => {
        const nested = supervisor({}, [named("saver", saver)]);
        return supervisor({ intensity: 10 }, [named("nested", nested, options)]);
      });
      await t.save(BURST);
      assert.deepEqual([t.saved, t.list("supervisor.gave_up")], [[7], []]);
    });
  }

  it("if the child has its own backoff", async () => {
    await using t = await start(0, (saver) => {
      const nested = supervisor({}, [named("saver", saver, { backoff: BACKOFF })]);
      return supervisor({ backoff: BACKOFF }, [named("nested", nested)]);
    });
    await t.save(BURST);
    assert.deepEqual([t.saved, t.list("supervisor.gave_up")], [[7], []]);
  });

  it("if a sibling would not return after the backoff", async () => {
    let added;
    await using t = await start(0, (saver) => {
      added = named("added", saver);
      const nested = supervisor({}, [named("saver", saver)]);
      return supervisor({ backoff: BACKOFF }, [named("nested", nested)]);
    });
    await t.world.registry.via("nested").ask.startChild(added);
    await t.save(BURST);
    await t.world.registry.via("added").ask.save(8);
    assert.deepEqual(t.saved, [7, 8]);
  });

  it("if the children of a sibling would not return after the backoff", async () => {
    await using t = await start(0, (saver) => {
      const pool = dynamicSupervisor({}, { start: saver });
      const nested = supervisor({}, [named("saver", saver), named("pool", pool)]);
      return supervisor({ backoff: BACKOFF }, [named("nested", nested)]);
    });
    const added = await t.world.registry.via("pool").ask.startChild();
    await t.save(BURST);
    await added.ask.save(8);
    assert.deepEqual(t.saved, [7, 8]);
  });

  it("if the child would not return after the backoff", async () => {
    await using t = await start(0, (start) => {
      const nested = dynamicSupervisor({}, { start });
      return supervisor({ intensity: 10, backoff: BACKOFF }, [named("nested", nested)]);
    });
    await t.world.registry.via("nested").ask.startChild(undefined, { name: "saver" });
    await t.save(BURST);
    assert.deepEqual([t.saved, t.list("supervisor.gave_up")], [[7], []]);
  });
});
