// The platform's time and chance, as actors of a test's world meet them.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import nodeCrypto from "node:crypto";
import { readFile } from "node:fs/promises";
import fs from "node:fs";
import process from "node:process";
import { test } from "node:test";
import timers from "node:timers";
import promised from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { inspect, promisify } from "node:util";
import zlib from "node:zlib";
import { actor, createSystem, fromModule, moduleUrl } from "../../../src/actor.ts";
import { RUNTIME } from "../../../src/actors/runtime/mod.ts";
import type { SeedFailedError, SimulationOptions, TestWorld } from "../../../src/testing.ts";
import { constant, everySeed, simulate } from "../../../src/testing.ts";
import { collectGarbage } from "../../support/garbage.ts";
import type * as Client from "./services/client.ts";

const CLIENT = moduleUrl("./services/client.ts", import.meta.url);
const BEGINNING = Date.UTC(2024, 0, 1);
const REAL_YEAR = new Date().getUTCFullYear();

/** What `work` gives as a method of an actor. */
async function inActor<T>(
  world: TestWorld,
  work: () => T,
): Promise<Awaited<T>> {
  const ref = await world.spawn(actor(() => ({ work })));
  return await ref.with({ timeout: Infinity }).ask.work() as Awaited<T>;
}

async function inWorld<T>(seed: number, work: () => T): Promise<Awaited<T>> {
  await using world = await simulate({ seed });
  return await inActor(world, work);
}

const failureOf = (run: (world: TestWorld) => Promise<void>, options?: SimulationOptions) =>
  everySeed(20, run, options).then(
    () => assert.fail("it passes"),
    (error: SeedFailedError) => error,
  );

const WAITS: Record<string, () => Promise<unknown>> = {
  setTimeout: () => new Promise((resolve) => setTimeout(resolve, 60_000)),
  "node:timers": () => new Promise((resolve) => timers.setTimeout(resolve, 60_000)),
  "node:timers/promises": () => promised.setTimeout(60_000),
  "scheduler.wait": () => promised.scheduler.wait(60_000),
  promisify: () => promisify(setTimeout)(60_000),
  "AbortSignal.timeout": () =>
    new Promise((resolve) => AbortSignal.timeout(60_000).addEventListener("abort", resolve)),
  setInterval: () =>
    new Promise((resolve) => {
      let left = 3;
      const timer = Number(
        setInterval(() => --left === 0 && resolve(clearInterval(timer)), 20_000),
      );
    }),
  refresh: () =>
    new Promise((resolve) => {
      const timer = timers.setTimeout(resolve, 40_000);
      setTimeout(() => timer.refresh(), 20_000);
    }),
};

for (const [name, wait] of Object.entries(WAITS)) {
  test(`waiting one minute with ${name} advances every clock by one virtual minute`, async () => {
    const clocks = () => [
      Date.now(),
      new Date().getTime(),
      Date.parse(Date()),
      performance.now(),
      Number(process.hrtime.bigint()) / 1e6,
      process.hrtime()[0] * 1_000,
      process.uptime() * 1_000,
    ];
    const took = await inWorld(1, async () => {
      const before = clocks();
      await wait();
      return clocks().map((now, i) => Math.round(now - before[i]!));
    });
    assert.deepEqual(took, Array(7).fill(60_000));
  });
}

test("a timer that was converted to a number does not keep its closed world in memory", async () => {
  let timer!: WeakRef<object>;
  await inWorld(1, () => Number((timer = new WeakRef(setInterval(() => {}, 100))).deref()));
  await inWorld(2, () => {});
  await promised.setImmediate();
  collectGarbage();
  assert.ok(timer.deref() === undefined);
});

test("nextTick() and setImmediate() take almost no virtual time", async () => {
  const took = await inWorld(1, async () => {
    const before = performance.now();
    for (let i = 0; i < 20; i++) await new Promise((resolve) => process.nextTick(resolve));
    const ticks = performance.now() - before;
    for (let i = 0; i < 100; i++) await new Promise((resolve) => setImmediate(resolve));
    return [ticks, Math.round(performance.now() - before)];
  });
  assert.deepEqual(took, [0, 1]);
});

const draws = () => [
  Math.random(),
  crypto.randomUUID(),
  crypto.getRandomValues(new Uint32Array(2)).join(),
  nodeCrypto.randomUUID(),
  nodeCrypto.randomBytes(5).toString("hex"),
  nodeCrypto.randomInt(10, 1e6),
  nodeCrypto.randomFillSync(new Uint8Array(6), 2, 3).join(),
];
const PINNED = "fd6fe93b7c38";

test("random functions follow the seed, with the same values on every runtime", async () => {
  const [one, other] = [await inWorld(1, draws), await inWorld(2, draws)];
  assert.equal(createHash("sha256").update(one.join()).digest("hex").slice(0, 12), PINNED);
  assert.ok(one.every((draw, i) => draw !== other[i]));
  assert.match(String(one[1]), /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  assert.match(String(one[6]), /^0,0,\d+,\d+,\d+,0$/);
});

test("randomUUIDv7() follows the seed and the virtual time", {
  skip: !("randomUUIDv7" in nodeCrypto) && "the runtime lacks it",
}, async () => {
  const draw = (seed: number) => inWorld(seed, () => [nodeCrypto.randomUUIDv7(), `${Date.now()}`]);
  const [id, now] = await draw(1);
  assert.match(id!, /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  assert.equal(parseInt(id!.replace("-", ""), 16), Number(now));
  assert.equal((await draw(1))[0], id);
  assert.notEqual((await draw(2))[0]!.slice(-12), id!.slice(-12));
});

test("Date keeps its class behavior inside and outside a world", async () => {
  class Stamp extends Date {}
  const look = () => [
    new Stamp() instanceof Stamp,
    new Date().constructor === Date,
    structuredClone(new Date()) instanceof Date,
    new Date(5).getTime(),
    Date.UTC(1970, 0, 2),
    new Stamp().getUTCFullYear(),
  ];
  assert.deepEqual(await inWorld(1, look), [true, true, true, 5, 86_400_000, 2024]);
  assert.deepEqual(look(), [true, true, true, 5, 86_400_000, REAL_YEAR]);
});

test("Intl.DateTimeFormat without a date formats the virtual time only in an actor", async () => {
  const formatter = new Intl.DateTimeFormat("en", { year: "numeric", timeZone: "UTC" });
  const { format } = formatter;
  const years = () => [format(), formatter.formatToParts()[0]!.value, format(0)].map(Number);
  assert.deepEqual(await inWorld(1, years), [2024, 2024, 1970]);
  assert.deepEqual(years(), [REAL_YEAR, REAL_YEAR, 1970]);
});

test("Temporal.Now reads the virtual time only in an actor", async () => {
  const { Now } = Temporal;
  const read = () =>
    [
      Now.instant(),
      Now.zonedDateTimeISO().toInstant(),
      Now.plainDateTimeISO("UTC"),
      Now.plainDateISO("America/Lima"),
      Now.plainTimeISO("Asia/Tokyo"),
    ].map((time) => String(time).replace(/\.\d+|Z/g, ""));
  const midnight = "2024-01-01T00:00:00";
  assert.deepEqual(await inWorld(1, read), [...Array(3).fill(midnight), "2023-12-31", "09:00:00"]);
  assert.equal(Now.plainDateISO("UTC").year, REAL_YEAR);
});

test("the origin, marks and measures of performance follow the virtual time", async () => {
  const { timeOrigin } = performance;
  const readings = await inWorld(1, async () => {
    const before = performance.now();
    const { startTime } = performance.mark("start");
    await promised.setTimeout(60_000);
    return [
      performance.timeOrigin,
      startTime - before,
      performance.measure("until now", "start").duration,
      performance.measure("with options", { start: "start" }).duration,
      performance.measure("with an end", { start: 5, end: 12 }).duration,
    ].map(Math.round);
  });
  assert.deepEqual(readings, [BEGINNING, 0, 60_000, 60_000, 7]);
  assert.equal(performance.timeOrigin, timeOrigin);
});

test("the test and its listeners keep real time, and each world has its own clock", async () => {
  await using one = await simulate({ seed: 1 });
  await using other = await simulate({ seed: 2 });
  await other.advance(1e6);
  let resume = () => {};
  const resumed = new Promise<void>((resolve) => resume = resolve).then(() => new Date());
  const years = new Set<number>();
  one.always(() => void years.add(new Date().getUTCFullYear()));
  one.system.on("actor.started", () => years.add(new Date().getUTCFullYear()));
  const [early, late] = await Promise.all([one, other].map((world) =>
    inActor(world, async () => {
      resume();
      await promised.setTimeout(10);
      return Date.now() - BEGINNING;
    })
  ));
  assert.ok(early! < 1_000 && late! > 1e6, `${early}, ${late}`);
  assert.deepEqual([...years, (await resumed).getUTCFullYear()], [REAL_YEAR, REAL_YEAR]);
});

test("an actor in its caller's thread gets the caller's async context and the world's clock", async () => {
  const tenant = new AsyncLocalStorage<string>();
  await using world = await simulate({ seed: 1 });
  const definition = actor(() => {
    const born = new Date().getUTCFullYear();
    return {
      async look() {
        await promised.setTimeout(10);
        return [tenant.getStore(), born, new Date().getUTCFullYear()];
      },
    };
  });
  const near = await tenant.run("nobody", () => world.system.spawn(definition, undefined));
  const far = await tenant.run("nobody", () => world.spawn(definition));
  const seen = await Promise.all([
    tenant.run("Ada", () => near.ask.look()),
    tenant.run("Bob", () => near.ask.look()),
    tenant.run("Cy", () => far.ask.look()),
  ]);
  assert.deepEqual(seen, [["Ada", 2024, 2024], ["Bob", 2024, 2024], [undefined, 2024, 2024]]);
});

test("a thread's clock fault slows its platform timers, and its crash cancels them", async () => {
  await using world = await simulate({ seed: 1 });
  let ticks = 0;
  const ticking = actor(() => (setInterval(() => ticks++, 100), {}));
  const ref = await world.spawn(ticking);
  world.world.clock(ref, { rate: 0.5 });
  await world.advance(1_050);
  world.world.crash(ref);
  await world.advance(1_000);
  assert.equal(ticks, 5);
});

test("an unref'd timer does not hide a deadlock", async () => {
  await using world = await simulate({ seed: 1 });
  const stuck = inActor(world, () => {
    timers.setInterval(() => {}, 10).unref();
    return new Promise(() => {});
  });
  await assert.rejects(stuck, { code: "stalled" });
  await world.world.settle();
});

test("a test's mocks do not affect its actors", async () => {
  const { now } = Date;
  const real = globalThis.setTimeout;
  Object.assign(globalThis, { setTimeout: () => assert.fail("mocked") });
  Date.now = () => 7;
  try {
    const seen = await inWorld(1, async () => {
      await new Promise((resolve) => setTimeout(resolve, 5_000));
      return Math.floor((Date.now() - BEGINNING) / 1_000);
    });
    assert.deepEqual([seen, Date.now()], [5, 7]);
  } finally {
    [Date.now, globalThis.setTimeout] = [now, real];
  }
});

test("real work takes a virtual time that the seed determines", async () => {
  const worker = actor((ctx) => ({
    async work() {
      const [before, order] = [ctx.clock.now(), [] as string[]];
      const slow = ctx.real(() => promised.setTimeout(20, new Date().getUTCFullYear()));
      await Promise.all([
        slow.then((year) => order.push(`slow ${year}`)),
        ctx.real(() => Promise.reject(new Error("quick"))).catch(({ message }) =>
          order.push(message)
        ),
      ]);
      await crypto.subtle.digest("SHA-256", new Uint8Array(1e5));
      await fs.promises.readFile(CLIENT);
      return { order, took: ctx.clock.now() - before };
    },
  }));
  const run = async (options: SimulationOptions) => {
    await using world = await simulate(options);
    return await (await world.spawn(worker)).ask.work();
  };
  const fixed = await run({ seed: 1, realLatency: constant(2) });
  assert.deepEqual([fixed.order, Math.round(fixed.took)], [[`slow ${REAL_YEAR}`, "quick"], 6]);
  const drawn = await run({ seed: 1 });
  assert.ok(drawn.took > 0 && drawn.took <= 15, `${drawn.took} ms`);
  assert.deepEqual(await run({ seed: 1 }), drawn);
  assert.notEqual((await run({ seed: 2 })).took, drawn.took);
  await using system = await createSystem();
  const { order } = await (await system.spawn(worker, undefined)).ask.work();
  assert.deepEqual(order, ["quick", `slow ${REAL_YEAR}`]);
});

test("virtual time waits for argon2(), sign() and verify()", async () => {
  const { privateKey, publicKey } = nodeCrypto.generateKeyPairSync("ed25519");
  const message = new Uint8Array(16);
  const cost = { parallelism: 1, tagLength: 4, memory: 1_024, passes: 1 };
  await using world = await simulate({ seed: 1, realLatency: constant(2) });
  const hasArgon2 = "argon2" in nodeCrypto;
  const took = await inActor(world, async () => {
    const before = performance.now();
    const signature = await promisify(nodeCrypto.sign)(null, message, privateKey);
    assert.ok(await promisify(nodeCrypto.verify)(null, message, publicKey, signature));
    if (hasArgon2) {
      await promisify(nodeCrypto.argon2)("argon2id", { message, nonce: message, ...cost });
    }
    return Math.round(performance.now() - before);
  });
  assert.equal(took, hasArgon2 ? 6 : 4);
});

test("scrypt() with an invalid argument throws instead of calling back", async () => {
  const hash = () => nodeCrypto.scrypt("password", "salt", -1, () => {});
  await inWorld(1, () => assert.throws(hash, { code: "ERR_OUT_OF_RANGE" }));
});

test("an unsimulated API call is reported with its source line, even in a fresh module", async () => {
  const { message } = await failureOf(async (world) => {
    const ref = await world.spawn((await world.load<typeof Client>(CLIENT)).default);
    ref.tell.reach();
    await inActor(world, () => fs.existsSync("nothing"));
    await inActor(world, () => void zlib.createGzip());
    throw new Error("of the test");
  });
  const lines = (await readFile(CLIENT, "utf8")).split("\n");
  const line = lines.findIndex((text) => text.includes("fetch(")) + 1;
  assert.match(
    message,
    new RegExp(`\nAn actor uses fetch at .+client\\.[jt]s:${line}, .* ctx\\.real`),
  );
  // Deno's cannot be replaced.
  if (RUNTIME === "node") {
    assert.match(message, /\nAn actor uses zlib \(ZLIB\) at .+virtual\.int\.test\.[jt]s:\d+, /);
  }
  assert.match(message, /\nAn actor uses fs\.existsSync at .+virtual\.int\.test\.[jt]s:\d+, /);
});

test("each world and each of its threads evaluates its own copy of a fresh module", async () => {
  const made: number[] = [];
  await everySeed(2, async (world) => {
    const { default: client, loadedAt, place } = await world.load<typeof Client>(CLIENT);
    assert.deepEqual(
      [new Date(loadedAt).getUTCFullYear(), place],
      [2024, [
        CLIENT.href,
        new URL("./a.js", CLIENT).href,
        "import.meta",
      ]],
    );
    made.push(await (await world.spawn(client)).ask.made());
    made.push(await (await world.spawn(fromModule<typeof client>(CLIENT))).ask.made());
  }, { freshModules: true });
  assert.deepEqual(made, [1, 1, 1, 1]);
  const { cause } = await failureOf(async (world) => {
    await (await world.spawn((await world.load<typeof Client>(CLIENT)).default)).ask.fail();
  });
  assert.match((cause as Error).stack!, /client\.[jt]s:\d+/);
  await using world = await simulate({ seed: 1 });
  await assert.rejects(world.load("./client.ts"), { code: "invalid_option" });
});

for (
  const [how, stray] of Object.entries<() => void>({
    "a promise that nobody awaits": (): void => void Promise.reject(new Error("no stamps")),
    "a timer": (): void => void setTimeout(() => assert.fail("no stamps"), 5),
  })
) {
  test(`an uncaught error from ${how} fails the world at once, with the seed and event trace`, async () => {
    const worlds: number[] = [];
    const { seed, message, cause } = await failureOf(async (world) => {
      const mailer = actor(() => ({ send: () => world.seed === "3" ? stray() : undefined }));
      await (await world.spawn(mailer, undefined, { name: "mailer" })).ask.send();
      await world.advance(1_000);
      worlds.push(Number(world.seed));
    });
    assert.deepEqual([seed, worlds, (cause as { code?: string }).code], [3, [1, 2], "stray_error"]);
    assert.match(
      message,
      /Unhandled error in mailer at \S+ ms: no stamps\n(.*\n)+.*test asks mailer: send/,
    );
  });
}

test("dates still print normally and mocks keep their call counts after a world has run", async (t) => {
  const random = t.mock.method(Math, "random", () => 0.5);
  assert.notEqual(await inWorld(1, () => Math.random()), 0.5);
  assert.equal(Math.random(), 0.5);
  assert.equal((Math.random as typeof random).mock.callCount(), 1);
  assert.equal(inspect(new Date(0)), "1970-01-01T00:00:00.000Z");
});

test("refresh() does not restart a cleared timer", async () => {
  const fired = await inWorld(1, async () => {
    let fired = false;
    const timer = timers.setTimeout(() => fired = true, 5);
    clearTimeout(timer);
    timer.refresh();
    await promised.setTimeout(10);
    return fired;
  });
  assert.equal(fired, false);
});

test("a test may await an ask after it has rejected, but a forgotten ask fails the process", () => {
  const program = fileURLToPath(moduleUrl("./services/late_awaits.ts", import.meta.url));
  const args = [...RUNTIME === "deno" ? ["run", "-A"] : [], program];
  const run = (...more: string[]) =>
    spawnSync(process.execPath, [...args, ...more], { encoding: "utf8" });
  const [late, never] = [run(), run("forget")];
  assert.deepEqual([late.status, late.stderr], [0, ""]);
  assert.equal(never.status, 1);
  assert.match(never.stderr, /no stamps/);
});
