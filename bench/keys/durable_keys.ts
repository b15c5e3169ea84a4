import { join } from "node:path";
import type { ActorContext, ActorSystem, Store } from "../../src/actor.ts";
import { actor, createSystem, keyed, sqliteStorage, supervisor } from "../../src/actor.ts";
import { loadDriver } from "../../src/keys/storage/sqlite/driver.ts";
import { runSelectedParts } from "../harness/parts.ts";
import { compare, runRounds, timed } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";

const ROUNDS = 5;
const WRITE_MS = 1_000;
const STORED_KEYS = 1_000_000;
const YEAR_MS = 365 * 24 * 3_600_000;
const CART = { count: 0, items: [{ sku: "tea", count: 2 }, { sku: "jam", count: 1 }] };

type OpenCart = (ctx: ActorContext, key: string) => Promise<Store<typeof CART>>;

/** Compares `ctx.state()` on SQLite with a `ctx.store()` file for each key. */
export const durableKeys: Section = {
  name: "durable-keys",
  title: "the state of keys in SQLite",
  async run(report) {
    const rows = await runSelectedParts(report, {
      many: () => compareWrites(1_000, "writes to 1,000 keys", ">= 8"),
      one: () => compareWrites(1, "writes to one key", ">= 1"),
      startup: compareStartup,
    });
    return { rows, notes: ["The driver is node:sqlite. Each key has one caller."] };
  },
};

function startCarts(open: OpenCart, database?: string): Promise<ActorSystem> {
  const start = actor(async (ctx, key: string) => {
    const cart = await open(ctx, key);
    return { add: () => cart.set({ ...cart.value, count: cart.value.count + 1 }) };
  });
  const storage = database === undefined ? undefined : sqliteStorage(database);
  return createSystem({ root: supervisor({}, [keyed({ name: "cart", start, storage })]) });
}

const openState: OpenCart = (ctx) => ctx.state(CART);

const cartOf = (system: ActorSystem, key: number) =>
  system.registry.via<{ add(): void }>(`cart/${key}`).with({ timeout: 60_000 }).ask;

async function compareWrites(keys: number, name: string, aim: string): Promise<Row[]> {
  await using folder = await tempFolder();
  await using files = await startCarts((ctx, key) => ctx.store(join(folder.path, key), CART));
  await using sqlite = await startCarts(openState, join(folder.path, "state.db"));
  const results = await runRounds(ROUNDS, {
    files: () => measureWrites(files, keys),
    sqlite: () => measureWrites(sqlite, keys),
  });
  return [{ name, unit: "/s", aim, ...compare(results, "sqlite", "files", "ctx.store") }];
}

async function measureWrites(system: ActorSystem, keys: number): Promise<number> {
  const carts = Array.from({ length: keys }, (_, key) => cartOf(system, key));
  const end = performance.now() + WRITE_MS;
  let writes = 0;
  const ms = await timed(() =>
    Promise.all(carts.map(async (cart) => {
      for (; performance.now() < end; writes++) await cart.add();
    }))
  );
  return writes * 1_000 / ms;
}

async function compareStartup(): Promise<Row[]> {
  await using folder = await tempFolder();
  const [empty, full] = [join(folder.path, "empty.db"), join(folder.path, "full.db")];
  await measureStartup(full);
  const connection = new (loadDriver())(full);
  connection.exec(`
    WITH RECURSIVE keys (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM keys WHERE n < ${STORED_KEYS})
    INSERT INTO troupe_state SELECT 'cart', n, '${JSON.stringify(CART)}', ${
      Date.now() + YEAR_MS
    } + n FROM keys`);
  connection.close();
  const results = await runRounds(3 * ROUNDS, {
    empty: () => measureStartup(empty),
    full: () => measureStartup(full),
  });
  const name = "start with 1,000,000 keys and alarms";
  return [{ name, unit: "ms", aim: "<= 1.5", ...compare(results, "full", "empty", "empty") }];
}

/** Returns the milliseconds until a first call has set an alarm, and that alarm has run. */
async function measureStartup(database: string): Promise<number> {
  const startedAt = performance.now();
  await using system = await startCarts(async (ctx) => {
    const state = await ctx.state(CART);
    ctx.onAlarm(() => ctx.emit("cart.alarm", {}));
    await state.set(CART, { alarm: 0 });
    return state;
  }, database);
  const fired = new Promise((resolve) => system.on("cart.alarm", resolve));
  await cartOf(system, 0).add();
  await fired;
  return performance.now() - startedAt;
}
