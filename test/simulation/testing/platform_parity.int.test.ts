// Compares the platform inside a simulated actor with the real platform.
import assert from "node:assert/strict";
import childProcess from "node:child_process";
import nodeCrypto from "node:crypto";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import timers from "node:timers/promises";
import { promisify } from "node:util";
import { actor, fromModule, moduleUrl } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { captureWarnings, inActor } from "./in_actor.ts";
import type stateful from "./services/stateful.ts";

const invalid = (value: unknown): never => value as never;
const noop = (): void => {};

const CALLS: readonly (() => unknown)[] = [
  () => AbortSignal.timeout(5),
  () => AbortSignal.timeout(1.5),
  () => AbortSignal.timeout(-1),
  () => AbortSignal.timeout(NaN),
  () => AbortSignal.timeout(invalid("5")),
  () => AbortSignal.timeout(invalid(undefined)),
  () => clearTimeout(setTimeout(noop, invalid("5"))),
  () => clearTimeout(setTimeout(noop, invalid(5n))),
  () => clearInterval(setInterval(noop, invalid(Symbol()))),
  () => timers.setTimeout(1, "value", { ref: true }),
  () => timers.setTimeout(invalid("1")),
  () => timers.setTimeout(1, 0, invalid(null)),
  () => timers.setTimeout(1, 0, { signal: invalid({}) }),
  () => timers.setTimeout(1, 0, { ref: invalid("no") }),
  () => timers.setTimeout(1, 0, { signal: AbortSignal.abort() }),
  () => timers.setImmediate(0, { signal: invalid(1) }),
  () => timers.setInterval(1, 0, { signal: invalid(1) })[Symbol.asyncIterator]().next(),
  () => timers.setInterval(1, 0, { signal: AbortSignal.abort() })[Symbol.asyncIterator]().next(),
  () => timers.scheduler.wait(1, { signal: invalid(1) }),
  () => process.hrtime(invalid([1])),
  () => crypto.getRandomValues(new Uint8Array(65_536)),
  () => crypto.getRandomValues(new Uint8Array(65_537)),
  () => crypto.getRandomValues(invalid(new Float64Array(1))),
  () => nodeCrypto.randomBytes(0),
  () => nodeCrypto.randomBytes(-1),
  () => nodeCrypto.randomBytes(invalid("1")),
  () => nodeCrypto.randomFill(new Uint8Array(1), invalid(undefined)),
  () => nodeCrypto.randomFillSync(new Uint8Array(4), 2, 3),
  () => nodeCrypto.randomInt(2 ** 48 - 1),
  () => nodeCrypto.randomInt(Number.MAX_SAFE_INTEGER),
  () => nodeCrypto.randomInt(3, 3),
  () => nodeCrypto.randomInt(1.5),
];

async function outcomes(): Promise<string[]> {
  const results: string[] = [];
  for (const call of CALLS) {
    try {
      await call();
      results.push(`${call} returns`);
    } catch (error) {
      const { name, code } = error as Error & { readonly code?: unknown };
      results.push(`${call} throws ${name} ${code}`);
    }
  }
  return results;
}

test("timers and random functions accept and reject the same arguments as the real ones", async () => {
  assert.deepEqual(await inActor(outcomes), await outcomes());
});

test("setInterval() of node:timers/promises keeps its rate while the loop body waits", async () => {
  const ticks = await inActor(async () => {
    const [start, ticks] = [performance.now(), [] as number[]];
    for await (const _ of timers.setInterval(100)) {
      if (ticks.push(Math.round(performance.now() - start)) === 4) break;
      await timers.setTimeout(ticks.length === 2 ? 150 : 60);
    }
    return ticks;
  });
  assert.deepEqual(ticks, [100, 200, 350, 410]);
});

test("promisified, streaming and key-generating calls are reported as not simulated", async (t) => {
  const warnings = captureWarnings(t);
  const pending: Promise<unknown>[] = [];
  await inActor(() => {
    pending.push(promisify(childProcess.execFile)(process.execPath, ["--version"]));
    pending.push(crypto.subtle.generateKey({ name: "AES-GCM", length: 128 }, true, ["encrypt"]));
    nodeCrypto.generateKeyPairSync("ed25519");
    assert.ok(new CompressionStream("gzip") instanceof CompressionStream);
  });
  await Promise.all(pending);
  for (const api of ["execFile", "subtle.generateKey", "generateKeyPairSync", "compression.*"]) {
    assert.match(warnings(), new RegExp(`${api} at `, "i"));
  }
});

test("a crash or disk fault warns that an actor's real files were not tested", async (t) => {
  const warnings = captureWarnings(t);
  await using dir = await tempDir();
  const path = join(dir.path, "log");
  const store = actor((ctx) => ({
    append: () => fs.promises.appendFile(path, "x"),
    wrapped: () => ctx.real(() => fs.writeFileSync(path, "x")),
    read: () => fs.promises.readFile(path, "utf8"),
  }));
  await using world = await simulate({ seed: 1 });
  const spawn = (name: string) => world.spawn(store, undefined, { name });
  await (await spawn("crashed")).ask.append();
  await (await spawn("healthy")).ask.append();
  await (await spawn("reader")).ask.read();
  world.world.disk("full").change({ full: true });
  assert.equal(warnings(), "");
  await (await spawn("full")).ask.wrapped();
  for (const name of ["crashed", "reader"]) world.world.crash(name);
  assert.deepEqual(warnings().match(/^\w+ writes real files with \S+/gm), [
    "full writes real files with fs.writeFileSync.",
    "crashed writes real files with fs.promises.appendFile.",
  ]);
});

test("fresh modules keep their state and error classes for the life of one thread", async () => {
  await using world = await simulate({ seed: 1, freshModules: true });
  const definition = fromModule<typeof stateful>(
    moduleUrl("./services/stateful.ts", import.meta.url),
  );
  const first = await world.spawn(definition, undefined, { name: "first" });
  const second = await world.spawn(definition);
  assert.deepEqual(
    [await first.ask.add(), await first.ask.add(), await second.ask.add()],
    [1, 2, 1],
  );
  assert.equal(await first.ask.recognizesErrorOf(second), true);
  assert.equal(await second.ask.recognizesErrorOf(first), true);
  world.world.crash("first");
  await world.advance(100);
  assert.equal(await (await world.spawn(definition, undefined, { name: "first" })).ask.add(), 1);
});
