import process from "node:process";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { StorageKind } from "../support/fresh_storage.ts";
import { runSelectedParts } from "../harness/parts.ts";
import { compare, runRounds, timed } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import {
  accountOf,
  type Backlog,
  KEYS,
  measureWhenIdle,
  Service,
} from "./sent_messages/service.ts";
import { measureCommitLatency } from "./sql_transactions/latency.ts";

const ROUNDS = 3;
const LOAD_MS = 1_000;
const YEAR_MS = 365 * 24 * 3_600_000;

const countMessages = (): number => Number(process.env["BENCH_MESSAGES"] ?? 1_000_000);

/** `--messages` sets the size of the backlogs, and `--minutes` the duration of the sustained load. */
export const sentMessages: Section = {
  name: "sent-messages",
  title: "messages between durable keys",
  async run(report) {
    const onBoth = (measure: (kind: StorageKind) => Promise<Row[]>) => async () => [
      ...await measure("SQLite"),
      ...await measure("PostgreSQL"),
    ];
    const rows = await runSelectedParts(report, {
      latency: compareLatency,
      "sql-latency": measureCommitLatency,
      backlog: onBoth(drainBacklog),
      delayed: onBoth((kind) =>
        compareBeside(kind, "delayed", { method: "credit", keys: KEYS, delay: YEAR_MS })
      ),
      failing: onBoth((kind) => compareBeside(kind, "blocked", { method: "fail", keys: 1 })),
      sustained: () => sustainLoad(report),
    });
    const size = countMessages().toLocaleString("en-US");
    return {
      rows,
      notes: [
        `Each backlog has ${size} messages. For the latency, three replicas share one process.`,
      ],
    };
  },
};

/** Measures from the call of the sender until the start of the receiver's method. */
async function compareLatency(): Promise<Row[]> {
  await using service = await Service.create("PostgreSQL");
  const first = await service.startReplicas();
  const overKeys = (measure: (key: number) => Promise<number>) => () => measureWhenIdle(measure);
  const results = await runRounds(ROUNDS, {
    ask: overKeys((key) => timed(() => accountOf(first, key).debit())),
    send: overKeys(async (key) => {
      const [began, before] = [performance.now(), service.credits];
      await accountOf(first, key).transfer(key + 1);
      await service.waitForCredits(before + 1);
      return service.creditedAt - began;
    }),
  });
  const name = "start of a message, 3 idle replicas";
  return [{ name, unit: "ms", aim: "<= 3", ...compare(results, "send", "ask", "writing ask") }];
}

async function drainBacklog(kind: StorageKind): Promise<Row[]> {
  setFlagsFromString("--expose-gc");
  const collectGarbage: () => void = runInNewContext("gc");
  const count = countMessages();
  await using service = await Service.create(kind);
  await service.fill({ method: "credit", keys: KEYS }, count);
  const began = performance.now();
  await using _system = await service.start();
  const heaps: number[] = [];
  for (let tenth = 1; tenth <= 10; tenth++) {
    await service.waitForCredits(count * tenth / 10);
    collectGarbage();
    heaps.push(process.memoryUsage().heapUsed);
  }
  const peaks = { early: [Math.max(...heaps.slice(0, 5))], late: [Math.max(...heaps.slice(5))] };
  return [
    {
      name: `${kind}: backlog drains`,
      unit: "/s",
      value: 1_000 * count / (service.creditedAt - began),
    },
    {
      name: `${kind}: heap in its second half`,
      unit: "B",
      ...compare(peaks, "late", "early", "first half"),
    },
  ];
}

async function compareBeside(kind: StorageKind, label: string, backlog: Backlog): Promise<Row[]> {
  await using empty = await Service.create(kind);
  await using full = await Service.create(kind);
  await full.fill(backlog, countMessages());
  const compareWith = async (rounds: number, measure: (service: Service) => Promise<number>) => {
    const results = await runRounds(rounds, {
      empty: () => measure(empty),
      full: () => measure(full),
    });
    return compare(results, "full", "empty", "empty");
  };
  const start = await compareWith(3 * ROUNDS, async (service) => {
    const [began, before] = [performance.now(), service.credits];
    await using system = await service.start();
    await accountOf(system, 0).transfer(1);
    await service.waitForCredits(before + 1);
    return service.creditedAt - began;
  });
  const rate = await compareWith(ROUNDS, async (service) => {
    await using system = await service.start();
    return await service.measureTransfers(system, LOAD_MS);
  });
  return [
    { name: `${kind}: start with a ${label} backlog`, unit: "ms", aim: "<= 2", ...start },
    { name: `${kind}: transfers beside a ${label} backlog`, unit: "/s", aim: ">= 0.5", ...rate },
  ];
}

async function sustainLoad(report: (text: string) => void): Promise<Row[]> {
  const minutes = Number(process.env["BENCH_MINUTES"] ?? 10);
  await using service = await Service.create("PostgreSQL");
  await using system = await service.start();
  const rates: number[] = [];
  while (rates.length < 10) {
    rates.push(await service.measureTransfers(system, minutes * 6_000));
    report(`${Math.round(rates.at(-1)!)} transfers per second`);
  }
  const results = { first: rates.slice(0, 1), last: rates.slice(-1) };
  const name = `PostgreSQL: transfers after ${minutes} minutes`;
  return [{ name, unit: "/s", aim: ">= 0.7", ...compare(results, "last", "first", "first tenth") }];
}
