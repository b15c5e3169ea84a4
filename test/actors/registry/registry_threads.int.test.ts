import assert from "node:assert/strict";
import { test } from "node:test";
import type { AnyRef, NodeId, RegistryEvent } from "../../../src/actor.ts";
import type { ActorSystem } from "../../../src/actor.ts";
import { actor, child, fromModule, supervisor } from "../../../src/actor.ts";
import { REGISTRY_NAME } from "../../../src/actors/registry/mod.ts";
import { constant, simulate } from "../../../src/testing.ts";
import { eventually } from "../../support/eventually.ts";
import type saysGoodbye from "../runtime/fixtures/says_goodbye.ts";
import type { EchoProtocol } from "../runtime/support.ts";
import { CREW, fixture, sharedSystem, spawnEcho, withSystem } from "../runtime/support.ts";

const system = await sharedSystem();

async function registryNode(system: ActorSystem): Promise<NodeId | undefined> {
  const { nodes } = await system.inspect();
  return nodes.find(({ actors }) => actors.some(({ name }) => name === REGISTRY_NAME))?.node;
}

test("spawn() rejects a name that is taken, and reports its owner", async () => {
  const first = await spawnEcho(system, { ...CREW, name: "only" });
  await assert.rejects(
    spawnEcho(system, { ...CREW, name: "only" }),
    (error: Error & { owner?: string }) => {
      assert.equal(error.owner, first.id);
      return true;
    },
  );
  assert.equal((await system.registry.whereis("only"))?.id, first.id);
});

test("the registry's thread starts only when the first name is needed", async (t) => {
  const system = await withSystem(t);
  const echo = await spawnEcho(system, { placement: "thread" });
  assert.equal(await echo.ask.say("x"), "x");
  assert.equal(await registryNode(system), undefined);
  const named = await spawnEcho(system, { placement: "thread", name: "first" });
  assert.equal((await system.registry.whereis("first"))?.id, named.id);
  assert.notEqual(await registryNode(system), undefined);
});

test("a caller that sees a crash can wait for the restarted actor by name", async () => {
  const fragile = actor(() => ({
    fail: () => Promise.reject(new Error("out of order")),
    ride: () => new Promise<never>(() => {}),
  }), { interleaving: ["ride"] });
  const root = supervisor({ intensity: 100 }, [
    child({ id: "lift", name: "lift", start: fragile, args: undefined, placement: "thread" }),
  ]);
  await using world = await simulate({ root, onCrash: false });
  const first = await world.registry.waitFor<{ fail(): void; ride(): void }>("lift");
  world.world.link("lift", "troupe.registry", { latency: constant(100) });
  const [begun, failed, queued] = [first.ask.ride(), first.ask.fail(), first.ask.fail()];
  const lost = Promise.all([
    assert.rejects(queued, { code: "noproc", delivered: "no" }),
    assert.rejects(begun, { code: "noproc", delivered: "yes" }),
  ]);
  await assert.rejects(failed, /out of order/);
  const second = await world.registry.waitFor("lift");
  assert.notEqual(second.id, first.id);
  await lost;
});

test("list() filters by prefix and returns sorted entries with metadata", async () => {
  await spawnEcho(system, { ...CREW, name: "b/2", meta: { role: "second" } });
  await spawnEcho(system, { ...CREW, name: "b/1" });
  await spawnEcho(system, { ...CREW, name: "c" });
  const listed = await system.registry.list({ prefix: "b/" });
  assert.deepEqual(listed.map(({ name, meta }) => [name, meta]), [
    ["b/1", {}],
    ["b/2", { role: "second" }],
  ]);
});

test("raise() moves a name only to a higher rank, even after its owner has exited", async () => {
  const [one, two] = await Promise.all([spawnEcho(system, CREW), spawnEcho(system, CREW)]);
  const rank = async (ref: typeof one, n: number) =>
    (await system.registry.raise("top", ref, n)).ref.id;
  assert.equal(await rank(one, 5), one.id);
  assert.equal(await rank(two, 4), one.id);
  assert.equal(await rank(two, 6), two.id);
  await system.kill(two);
  await rank(one, 3);
  assert.equal(await system.registry.whereis("top"), undefined);
  assert.equal(await rank(one, 7), one.id);
});

test("unregister() with a ref removes the name only if that actor owns it", async () => {
  const [one, two] = await Promise.all([spawnEcho(system, CREW), spawnEcho(system, CREW)]);
  await system.registry.register("name", one, { meta: { n: 1 } });
  assert.equal(await system.registry.unregister("name", two), false);
  assert.equal(await system.registry.unregister("name", one), true);
  assert.equal(await system.registry.whereis("name"), undefined);
});

test("a tell by name detaches its buffer before the lookup, so a second tell throws", async (t) => {
  const system = await withSystem(t);
  await spawnEcho(system, { name: "greedy" });
  const bytes = new ArrayBuffer(8);
  const { tell } = system.registry.via<EchoProtocol>("greedy").with({ transfer: [bytes] });
  tell.size(bytes);
  assert.ok(bytes.detached);
  assert.throws(() => tell.size(bytes), { code: "not_cloneable" });
});

test("a ref by name reaches the name's current owner", async () => {
  const via = system.registry.via<{ say(text: string): string }>("speaker");
  await assert.rejects(via.ask.say("anyone?"), { code: "noproc" });
  const first = await spawnEcho(system, { ...CREW, name: "speaker", prefix: "1:" });
  assert.equal(await via.ask.say("x"), "1:x");
  await system.kill(first);
  await spawnEcho(system, { ...CREW, name: "speaker", prefix: "2:" });
  assert.equal(await via.ask.say("x"), "2:x");
});

test("messages by name arrive in order, regardless of their call options", async () => {
  const heard: number[] = [];
  const listener = actor(() => ({ hear: (n: number) => void heard.push(n) }));
  await system.spawn(listener, undefined, { name: "listener/1" });
  const byName = system.registry.via<{ hear(n: number): void }>("listener/1");
  const first = byName.with({ timeout: 1_000 }).ask.hear(1);
  byName.tell.hear(2);
  const third = byName.with({ signal: new AbortController().signal }).ask.hear(3);
  byName.tell.hear(4);
  await Promise.all([first, third, byName.ask.hear(5)]);
  assert.deepEqual(heard, [1, 2, 3, 4, 5]);
});

test("an actor's last tell by name arrives before its exit notification", async () => {
  const heard: string[] = [];
  const listener = actor((ctx) => ({
    hear: (word: string) => void heard.push(word),
    watch: (ref: AnyRef) => void ctx.monitor(ref, () => void heard.push("down")),
  }));
  const ref = await system.spawn(listener, undefined, { name: "listener/2" });
  const module = fromModule<typeof saysGoodbye>(fixture("says_goodbye.ts"));
  for (const placement of ["local", "thread"] as const) {
    const leaving = await system.spawn(module, "listener/2", { placement });
    await ref.ask.watch(leaving);
    leaving.tell.leave();
    await eventually("its end", () => heard.includes("down"));
    assert.deepEqual(heard.splice(0), ["goodbye", "down"], placement);
  }
});

test("a tell by name inherits the meta of the current request", async () => {
  const heard: unknown[] = [];
  const listener = actor((ctx) => ({ hear: () => void heard.push(ctx.request?.meta) }));
  await system.spawn(listener, undefined, { name: "listener/3" });
  const teller = actor((ctx) => ({
    tell: () => ctx.registry.via<{ hear(): void }>("listener/3").tell.hear(),
  }));
  const ref = await system.spawn(teller, undefined);
  await ref.with({ meta: { mid: "7" } }).ask.tell();
  await eventually("the message", () => heard.length > 0);
  assert.deepEqual(heard, [{ mid: "7" }]);
});

test("watch() reports the existing names, then synced, then every change in order", async () => {
  const events: string[] = [];
  const note = (event: RegistryEvent): void =>
    void events.push(event.type === "synced" ? "synced" : `${event.type} ${event.entry.name}`);
  const first = await spawnEcho(system, { ...CREW, name: "w/1" });
  const watch = system.registry.watch({ prefix: "w/" }, note);
  await eventually("synced", () => events.includes("synced"));
  await spawnEcho(system, { ...CREW, name: "w/2" });
  await system.kill(first);
  await eventually("the death", () => events.length === 4);
  assert.deepEqual(events, ["registered w/1", "synced", "registered w/2", "unregistered w/1"]);
  watch[Symbol.dispose]();
  await spawnEcho(system, { ...CREW, name: "w/3" });
  assert.equal(events.length, 4);
});

test("waitFor() resolves when the name is registered, and rejects on timeout or abort", async () => {
  const waiting = system.registry.waitFor<{ say(text: string): string }>("late");
  const ref = await spawnEcho(system, { ...CREW, name: "late" });
  assert.equal((await waiting).id, ref.id);
  await assert.rejects(system.registry.waitFor("never", { timeout: 20 }), { code: "timeout" });
  await assert.rejects(
    system.registry.waitFor("never", { signal: AbortSignal.abort() }),
    { code: "aborted" },
  );
});

test("a registry crash preserves the names of live actors, and watchers see no change", async (t) => {
  const system = await withSystem(t);
  const refs = await Promise.all(["n/1", "n/2", "n/3"].map((name) => spawnEcho(system, { name })));
  const events: string[] = [];
  system.registry.watch({ prefix: "n/" }, (event) => {
    events.push(event.type === "synced" ? "synced" : `${event.type} ${event.entry.name}`);
  });
  await eventually("synced", () => events.at(-1) === "synced");
  for (let round = 0; round < 3; round++) {
    const node = await registryNode(system);
    assert.ok(node !== undefined && system.terminate(node));
    // Asked while there is none: it waits for the next one.
    const listed = await system.registry.list({ prefix: "n/" });
    assert.deepEqual(listed.map(({ ref }) => ref.id), refs.map(({ id }) => id));
  }
  const [first] = refs;
  assert.ok(first !== undefined);
  await system.kill(first);
  await eventually("the one real change", () => events.length === 5);
  assert.deepEqual(events.slice(4), ["unregistered n/1"]);
});

test("crashRegistry() rejects if the registry is stopped", async (t) => {
  const system = await withSystem(t);
  await system.stopRegistry();
  await assert.rejects(system.crashRegistry(), {
    code: "invalid_option",
    message: /startRegistry\(\)/,
  });
  await system.startRegistry();
  await system.crashRegistry();
});
