import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { join } from "node:path";
import process from "node:process";
import pg from "pg";
import type { KeyedStorage } from "../../src/keys/router/storage.ts";
import {
  actor,
  createSystem,
  keyed,
  postgresStorage,
  sqliteStorage,
  supervisor,
} from "../../src/mod.ts";
import { runSelectedParts } from "../harness/parts.ts";
import { compare, runRounds, timed } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { startDatabase } from "../../test/support/databases/databases.ts";
import { median } from "../../test/support/statistics.ts";
import { tempFolder } from "../support/temp_folder.ts";

const ROUNDS = 5;
const FEW_ENTRIES = 1_000;
const PAGE_ENTRIES = 50;
const CALLS_PER_ROUND = 40;
const WRITERS = 100;
const READERS = 1_000;
const TEXT = "Shall we meet at the station at half past six?";

const room = actor(async (ctx) => {
  const count = await ctx.state(0);
  const history = ctx.entries<string>("history");
  const posts = ctx.channel<number>();
  const emitter = new EventEmitter().setMaxListeners(0);
  return {
    post(times: number) {
      while (times-- > 0) history.set(++count.value, TEXT);
      posts.publish(count.value);
      // The generator has an advantage: its items do not wait for the commit.
      emitter.emit("post", count.value);
      return count.value;
    },
    page: (before: number) => history.list({ before, reverse: true, limit: PAGE_ENTRIES }),
    count: () => count.value,
    stop: () => ctx.stop(),
    channel: () => posts.subscribe([count.value]),
    async *generator() {
      const events = on(emitter, "post");
      yield count.value;
      for await (const [number] of events) yield number as number;
    },
  };
});

export const rooms: Section = {
  name: "rooms",
  title: "the entries and channels of a chat room",
  async run(report) {
    const rows = await runSelectedParts(report, {
      sqlite: () => compareSizes("SQLite", openSqlite),
      postgres: () => compareSizes("PostgreSQL", openPostgres),
      channels: compareStreams,
    });
    return { rows, notes: ["Each room has its own database. The channels use SQLite."] };
  },
};

async function openRoom(storage: KeyedStorage, close: () => PromiseLike<void>) {
  const spec = keyed({ name: "room", start: room, storage });
  const system = await createSystem({ root: supervisor({}, [spec]) });
  const { ask } = system.registry.via(spec, "hall").with({ timeout: 60_000 });
  return { ask, [Symbol.asyncDispose]: () => system.shutdown().then(close) };
}

type Room = Awaited<ReturnType<typeof openRoom>>;

async function openSqlite(): Promise<Room> {
  const folder = await tempFolder();
  return openRoom(
    sqliteStorage(join(folder.path, "rooms.db")),
    () => folder[Symbol.asyncDispose](),
  );
}

async function openPostgres(): Promise<Room> {
  const database = await startDatabase("postgres", { fsync: true });
  const pool = new pg.Pool({ host: "127.0.0.1", port: database.port, user: "postgres" });
  // The server can stop before the ended connections have closed.
  pool.on("error", () => {});
  return openRoom(postgresStorage(pool), async () => {
    await pool.end();
    await database[Symbol.asyncDispose]();
  });
}

const OPERATIONS: Record<string, (room: Room, size: number) => Promise<number>> = {
  post: ({ ask }) => timed(() => ask.post(1)),
  page: ({ ask }, size) =>
    timed(async () => {
      const before = size - Math.floor(Math.random() * (size - PAGE_ENTRIES));
      assert.equal((await ask.page(before)).length, PAGE_ENTRIES);
    }),
  start: ({ ask }) =>
    assert.rejects(ask.stop(), { code: "noproc" }).then(() => timed(() => ask.count())),
};

async function compareSizes(label: string, open: () => Promise<Room>): Promise<Row[]> {
  const size = Number(process.env["BENCH_ENTRIES"] ?? 1_000_000);
  await using small = await open();
  await using large = await open();
  await small.ask.post(FEW_ENTRIES);
  for (let left = size; left > 0; left -= 10_000) await large.ask.post(Math.min(left, 10_000));
  const rows: Row[] = [];
  for (const [operation, time] of Object.entries(OPERATIONS)) {
    const measure = async (room: Room, size: number) => {
      const times: number[] = [];
      while (times.length < CALLS_PER_ROUND) times.push(await time(room, size));
      return 1_000 * median(times);
    };
    const results = await runRounds(ROUNDS, {
      small: () => measure(small, FEW_ENTRIES),
      large: () => measure(large, size),
    });
    const name = `${label}, ${size.toLocaleString("en")} entries: ${operation}`;
    rows.push({ name, unit: "µs", aim: "<= 2", ...compare(results, "large", "small", "1,000") });
  }
  return rows;
}

async function compareStreams(): Promise<Row[]> {
  const { lag } = await runRounds(ROUNDS, {
    lag: async () => (await broadcast("channel", 10, 3_000)).lag,
  });
  const rates = await runRounds(ROUNDS, {
    channel: async () => (await broadcast("channel", READERS, WRITERS)).rate,
    generator: async () => (await broadcast("generator", READERS, WRITERS)).rate,
  });
  return [
    {
      name: "largest lag of a reader in posts, with 100 writers",
      unit: "",
      value: Math.max(...lag),
    },
    {
      name: "deliveries to 1,000 readers",
      unit: "/s",
      ...compare(rates, "channel", "generator", "generator"),
    },
  ];
}

/** Returns the deliveries per second, and the most confirmed posts that any reader was missing. */
async function broadcast(kind: "channel" | "generator", readers: number, posts: number) {
  await using room = await openSqlite();
  const streams: AsyncIterator<number>[] = [];
  while (streams.length < readers) {
    const stream = (await room.ask[kind]())[Symbol.asyncIterator]();
    await stream.next();
    streams.push(stream);
  }
  let [begun, confirmed, lag] = [0, 0, 0];
  const write = async () => {
    while (begun++ < posts) confirmed = await room.ask.post(1);
  };
  const read = async (stream: AsyncIterator<number>) => {
    for (let seen = 0; seen < posts; seen++) {
      assert.equal((await stream.next()).value, seen + 1);
      lag = Math.max(lag, confirmed - seen);
    }
  };
  const ms = await timed(() =>
    Promise.all([...streams.map(read), ...Array.from({ length: WRITERS }, write)])
  );
  await Promise.all(streams.map((stream) => stream.return?.()));
  return { rate: readers * posts * 1_000 / ms, lag };
}
