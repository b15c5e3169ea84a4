import assert from "node:assert/strict";
import process from "node:process";
import { describe, it, test } from "node:test";
import type { ActorContext, ActorRef } from "../../../src/actor.ts";
import { actor, refuse } from "../../../src/actor.ts";
import type { Happened, SeedOptions, TestWorld } from "../../../src/testing.ts";
import { everySeed, SeedFailedError, simulate, uniform } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

const account = actor(() => {
  let balance = 100;
  return { read: () => balance, write: (now: number) => void (balance = now) };
});
const cashier = actor((_ctx, money: ActorRef<{ read(): number; write(now: number): void }>) => ({
  async pay(sum: number) {
    const balance = await money.ask.read();
    await money.ask.write(balance - sum);
  },
}));
const clock = actor((ctx: ActorContext) => {
  let ticks = 0;
  const tick = (): void => void ctx.after(1, () => (ticks++, tick()));
  tick();
  return { ticks: () => ticks, strike: () => refuse("at \u001b[31mnight") };
});

/** Two cashiers read a balance before either writes it. */
async function twoCustomers(world: TestWorld): Promise<void> {
  const bystander = await world.spawn(clock, undefined, { name: "clock" });
  const money = await world.spawn(account, undefined, { name: "money" });
  const ann = await world.spawn(cashier, money as never, { name: "ann" });
  const bob = await world.spawn(cashier, money as never);
  await bystander.ask.ticks();
  await Promise.all([ann.ask.pay(60), bob.ask.pay(30)]);
  assert.equal(await money.ask.read(), 10);
}

async function failureOf(
  test: (world: TestWorld) => Promise<void>,
  options?: SeedOptions,
): Promise<SeedFailedError> {
  const error = await everySeed(20, test, options).then(() => undefined, (error: unknown) => error);
  assert.ok(error instanceof SeedFailedError, String(error));
  return error;
}

describe("the report of a failed seed", () => {
  it("lists the preceding messages by actor name, and omits unrelated actors", async () => {
    const { story } = await failureOf(twoCustomers);
    const told = story.map((line) => line.trim().replace(/^\S+ +/, "")).join("\n");
    for (
      const line of [
        "test asks ann: pay(60)",
        "ann asks money: read()",
        "money replies to ann's read: 100",
        "money replies to actor 1's read: 100",
        "actor 1 asks money: write(70)",
      ]
    ) {
      assert.ok(told.includes(line), `no "${line}" in\n${told}`);
    }
    assert.doesNotMatch(told, /clock/);
  });

  it("includes all options in the replay command", async () => {
    const { message } = await failureOf(twoCustomers, {
      latency: uniform(0.1, 2),
      disk: { failing: 0.5 },
      onTrace: () => {},
    });
    const line = "simulate({ seed: 1, latency: uniform(0.1, 2), disk: { failing: 0.5 } })";
    assert.ok(message.includes(line), message);
  });

  it("lists crashes, disk failures, lost messages and errors that an actor caught", async () => {
    const sly = actor((ctx: ActorContext, other: ActorRef<{ strike(): void }>) => ({
      async look() {
        await ctx.disk.makeDirectory("/a").catch(() => {});
        await other.ask.strike().catch(() => {});
        await other.with({ timeout: 50 }).ask.strike().catch(() => {});
      },
    }));
    const { message, story } = await failureOf(async (world) => {
      const other = await world.spawn(clock, undefined, { name: "clock" });
      const ref = await world.spawn(sly, other as never, { name: "sly" });
      world.world.disk("sly").change({ failing: 1 });
      const looking = ref.ask.look();
      await world.advance(3);
      world.world.link("clock", "sly", { loss: 1 });
      await looking;
      world.world.crash("clock");
      await ref.ask.look();
      throw new Error("the end");
    });
    for (
      const line of [
        /disk make folder \/a fails: EIO/,
        /clock rejects sly's strike: RefusedError: at \\u\{1b\}\[31mnight/,
        /test: crash clock/,
      ]
    ) {
      assert.match(story.join("\n"), line);
    }
    assert.match(message, /1 crash/);
    assert.match(message, /2 failed disk operations/);
  });

  it("counts a full disk as a failed disk operation, but not a missing file", async () => {
    await using world = await simulate({ seed: 1 });
    const { ask } = await world.spawn(
      actor(({ disk }: ActorContext) => ({
        read: () => disk.readFile("/missing").catch(({ code }) => code),
        write: () => disk.makeDirectory("/a").catch(({ code }) => code),
      })),
      undefined,
      { name: "store" },
    );
    assert.equal(await ask.read(), "ENOENT");
    assert.match(world.story().join("\n"), /disk read \/missing fails: ENOENT/);
    assert.equal(world.happened.diskFailures, 0);
    world.world.disk("store").change({ full: true });
    assert.equal(await ask.write(), "ENOSPC");
    assert.equal(world.happened.diskFailures, 1);
  });

  it("marks a duplicated message", async () => {
    const { story } = await failureOf(async (world) => {
      const money = await world.spawn(account, undefined, { name: "money" });
      world.world.link("main", "money", { duplication: 1 });
      await money.ask.write(7);
      await world.advance(100);
      throw new Error("the end");
    });
    const writes = story.filter((line) => line.includes("test asks money: write(7)"));
    assert.deepEqual(writes.map((line) => line.endsWith(" (duplicate)")), [false, true]);
  });

  it("points to outside state if the replay passes", async () => {
    let runs = 0;
    const { message } = await failureOf(() => {
      assert.ok(runs++ > 0, "the first one");
      return Promise.resolve();
    });
    assert.match(message, /not reproducible: the same seed passed .* outside the simulation/);
    assert.match(message, /Math\.random\(\) in the test function/);
    const { message: steady } = await failureOf(twoCustomers, { replay: true });
    assert.match(steady, /failed in the same way/);
  });
});

test("the trace includes the last reply to an actor that finished early", async () => {
  const hall = actor(() => ({ book: () => "booked" }));
  const agent = actor((_ctx, to: ActorRef<{ book(): string }>) => ({ sell: () => to.ask.book() }));
  const { story } = await failureOf(async (world) => {
    const to = await world.spawn(hall, undefined, { name: "hall" });
    for (const name of ["south", "north"]) {
      await (await world.spawn(agent, to, { name })).ask.sell();
    }
    throw new Error("sold twice");
  });
  assert.deepEqual(story.map((line) => line.trim().replace(/^\S+ +/, "")).slice(0, 4), [
    "test asks south: sell()",
    "south asks hall: book()",
    `hall replies to south's book: "booked"`,
    `south replies to test's sell: "booked"`,
  ]);
});

describe("the report of a stuck test", () => {
  const shop = actor((_ctx, from?: ActorRef<{ open(): unknown }>) => ({
    open: () => from?.ask.open() ?? new Promise<void>(() => {}),
  }));

  it("lists what each actor is waiting for, and hints at real I/O", async () => {
    const { message } = await failureOf(async (world) => {
      const baker = await world.spawn(shop, undefined, { name: "baker" });
      const grocer = await world.spawn(shop, baker, { name: "grocer" });
      await grocer.ask.open();
    });
    assert.match(
      message,
      /baker \(\S+\) has been waiting in "open" for \d+ ms \(sockets, .* not simul/,
    );
    assert.match(message, /grocer \(\S+\) is waiting for the reply to "open" from baker \(\S+\)\n/);
  });

  it("points out a non-interleaving method that blocks the message it waits for", async () => {
    const lock = (): { take(): Promise<void>; free(): void } => {
      let free = (): void => {};
      return { take: () => new Promise((resolve) => (free = resolve)), free: () => free() };
    };
    const taking = async (world: TestWorld, interleaving: readonly string[]): Promise<void> => {
      const ref = await world.spawn(actor(lock, { interleaving }), undefined, { name: "lock" });
      const taken = ref.ask.take();
      ref.tell.free();
      await taken;
    };
    const { message } = await failureOf((world) => taking(world, []));
    assert.match(message, /lock .*; 1 message queued because "take" is not interleaving\n/);
    await everySeed(1, (world) => taking(world, ["take"]));
  });

  it("hints at real I/O if an actor does not start", async () => {
    const slow = actor(() => new Promise<Record<string, never>>(() => {}));
    const { message } = await failureOf(async (world) => void await world.spawn(slow));
    assert.match(message, /was not ready .*\n(.*\n)*.* sockets, .* are not simulated/);
  });

  costly.test("truncates a long list of idle actors", async () => {
    const { message } = await failureOf(async (world) => {
      await Promise.all(Array.from({ length: 50 }, () => world.spawn(account)));
      await world.until("a miracle", () => false);
    });
    assert.match(message, /is waiting for a message\n {2}\(\d+ more\)/);
    assert.ok(message.split("\n").length < 50, message);
  });

  costly.test("is printed to stderr if something else keeps the process alive", async (context) => {
    const told = new Promise<string>((resolve) => {
      context.mock.method(console, "error", resolve);
    });
    await everySeed({ from: 7, to: 7 }, async () => {
      assert.match(await told, /^Seed 7: Virtual time cannot advance/);
    });
  });
});

test("many concurrent everySeed() calls emit no listener warning", async () => {
  const warnings: Error[] = [];
  const listen = (warning: Error): void => void warnings.push(warning);
  process.on("warning", listen);
  let left = 20;
  let open = (): void => {};
  const all = new Promise<void>((resolve) => (open = resolve));
  await Promise.all(Array.from({ length: left }, () =>
    everySeed(1, async () => {
      if (--left === 0) open();
      await all;
    })));
  await new Promise((resolve) => setImmediate(resolve));
  process.off("warning", listen);
  const leaks = warnings.filter(({ name }) => name === "MaxListenersExceededWarning");
  assert.deepEqual(leaks, []);
});

test("always() rejects an invariant that returns a promise, even a rejected promise", async () => {
  const { message } = await failureOf(async (world) => {
    world.always((() => Promise.reject(new Error("nobody hears this"))) as () => void);
    await world.advance(100);
  });
  assert.match(message, /Pass a synchronous function/);
});

describe("the steps of a test", () => {
  /**
   * Ten payments by two cashiers, a crash and an idle clock; the race needs one payment of each.
   */
  async function busyDay(world: TestWorld): Promise<void> {
    const money = await world.spawn(account, undefined, { name: "money" });
    await world.step("a clock", () => world.spawn(clock, undefined, { name: "clock" }));
    const cashiers = [
      await world.spawn(cashier, money as never, { name: "ann" }),
      await world.spawn(cashier, money as never, { name: "bob" }),
    ];
    let left = 100;
    const paying: Promise<void>[] = [];
    for (let i = 0; i < 10; i++) {
      world.step(`payment ${i}`, () => {
        left--;
        paying.push(cashiers[i % 2]!.ask.pay(1));
      });
    }
    await Promise.all(paying);
    if (world.steps.includes("a clock")) world.step("a crash", () => world.world.crash("clock"));
    assert.equal(await money.ask.read(), left, "money is gone");
  }

  costly.test("are shrunk to a minimal failing set, which can be replayed", async () => {
    const { message, seed } = await failureOf(busyDay, { shrink: true });
    const [, steps] = /The failure needs 2 of 12 steps: (.*)/.exec(message) ?? [];
    assert.ok(steps !== undefined, message);
    const names = steps.split(", ");
    assert.deepEqual(names.map((name) => Number(name.at(-1)) % 2).sort(), [0, 1]);
    assert.ok(
      message.includes(`simulate({ seed: ${seed}, steps: ["${names.join('", "')}"] })`),
      message,
    );
    await using world = await simulate({ seed, steps: names });
    await assert.rejects(busyDay(world), /money is gone/);
    assert.deepEqual(world.steps, names);
  });
});

describe("the files of two actors", () => {
  const clerk = actor((ctx: ActorContext) => ({
    async put(path: string) {
      await ctx.disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
      const file = await ctx.disk.open(path, "create");
      await file.write(new Uint8Array([7]), 0);
      await file.close();
    },
    get: async (path: string) => [...await ctx.disk.readFile(path)],
  }));

  it("are shared only in sharedFolders, and the trace explains a miss elsewhere", async () => {
    const { story } = await failureOf(async (world) => {
      const ann = await world.spawn(clerk, undefined, { name: "ann" });
      const bob = await world.spawn(clerk, undefined, { name: "bob" });
      for (const path of ["/tmp/desk/note", "/office/note", "/home/note"]) await ann.ask.put(path);
      assert.deepEqual(await bob.ask.get("/tmp/desk/note").catch(() => {}), undefined);
      assert.deepEqual(await bob.ask.get("/office/note"), [7]);
      assert.deepEqual(world.world.disk("bob").read("/office/note"), new Uint8Array([7]));
      await bob.ask.get("/home/note");
    }, { sharedFolders: ["/office/"] });
    assert.match(
      story.join("\n"),
      /bob: disk read \/home\/note fails: ENOENT \(the file is on the disk of ann/,
    );
    await everySeed(1, async (world) => {
      const ann = await world.spawn(clerk, undefined, { name: "ann" });
      const bob = await world.spawn(clerk, undefined, { name: "bob" });
      await ann.ask.put("/tmp/desk/note");
      assert.deepEqual(await bob.ask.get("/tmp/desk/note"), [7]);
    });
  });
});

describe("closing a world", () => {
  it("shuts down gracefully if an actor has cleanup code, listens for its abort or is busy", async () => {
    const seen: string[] = [];
    const tidy = actor((ctx: ActorContext, how: string) => {
      if (how === "terminates") ctx.onTerminate(() => void seen.push(how));
      if (how === "listens") ctx.signal.addEventListener("abort", () => seen.push(how));
      return {
        wait: async () => {
          await ctx.sleep(1_000).catch(() => {});
          seen.push(how);
        },
      };
    });
    for (const how of ["terminates", "listens", "waits", "idle"]) {
      await everySeed(1, async (world) => {
        const ref = await world.spawn(tidy, how);
        if (how === "waits") ref.tell.wait();
        if (how === "waits") await world.advance(10);
      });
    }
    assert.deepEqual(seen, ["terminates", "listens", "waits"]);
  });

  it("first delivers the test's last tells", async () => {
    const told: string[] = [];
    const diary = actor(() => ({ note: (what: string) => void told.push(what) }));
    await everySeed(3, async (world) => {
      const ref = await world.spawn(diary);
      ref.tell.note(world.seed);
    });
    assert.deepEqual(told, ["1", "2", "3"]);
  });

  it("makes later calls reject instead of hang", async () => {
    let late: TestWorld | undefined;
    await everySeed(1, async (world) => {
      late = world;
      await world.spawn(account);
    });
    await assert.rejects(late!.spawn(account), { code: "system_closed" });
    await assert.rejects(late!.advance(1), { code: "system_closed" });
  });
});

describe("a search without failed assertions", () => {
  const crashing = async (world: TestWorld): Promise<void> => {
    await world.spawn(account, undefined, { name: "money" });
    if (world.seed === "2") world.world.crash("money");
    await world.advance(10);
  };

  it("reports its event counts, and fails if an event in sometimes never occurred", async () => {
    let happened: Happened | undefined;
    await everySeed(3, crashing, {
      sometimes: ["crashes", "node.down"],
      onDone: (all) => void (happened = all),
    });
    assert.deepEqual([happened?.crashes, happened?.messages], [1, 0]);
    await assert.rejects(everySeed(3, crashing, { sometimes: ["crashes", "lost"] }), {
      code: "never_happened",
      message: /never occurred: lost\. Events that did occur: .*crashes/,
    });
  });

  it("fails with failOnError if an actor exits with an error", async () => {
    const broken = actor((ctx: ActorContext) => {
      ctx.after(5, () => {
        throw new Error("out of order");
      });
      return {};
    });
    const test = async (world: TestWorld): Promise<void> => {
      await world.spawn(broken, undefined, { name: "lift" });
      await world.advance(100);
    };
    await everySeed(1, test);
    await everySeed(1, test, { failOnError: (name) => name !== "lift" });
    const { message } = await failureOf(test, { failOnError: true });
    assert.match(message, /lift exited with an error: out of order/);
    assert.ok(message.endsWith("with everySeed({ from: 1, to: 1 }, test, { failOnError })"));
  });

  it("does not shrink a failure into that of another assertion", async () => {
    const { cause, message } = await failureOf(async (world) => {
      const isOpen = world.step("open", () => true) ?? false;
      assert.equal(isOpen, true);
      await world.step("wait", () => world.advance(1));
      assert.equal(world.step("pay", () => 5) ?? 0, 0);
    }, { shrink: true });
    assert.equal((cause as assert.AssertionError).actual, 5);
    assert.match(message, /needs 2 of 3 steps: open, pay/);
  });
});
