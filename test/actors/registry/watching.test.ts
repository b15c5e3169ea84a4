import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { RegistryEvent } from "../../../src/actors/mod.ts";
import { AskTimeoutError } from "../../../src/actors/mod.ts";
import type {
  Claim,
  JoinRecord,
  NameRecord,
  WatchNotification,
} from "../../../src/actors/registry/mod.ts";
import type { ClientWorld } from "./support.ts";
import { actorOf, clientWorld, joined, named, node, settle } from "./support.ts";

const R1 = actorOf("r1", 1);
const A = actorOf("n1", 1);

/** A client with a registry that says what the test makes it say. */
class World {
  readonly world: ClientWorld = clientWorld();
  #seq = 0;

  constructor() {
    void this.world.client.registryIs(R1);
    this.world.take("reclaim").resolve?.([]);
  }

  /** What there is, for the watch that was asked for last. */
  snapshot(items: readonly Claim[] = []): void {
    const request = this.world.take("watch");
    const watch = request.args[1] as number;
    this.say({ watch, registry: R1, seq: this.#seq, type: "snapshot", items });
    request.resolve?.(undefined);
  }

  added(item: Claim, watch = 1): void {
    this.say({ watch, registry: R1, after: this.#seq, seq: ++this.#seq, type: "added", item });
  }

  removed(item: Claim, watch = 1): void {
    const reason = "explicit";
    this.say({
      watch,
      registry: R1,
      after: this.#seq,
      seq: ++this.#seq,
      type: "removed",
      item,
      reason,
    });
  }

  lose(): void {
    this.#seq++;
  }

  say(news: WatchNotification<Claim>): void {
    this.world.client.handleNotification(news);
  }
}

const name = (n: number): NameRecord => named(`x${n}`, A, n);
const tellOf = (event: RegistryEvent): string =>
  event.type === "synced"
    ? "synced"
    : `${event.type === "registered" ? "+" : "-"}${event.entry.name}`;

/** An actor's turn that the test grants. */
function actorHome(world: ClientWorld): {
  sender: Parameters<ClientWorld["client"]["view"]>[0];
  run(): void;
  end(): void;
} {
  const posted: (() => void)[] = [];
  const controller = new AbortController();
  return {
    sender: world.sender({ post: (fn) => posted.push(fn), signal: controller.signal }),
    run: () => posted.splice(0).forEach((fn) => fn()),
    end: () => controller.abort(new Error("the actor ended")),
  };
}

describe("registry.watch()", () => {
  it("resubscribes after a lost notification and reports the difference", async () => {
    const full = new World();
    const told: string[] = [];
    full.world.client.view(full.world.sender()).watch({ prefix: "x" }, (e) => told.push(tellOf(e)));
    full.snapshot([name(1)]);
    full.added(name(2));
    full.lose();
    full.added(name(4));
    assert.deepEqual(told, ["+x1", "synced", "+x2"]);
    full.snapshot([name(2), name(3), name(4)]);
    await settle();
    assert.deepEqual(told.slice(3), ["-x1", "+x3", "+x4"]);
    full.removed(name(3));
    assert.deepEqual(told.slice(6), ["-x3"]);
  });

  it("requests a missing snapshot again", async () => {
    const full = new World();
    const told: string[] = [];
    full.world.client.view(full.world.sender()).watch({}, (e) => told.push(tellOf(e)));
    full.world.take("watch").resolve?.(undefined);
    await settle();
    await full.world.advance(4_999);
    assert.equal(full.world.sent.length, 0);
    await full.world.advance(1);
    full.world.take("watch").reject?.(new AskTimeoutError("registry", "watch", 5_000));
    await settle();
    await full.world.advance(100);
    full.snapshot([name(1)]);
    await settle();
    assert.deepEqual(told, ["+x1", "synced"]);
    await full.world.advance(10_000);
    assert.equal(full.world.sent.length, 0);
  });

  it("does not subscribe again if the snapshot arrives after the reply", async () => {
    const full = new World();
    full.world.client.view(full.world.sender()).watch({}, () => {});
    full.world.take("watch").resolve?.(undefined);
    await settle();
    full.say({ watch: 1, registry: R1, seq: 0, type: "snapshot", items: [name(1)] });
    await full.world.advance(60_000);
    assert.equal(full.world.sent.length, 0);
  });

  it("survives a registry restart, and unsubscribes when disposed of", () => {
    const full = new World();
    const { client } = full.world;
    const told: string[] = [];
    const watch = client.view(full.world.sender()).watch({}, (e) => told.push(tellOf(e)));
    full.snapshot([name(1)]);
    client.nodeDown(node("r1"), { kind: "nodedown", node: node("r1") });
    const R2 = actorOf("r2", 1);
    void client.registryIs(R2);
    full.added(name(9));
    const request = full.world.take("watch");
    assert.equal(request.to, R2);
    full.say({ watch: 1, registry: R2, seq: 40, type: "snapshot", items: [name(1), name(2)] });
    assert.deepEqual(told, ["+x1", "synced", "+x2"]);
    watch[Symbol.dispose]();
    watch[Symbol.dispose]();
    assert.deepEqual(full.world.take("unwatch").args, ["n1", 1]);
    assert.equal(client.watches.size, 0);
    full.say({ watch: 1, registry: R2, seq: 41, after: 40, type: "added", item: name(3) });
    assert.deepEqual(full.world.take("unwatch").args, ["n1", 1], "the registry hears it once more");
  });

  it("calls its listener through the actor's mailbox, and closes when the actor exits", () => {
    const full = new World();
    const { sender, run, end } = actorHome(full.world);
    const told: string[] = [];
    const view = full.world.client.view(sender);
    view.watch({}, (e) => told.push(tellOf(e)));
    full.snapshot([name(1)]);
    assert.deepEqual(told, []);
    run();
    assert.deepEqual(told, ["+x1", "synced"]);
    full.added(name(2));
    end();
    run();
    assert.deepEqual(told.length, 2);
    assert.equal(full.world.client.watches.size, 0);
    view.watch({}, () => assert.fail("too late"));
    assert.equal(full.world.client.watches.size, 0);
  });

  it("closes when its signal is aborted", () => {
    const full = new World();
    const controller = new AbortController();
    const told: string[] = [];
    full.world.client.view(full.world.sender())
      .watch({}, (e) => told.push(tellOf(e)), { signal: controller.signal });
    full.snapshot();
    controller.abort();
    full.added(name(1));
    assert.deepEqual(told, ["synced"]);
    assert.equal(full.world.client.watches.size, 0);
  });

  it("closes and calls onEnd if the actor falls too far behind", () => {
    const full = new World();
    const { sender, run } = actorHome(full.world);
    const told: string[] = [];
    const limit = 3;
    full.world.client.view(sender).watch({}, (e) => told.push(tellOf(e)), {
      limit,
      onEnd: (error) => told.push(`${error.code} ${error.limit}`),
    });
    // What there was at first does not count.
    full.snapshot([1, 2, 3, 4, 5].map(name));
    run();
    for (let round = 0; round < 3; round++) {
      for (let n = 10; n < 10 + limit; n++) full.added(name(n));
      run();
    }
    assert.equal(told.length, 6 + 9);
    for (let n = 0; n <= limit; n++) full.added(name(20 + n));
    assert.equal(full.world.client.watches.size, 0);
    run();
    assert.deepEqual(told.slice(15), ["watcher_too_slow 3"], "what waited is not told any more");
  });

  it("crashes an actor that falls too far behind and has no onEnd", () => {
    const full = new World();
    const { sender, run } = actorHome(full.world);
    full.world.client.view(sender).watch({}, () => {}, { limit: 1 });
    full.snapshot();
    full.added(name(1));
    full.added(name(2));
    assert.throws(run, { code: "watcher_too_slow", limit: 1 });
  });
});

describe("registry.changes()", () => {
  const loop = async (changes: AsyncIterable<RegistryEvent>, told: string[]): Promise<void> => {
    for await (const event of changes) told.push(tellOf(event));
  };

  it("yields the existing names, synced and later changes, and ends on abort", async () => {
    const full = new World();
    const controller = new AbortController();
    const told: string[] = [];
    const changes = full.world.client.view(full.world.sender()).changes(
      {},
      { signal: controller.signal },
    );
    assert.equal(full.world.client.watches.size, 0, "nothing is watched before the loop begins");
    const looping = loop(changes, told);
    full.snapshot([name(1)]);
    full.added(name(2));
    await settle();
    assert.deepEqual(told, ["+x1", "synced", "+x2"]);
    full.added(name(3));
    controller.abort();
    await looping;
    assert.equal(full.world.client.watches.size, 0);
    await loop(changes, told);
    assert.ok(told.length <= 4, "a loop on an aborted signal is over at once");
  });

  it("closes its watch on break, and can be iterated again", async () => {
    const full = new World();
    const changes = full.world.client.view(full.world.sender()).changes();
    for (let round = 0; round < 2; round++) {
      const looping = (async () => {
        for await (const event of changes) if (event.type === "synced") break;
      })();
      full.snapshot([name(1)]);
      await looping;
      assert.equal(full.world.client.watches.size, 0);
    }
  });

  it("ends a waiting loop when its actor exits", async () => {
    const full = new World();
    const { sender, end } = actorHome(full.world);
    const looping = loop(full.world.client.view(sender).changes(), []);
    full.snapshot();
    await settle();
    end();
    await looping;
    assert.equal(full.world.client.watches.size, 0);
  });

  it("throws once and closes its watch if the loop falls too far behind", async () => {
    const full = new World();
    const iterator = full.world.client.view(full.world.sender()).changes({}, { limit: 2 })
      [Symbol.asyncIterator]();
    const first = iterator.next();
    full.snapshot([1, 2, 3, 4].map(name));
    await first;
    full.added(name(5));
    full.added(name(6));
    assert.equal(full.world.client.watches.size, 1, "the limit is allowed");
    full.added(name(7));
    assert.equal(full.world.client.watches.size, 0);
    await assert.rejects(iterator.next(), { code: "watcher_too_slow", limit: 2 });
    assert.deepEqual(await iterator.next(), { done: true, value: undefined });
  });
});

describe("registry.waitFor()", () => {
  it("closes its watch after success, timeout, abort or actor exit", async () => {
    const full = new World();
    const { client } = full.world;
    const controller = new AbortController();
    const { sender, end } = actorHome(full.world);
    const view = client.view(sender);
    const found = view.waitFor("x1");
    full.snapshot([name(1)]);
    assert.equal((await found).id, A);
    const late = assert.rejects(view.waitFor("x2", { timeout: 50 }), { code: "timeout" });
    await full.world.advance(50);
    await late;
    const aborted = view.waitFor("x3", { timeout: Infinity, signal: controller.signal });
    controller.abort(new Error("enough"));
    await assert.rejects(aborted, { code: "aborted", message: /enough/ });
    const orphaned = view.waitFor("x4", { timeout: Infinity });
    end();
    await assert.rejects(orphaned, { code: "aborted", message: /actor ended/ });
    await assert.rejects(view.waitFor("x5"), { code: "aborted" });
    assert.equal(client.watches.size, 0);
  });
});

describe("registry.publish()", () => {
  const members = (...marks: number[]): JoinRecord[] =>
    marks.map((mark) => joined("g", actorOf(`t${mark}`, 1), mark, mark));
  const heard = (world: ClientWorld): string[] =>
    world.sent.splice(0).map(({ to, method, args }) => `${to} ${method} ${args.join()}`);

  it("sends directly to every member in join order, and keeps the member cache current", async () => {
    const full = new World();
    const view = full.world.client.view(full.world.sender());
    const first = Promise.all([view.publish("g", "m", 1), view.publish("g", "m", 2)]);
    full.snapshot(members(2, 1));
    assert.deepEqual(await first, [2, 2]);
    assert.deepEqual(heard(full.world), ["t1/1 m 1", "t2/1 m 1", "t1/1 m 2", "t2/1 m 2"]);
    full.added(members(3)[0] as JoinRecord);
    full.removed(members(1)[0] as JoinRecord);
    const now = view.publish("g", "m", 3);
    assert.deepEqual(heard(full.world), ["t2/1 m 3", "t3/1 m 3"], "at once, since they are known");
    assert.equal(await now, 2);
  });

  it("sends twice to a member that joined twice", async () => {
    const full = new World();
    const view = full.world.client.view(full.world.sender());
    const published = view.publish("g", "m");
    full.snapshot([joined("g", A, 1, 1), joined("g", A, 2, 2)]);
    assert.equal(await published, 2);
    full.removed(joined("g", A, 1, 1));
    assert.equal(await view.publish("g", "m"), 1);
  });

  it("times out without a member list, and uses the cached list while the registry is down", async () => {
    const full = new World();
    const view = full.world.client.view(full.world.sender());
    const refused = assert.rejects(view.publish("g", "m"), { code: "timeout" });
    await full.world.advance(5_000);
    await refused;
    full.snapshot(members(1));
    await settle();
    full.world.client.nodeDown(node("r1"), { kind: "nodedown", node: node("r1") });
    assert.equal(await view.publish("g", "m"), 1);
  });

  it("watches a bounded number of groups, and keeps those that are in use", async () => {
    const full = new World();
    const view = full.world.client.view(full.world.sender());
    for (let i = 0; i < 1_100; i++) {
      const published = view.publish(`g${i}`, "m");
      full.snapshot();
      await published;
      full.world.sent.splice(0);
      const again = view.publish("g0", "m");
      assert.deepEqual(full.world.sent, []);
      await again;
    }
    assert.equal(full.world.client.watches.size, 1_024);
  });
});
