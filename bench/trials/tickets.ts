// Runs three replicas of `examples/tickets` under load and faults, and then audits the shop.
// Usage: node dist/bench/trials/tickets.js [seconds] [customers per second]

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomInt } from "node:crypto";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { HOLD_MS, type SeatMap, SEATS } from "../../examples/tickets/show.ts";
import type { Account } from "../../examples/tickets/wallet.ts";
import { type ExampleServer, startExample } from "../../test/support/example_server.ts";
import { startDatabase } from "../../test/support/databases/databases.ts";
import { audit } from "../../test/support/ticket_audit.ts";

const [seconds = 300, rate = 50] = process.argv.slice(2).map(Number);
assert.ok(seconds >= 60 && rate > 0, "Pass at least 60 seconds, and a positive rate");
/** The limit on the peak memory in the last fifth of the run, relative to the peak before it. */
const MAX_GROWTH = 1.1;

// The replicas share this output, and log the failures of their banks.
process.env.BANK_FAILURE_RATE ??= "0.05";
await using database = await startDatabase("postgres");
const start = (): Promise<ExampleServer> =>
  startExample("tickets", { databasePort: database.port });
/** The first replica is never replaced, so that a leak would show in its memory. */
const shops = [await start(), await start(), await start()];
const pickShop = (): ExampleServer => shops[randomInt(shops.length)]!;
const [shows, buyers] = [new Set<string>(), new Set<string>()];
const paid: string[] = [];
const failures = new Map<string, number>();
let requests = 0;

/** Sends a request up to three times. Returns undefined if it is rejected or keeps failing. */
async function request<T>(line: string): Promise<T | undefined> {
  for (let attempt = 1; attempt <= 3; attempt++) {
    requests++;
    const { status, body } = await pickShop().request<T>(line)
      .catch(() => ({ status: 0, body: { error: "no response" } }));
    if (status === 200) return body as T;
    if (status === 409) return undefined;
    const cause = (body as { error: string }).error.replace(/[\w-]*\d[\w-]*/g, "#");
    failures.set(cause, (failures.get(cause) ?? 0) + 1);
  }
}

/** Customers compete for a moving window of keys. Some watch, some never pay and some pay twice. */
async function visit(number: number): Promise<void> {
  const show = String(Math.floor(number / SEATS) + randomInt(20));
  const buyer = String(Math.floor(number / 4) + randomInt(100));
  shows.add(show);
  buyers.add(buyer);
  const query = `show=${show}&buyer=${buyer}`;
  if (number % 10 === 0) {
    fetch(`${pickShop().url}/watch?${query}`, { signal: AbortSignal.timeout(5_000) })
      .then((response) => response.text()).catch(() => {});
  }
  const seat = 1 + randomInt(SEATS);
  const held = await request<{ booking: string }>(`POST /hold?${query}&seat=${seat}`);
  if (held === undefined) return;
  const pay = () => request<{ status: string }>(`POST /pay?${query}&booking=${held.booking}`);
  let replies = await Promise.all(Array.from({ length: randomInt(3) }, pay));
  for (let poll = 0; poll < 30 && replies.some((reply) => reply?.status === "pending"); poll++) {
    replies = [await setTimeout(1_000).then(pay)];
  }
  if (replies.some((reply) => reply?.status === "paid")) paid.push(held.booking);
}

async function replaceSecond(signal: NodeJS.Signals): Promise<void> {
  const code = await shops.splice(1, 1)[0]!.stop(signal);
  if (signal === "SIGTERM") assert.equal(code, 0);
  shops.push(await start());
}

const FAULTS = Object.entries({
  "rolling restart": () => replaceSecond("SIGTERM").then(() => replaceSecond("SIGTERM")),
  "SIGKILL": () => replaceSecond("SIGKILL"),
  "database restart": () => database.restart(),
});

const visits: Promise<void>[] = [];
const memory: number[] = [];
const readMiB = (): number =>
  Math.round(Number(execFileSync("ps", ["-o", "rss=", "-p", String(shops[0]!.pid)])) / 1_024);
const timers = [
  setInterval(() => visits.push(visit(visits.length)), 1_000 / rate),
  setInterval(() => memory.push(readMiB()), 10_000),
];
for (let round = 0, end = performance.now() + 1_000 * seconds; performance.now() < end; round++) {
  const [name, inject] = FAULTS[round % FAULTS.length]!;
  await inject();
  await setTimeout(15_000);
  console.log(`${name}: ${requests} requests, failures:`, Object.fromEntries(failures));
  requests = 0;
  failures.clear();
}
timers.forEach(clearInterval);
await Promise.all(visits);
await setTimeout(HOLD_MS + 5_000);

const [maps, accounts] = [new Map<string, SeatMap>(), [] as Account[]];
for (const show of shows) maps.set(show, (await request<SeatMap>(`GET /seats?show=${show}`))!);
for (const buyer of buyers) accounts.push((await request<Account>(`GET /wallet?buyer=${buyer}`))!);
assert.deepEqual(await Promise.all(shops.map((shop) => shop.stop("SIGTERM"))), [0, 0, 0]);
console.log(`${visits.length} customers, ${paid.length} sales, ${maps.size + buyers.size} keys`);
console.log(`Resident MiB of the first replica, every 10 seconds: ${memory.join(" ")}`);
assert.ok(paid.length > 0, "nothing was sold");
audit(maps, accounts, paid);
console.log("No seat was sold twice, and no money was lost");
const late = memory.splice(-Math.ceil(memory.length / 5));
assert.ok(Math.max(...late) <= MAX_GROWTH * Math.max(...memory), "memory has not levelled off");
