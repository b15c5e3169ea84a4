import assert from "node:assert/strict";
import { test } from "node:test";
import { HISTORY_MS, ObservedHistory } from "../../../src/actors/observer/history.ts";
import {
  describeUnlistedMatches,
  listVisible,
  type TableView,
} from "../../../src/actors/observer/visible_actors.ts";
import { row, thread } from "./rows.ts";

test("History computes rates, and sums the descendants of a supervisor", () => {
  const history = new ObservedHistory();
  const actors = (time: number) => [
    row("top", { kind: "supervisor" }),
    row("a", { depth: 1, handled: 500 + 10 * time, queued: 3 }),
    row("pool", { depth: 1, kind: "pool", queued: 4 }),
    row("pool/0", { depth: 2, handled: 5 * time }),
    row("alone", { handled: time }),
  ];
  history.add({ threads: [], at: 1_000, actors: actors(0) });
  assert.deepEqual([history.total.rates, history.total.queued], [[], [7]]);
  history.add({ threads: [], at: 3_000, actors: actors(2) });
  assert.deepEqual(
    history.actors.map(({ series, descendants }) => [series.rates, series.queued[1], descendants]),
    [[[15], 7, 3], [[10], 3, 0], [[5], 4, 1], [[5], 0, 0], [[1], 0, 0]],
  );
});

test("History takes the total from the threads, so it includes actors that have exited", () => {
  const history = new ObservedHistory();
  const threads = (n: number) => [
    thread("main", { handled: 100 * n, blockingMs: 300 * n }),
    thread("t1", { handled: 20 * n, blockingMs: 900 * n }),
  ];
  history.add({ at: 0, actors: [], threads: [...threads(1), thread("t2", { handled: 5_000 })] });
  history.add({ at: 1_000, actors: [], threads: threads(2) });
  assert.deepEqual([history.total.rates, history.total.blocking], [[120], [0.3]]);
});

test("History shows a main thread that code outside actors blocks, even between close snapshots", () => {
  const history = new ObservedHistory();
  for (const [at, blockedMs] of [[0, 50], [1_000, 850], [1_250, 1_050], [2_250, 1_050]] as const) {
    history.add({ at, blockedMs, actors: [], threads: [thread("main", {})] });
  }
  history.add({ at: 3_250, blockedMs: 1_950, actors: [], threads: [] });
  history.add({ at: 3_500, blockedMs: 1_950, actors: [], threads: [] });
  assert.deepEqual(history.total.blocking, [0.8, 0.8, 0, 0.9, 0.72]);
});

test("History counts the members of a group once, and averages their waits", () => {
  const history = new ObservedHistory();
  const group = { running: 10, exited: 0, spawnedBy: undefined };
  const actors = (n: number) => [
    row("top", { kind: "supervisor" }),
    row("all", {
      depth: 1,
      kind: "group",
      group,
      handled: 50 * n,
      busyMs: 5_100 * n,
      blockingMs: 100 * n,
    }),
    row("one", { depth: 2, isMember: true, handled: 5 * n }),
    ...n === 1 ? [row("old", { depth: 2, isMember: true, handled: 1e6 })] : [],
  ];
  for (const n of [0, 1]) history.add({ at: 1_000 * n, actors: actors(n), threads: [] });
  assert.deepEqual(history.actors.map(({ series }) => series.rates[0]), [50, 50, 5, 0]);
  assert.deepEqual(history.actors[1]?.series.busy, [0.6]);
});

test("listVisible() ranks the busiest actor by time, not by messages", () => {
  const history = new ObservedHistory();
  const actors = (n: number) => [
    row("counter", { handled: 100 * n, busyMs: n }),
    row("pricing", { handled: 5 * n, busyMs: 300 * n }),
  ];
  for (const n of [0, 1]) history.add({ at: 1_000 * n, actors: actors(n), threads: [] });
  const [first] = listVisible(history.actors, { order: "busy", search: "", expanded: new Map() });
  assert.equal(first?.actor.row.label, "pricing");
});

test("History follows an actor across a restart, even if a snapshot misses the actor", () => {
  const history = new ObservedHistory();
  history.add({ threads: [], at: 0, actors: [row("a", { id: "t1/1", handled: 100 })] });
  history.add({ threads: [], at: 1_000, actors: [row("a", { id: "t1/1", handled: 107 })] });
  history.add({ threads: [], at: 2_000, actors: [] });
  history.add({ threads: [], at: 3_000, actors: [row("a", { id: "t2/1", handled: 3 })] });
  assert.deepEqual(history.actors[0]?.series.rates, [7, 0, 3]);
});

test("History keeps one minute", () => {
  const history = new ObservedHistory();
  for (let at = 0; at <= 3 * HISTORY_MS; at += 1_000) {
    history.add({ threads: [], at, actors: [row("a")] });
  }
  assert.equal(history.times[0], 2 * HISTORY_MS);
  assert.equal(history.actors[0]?.series.rates.length, history.times.length);
});

test("listVisible() collapses a supervisor of 10,000 actors, and still finds and ranks them", () => {
  const history = new ObservedHistory();
  const users = Array.from(
    { length: 10_000 },
    (_, n) => row(`user-${n}`, { depth: 2, queued: n === 777 ? 9 : 0 }),
  );
  const supervisor = { kind: "supervisor" } as const;
  history.add({
    threads: [],
    at: 0,
    actors: [
      row("top", supervisor),
      row("users", { ...supervisor, depth: 1 }),
      ...users,
      row("mailer", { depth: 1 }),
    ],
  });
  const list = (view: Partial<TableView>): string[] =>
    listVisible(history.actors, { order: "tree", search: "", expanded: new Map(), ...view })
      .map(({ actor }) => actor.row.label);
  assert.deepEqual(list({}), ["top", "users", "mailer"]);
  assert.equal(list({ expanded: new Map([["users", true]]) }).length, 10_003);
  assert.deepEqual(list({ expanded: new Map([["top", false]]) }), ["top"]);
  assert.deepEqual(list({ search: "USER 9876" }), ["user-9876"]);
  assert.equal(list({ order: "mailbox" })[0], "user-777");
});

test("History counts an actor that blocks its thread as busy, and counts that time once", () => {
  const history = new ObservedHistory();
  const group = { running: 1, exited: 0, spawnedBy: undefined };
  const add = (at: number, busyMs: number, sinceMs?: number): void => {
    const usage = { busyMs, blockingMs: busyMs };
    const state = sinceMs === undefined ? "idle" : "unresponsive";
    const current = sinceMs === undefined ? undefined : { method: "crunch", sinceMs };
    history.add({
      at,
      threads: [],
      actors: [
        row("bystander", { state }),
        row("all", { kind: "group", group, state, ...usage }),
        row("one", { depth: 1, isMember: true, state, current, ...usage }),
      ],
    });
  };
  add(0, 0);
  add(2_000, 0, 1_000);
  add(4_000, 0, 3_000);
  add(6_000, 0, 1_000);
  add(8_000, 5_500);
  const busy = [0.5, 1, 1, 0.25];
  assert.deepEqual(history.actors.map(({ series }) => series.busy), [[0, 0, 0, 0], busy, busy]);
});

test("a search lists an exact match first, and says that a group has further matches", () => {
  const history = new ObservedHistory();
  const group = { running: 200, exited: 0, spawnedBy: undefined };
  const members = Array.from({ length: 22 }, (_, n) => `cart/${n === 21 ? 1 : 100 + n}`)
    .map((label) => row(label, { depth: 1, isMember: true }));
  history.add({
    at: 0,
    threads: [],
    actors: [row("cart/*", { kind: "group", group }), ...members],
  });
  const search = (text: string) => {
    const view: TableView = { order: "tree", search: text, expanded: new Map() };
    const visible = listVisible(history.actors, view);
    return [visible[0]?.actor.row.label, describeUnlistedMatches(history.actors, visible, view)];
  };
  assert.equal(search("cart/1")[0], "cart/1");
  assert.match(search("cart/1")[1] ?? "", /^Only the first matches in cart\/\*/);
  assert.deepEqual(search("cart/105"), ["cart/105", undefined]);
});

test("a pool is as busy as the mean of its workers", () => {
  const history = new ObservedHistory();
  const pool = { size: 2 } as never;
  for (const at of [0, 1_000]) {
    const workers = [1, 0.5].map((share, i) => row(`w${i}`, { depth: 1, busyMs: share * at }));
    history.add({ threads: [], at, actors: [row("pool", { kind: "pool", pool }), ...workers] });
  }
  assert.deepEqual(history.actors[0]!.series.busy, [0.75]);
});
