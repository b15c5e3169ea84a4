// The behavior that every storage of `keyed()` must have.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setTimeout } from "node:timers/promises";
import { deserialize, serialize } from "node:v8";
import {
  child,
  createSystem,
  fromModule,
  keyed,
  moduleUrl,
  supervisor,
  type SupervisorProtocol,
} from "../../../src/actor.ts";
import type { KeyedStorage } from "../../../src/keys/router/storage.ts";
import { simulate } from "../../../src/testing.ts";
import { predict, READ_ALL, samplePrograms } from "./programs.ts";
import { record, type RecordProtocol } from "./record.ts";

export interface ContractOptions {
  /** Returns an empty storage. The result is disposed of after the system has shut down. */
  create(): Promise<{ storage: KeyedStorage } & Partial<AsyncDisposable>> | {
    storage: KeyedStorage;
  };
  readonly isSimulated?: boolean;
  readonly usesThreads?: boolean;
}

const YEAR_MS = 365 * 24 * 3_600_000;
const FAR_FUTURE = 8e15;
const EMPTY = { value: "initial", alarm: null };
const ODD_KEYS = [
  "",
  "a",
  "A",
  "a ",
  "a\0",
  "a\0b",
  "\ud800",
  "\ud801",
  "\ufffd",
  "\\ud800",
  "\ufeffa",
  "'; --",
  "😀",
  "1",
  "1.0",
  "é".repeat(512),
];

/** Starts the `keyed()` children `a` and `b` on one storage. */
export async function openRecords({ create, isSimulated, usesThreads }: ContractOptions) {
  const created: { storage: KeyedStorage } & Partial<AsyncDisposable> = await create();
  const start = usesThreads
    ? {
      start: fromModule<typeof record>(moduleUrl("./record.ts", import.meta.url), "record"),
      placement: { pool: "keys" },
    }
    : { start: record };
  const children = ["a", "b"].map((name) => keyed({ name, ...start, storage: created.storage }));
  const options = {
    root: supervisor({}, [child({ name: "app", id: "app", start: supervisor({}, children) })]),
    threads: { keys: { size: 2 } },
    onCrash: false,
  } as const;
  const world = isSimulated ? await simulate({ ...options, seed: 1 }) : undefined;
  const system = world?.system ?? await createSystem(options);
  const alarms: { key: string; value: unknown; late: number }[] = [];
  const failures: Record<string, unknown>[] = [];
  system.on("record.alarm", ({ data }) => alarms.push(data as never));
  system.on("alarm.failed", ({ data }) => failures.push(data));
  const sleep = (ms: number) => world?.advance(ms) ?? setTimeout(ms);
  const ref = (key: string, name = "a") =>
    system.registry.via<RecordProtocol>(`${name}/${key}`).with({ timeout: 60_000 });
  const key = (key: string, name?: string) => ref(key, name).ask;
  const until = async (holds: () => unknown) => {
    for (let waited = 0; !await holds(); waited += 20) {
      assert.ok(waited < 60_000, `Timed out: ${holds}`);
      await sleep(20);
    }
  };
  return {
    system,
    alarms,
    failures,
    key,
    ref,
    until,
    untilCleared: (name: string) => until(async () => (await key(name).read()).alarm === null),
    /** Stops the child `a` with all its keys, and starts it again after `ms`. */
    async restart(ms = 0) {
      const root = system.registry.via<SupervisorProtocol>("app").with({ timeout: 60_000 }).ask;
      await root.terminateChild("a");
      await sleep(ms);
      await root.restartChild("a");
    },
    async [Symbol.asyncDispose]() {
      await (world ?? system)[Symbol.asyncDispose]();
      await created[Symbol.asyncDispose]?.();
    },
  };
}

export function describeStorageContract(title: string, options: ContractOptions): void {
  const check = (
    name: string,
    test: (records: Awaited<ReturnType<typeof openRecords>>) => Promise<void>,
  ) =>
    it(name, async () => {
      await using records = await openRecords(options);
      await test(records);
      assert.deepEqual(records.alarms.filter(({ late }) => late < 0), [], "early alarms");
    });

  describe(title, () => {
    check("runs random transactions like a plain Map", async ({ key, restart }) => {
      const run = (at: number, program: unknown) =>
        key(`${at}`).run(serialize(program)).then(deserialize, ({ code }) => code);
      const runs = await Promise.all([1, 2, 3].map((seed) => samplePrograms(seed, 120)));
      const actual = await Promise.all(
        runs.map((programs, at) =>
          Promise.all(
            programs.map((program) => run(at, program)),
          )
        ),
      );
      await restart();
      for (const [at, programs] of runs.entries()) {
        const last = await run(at, READ_ALL);
        assert.deepEqual([...actual[at], last], predict([...programs, READ_ALL]));
      }
    });

    check("sends the messages of successful transactions", async ({ key, ref, until, restart }) => {
      await ref("k").send.add(50);
      await until(async () => await key("k").add(0) === 50);
      await assert.rejects(key("k").transfer("b/k", 51), /too low/);
      await assert.rejects(key("k").transfer("nobody/k", 1), { code: "invalid_transaction" });
      await Promise.all([key("k").transfer("b/k", 10), key("k").transfer("b/k", 5, 100)]);
      await restart();
      await until(async () => await key("k", "b").add(0) >= 15);
      assert.deepEqual([await key("k").add(0), await key("k", "b").add(0)], [35, 15]);
    });

    check(
      "saves nothing after an ask that follows a change, or a repair of itself",
      async ({ key }) => {
        await key("k").add(50);
        await assert.rejects(key("k").transferByAsk("b/k", 10), { code: "invalid_transaction" });
        await assert.rejects(key("k").setOwnKey(), { code: "invalid_transaction" });
        assert.deepEqual([await key("k").add(0), await key("k", "b").add(0)], [50, 0]);
      },
    );

    check("repeats the outcome of an idempotent call", async ({ key, ref, until, restart }) => {
      const once = (idempotencyKey: string) => ref("k").with({ idempotencyKey });
      await assert.rejects(once("debit").ask.add(-1), /too low/);
      assert.deepEqual(await Promise.all([1, 2, 3].map(() => once("\0").ask.add(5))), [5, 5, 5]);
      await key("k").add(2);
      await restart();
      assert.equal(await once("\0").ask.add(5), 5);
      await assert.rejects(once("debit").ask.add(-1), { code: "refused", message: "too low" });
      await assert.rejects(once("\0").ask.add(6), /other arguments/);
      await Promise.all([
        once("sent").send.add(10),
        once("sent").send.add(10),
        ref("k").send.add(100),
      ]);
      await until(async () => await key("k").add(0) > 100);
      assert.equal(await key("k").add(0), 117);
    });

    check("streams a snapshot and then every saved update", async ({ key }) => {
      const { add, watch } = key("k");
      const early = [add(1), add(1)];
      const opened = watch();
      const refused = assert.rejects(add(-9), /too low/);
      await Promise.all([...early, refused, ...Array.from({ length: 200 }, () => add(1))]);
      const seen = [];
      for await (const value of await opened) if (seen.push(value) === 201) break;
      assert.deepEqual(seen, Array.from({ length: 201 }, (_, at) => at + 2));
    });

    check("saves the cleanup of a stream that ends or stops", async ({ key, until, restart }) => {
      for await (const _ of await key("k").visit()) break;
      await until(async () => (await key("k").read()).value === 101);
      const stream = await key("k").visit();
      assert.equal((await stream.next()).value, 102);
      const ended = assert.rejects(stream.next());
      await restart();
      await ended;
      assert.equal((await key("k").read()).value, 202);
    });

    check(
      "keeps values across a crash and a restart, separately for each name",
      async ({ key, restart }) => {
        const value = { z: ["\0\ud800😀", 1e21, null], a: false };
        await Promise.all([key("k").set(value), key("k", "b").set("other"), key("null").set(null)]);
        await key("ordered").setAll([1, 2, 3]);
        await key("exit").setAtExit("last");
        await assert.rejects(key("k").crash(), /bug/);
        assert.deepEqual(await key("k").read(), { value, alarm: null });
        await restart();
        const rows = await Promise.all(
          ["k", "null", "ordered", "exit", "new"].map((each) => key(each).read()),
        );
        assert.deepEqual(rows.map(({ value }) => value), [value, null, 3, "last", "initial"]);
        assert.equal((await key("k", "b").read()).value, "other");
      },
    );

    check("keeps, clears and deletes the alarm with the value", async ({ key, restart }) => {
      const keys = ["kept", "cleared", "deleted"];
      for (const each of keys) await key(each).set(1, { alarm: FAR_FUTURE });
      await key("kept").set(2);
      await key("cleared").set(2, { alarm: null });
      await key("deleted").delete();
      await key("missing").delete();
      const expected = [{ value: 2, alarm: FAR_FUTURE }, { value: 2, alarm: null }, EMPTY];
      assert.deepEqual(await Promise.all(keys.map((each) => key(each).read())), expected);
      await restart();
      assert.deepEqual(await Promise.all(keys.map((each) => key(each).read())), expected);
    });

    check("stores 4 MiB, and rejects a larger or invalid write", async ({ key, restart }) => {
      const largest = "é".repeat(2 * 2 ** 20 - 1);
      await key("k").set(largest);
      assert.match(`${await key("k").trySet(`${largest}x`)}`, /larger than 4 MiB/);
      assert.match(`${await key("k").trySet(new Map())}`, /cannot be stored as JSON/);
      for (const alarm of [NaN, -1, Infinity, "1", new Date(0)]) {
        assert.match(`${await key("k").trySet(1, { alarm })}`, /alarm is/);
      }
      assert.match(`${await key("k").trySet(1, { alarms: 1 })}`, /InvalidOptionError/);
      await restart();
      assert.ok((await key("k").read()).value === largest);
    });

    check(
      "runs the alarms of any keys after an outage, without a call",
      async ({ key, restart, alarms, until }) => {
        await key("later").schedule("later", YEAR_MS);
        await key(ODD_KEYS[0]!).schedule(ODD_KEYS[0], YEAR_MS);
        const alarm = (await key(ODD_KEYS[0]!).read()).alarm! - YEAR_MS + 300;
        await Promise.all(ODD_KEYS.map((each) => key(each).set(each, { alarm })));
        await restart(300);
        await until(() => ODD_KEYS.every((each) => alarms.some(({ key }) => key === each)));
        assert.deepEqual(alarms.filter(({ key, value }) => key !== value || key === "later"), []);
      },
    );

    check(
      "runs an alarm again that its handler has set to the same time",
      async ({ key, alarms, until, untilCleared }) => {
        await key("k").schedule("repeat", 20);
        await untilCleared("k");
        await until(() => alarms.length >= 2);
        assert.deepEqual(alarms.map(({ value }) => value), ["repeat", "repeated"]);
      },
    );

    check(
      "skips an alarm that was cancelled or moved while it waited",
      async ({ key, alarms, until }) => {
        await Promise.all([key("cancelled").reschedule(null), key("moved").reschedule(200)]);
        await until(() => alarms.some(({ key }) => key === "moved"));
        assert.deepEqual(alarms.map(({ key }) => key), ["moved"]);
      },
    );

    check(
      "reports and retries a failed alarm",
      async ({ key, alarms, failures, until, untilCleared }) => {
        await key("k").schedule("fail once", 0);
        await until(() => alarms.length >= 2);
        await untilCleared("k");
        assert.deepEqual(alarms.map(({ value }) => value), ["fail once", "failed"]);
        assert.deepEqual(failures.map(({ key, error }) => `${key} ${error}`), [
          "k Error: the handler failed",
        ]);
      },
    );
  });
}
