import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";

type Member = { send(method: "vote" | "ping"): void; vote(): void; ping(): void; read(): string[] };

const member = actor((ctx): Member => {
  const received: string[] = [];
  return {
    send: (method) => ctx.registry.via<Member>("b").tell[method](),
    vote: () => void received.push("vote"),
    ping: () => void received.push("ping"),
    read: () => received,
  };
});

async function startPair(unorderedLinks: boolean) {
  const children = ["a", "b"].map((id) =>
    child({ id, name: id, start: member, placement: "thread" })
  );
  const world = await simulate({ seed: 1, root: supervisor({}, children), unorderedLinks });
  return Object.assign(world, {
    send: (method: "vote" | "ping") => world.registry.via<Member>("a").ask.send(method),
    read: () => world.advance(1_000).then(() => world.registry.via<Member>("b").ask.read()),
  });
}

test("a delayed call holds up later messages only if its fault is ordered", async () => {
  for (const ordered of [false, true]) {
    await using world = await startPair(false);
    world.faults.link(["a"], ["b"], { only: ["vote"], delay: 200, ordered });
    for (const method of ["ping", "vote", "ping"] as const) await world.send(method);
    await world.advance(100);
    const early = await world.registry.via<Member>("b").ask.read();
    assert.deepEqual(early, ordered ? ["ping"] : ["ping", "ping"]);
    assert.equal((await world.read()).indexOf("vote"), ordered ? 1 : 2);
  }
});

test("an ordered fault cannot hold calls", async () => {
  await using world = await startPair(false);
  const fault = { only: ["vote"], held: true, ordered: true };
  assert.throws(() => world.faults.link(["a"], ["b"], fault), /ordered.*Use `delay`/);
});

test("a late tell reaches its receiver's successor only on unordered links", async () => {
  const cases = [
    [{ delay: 200 }, ["vote"]],
    [{ held: true }, ["vote"]],
    [{ delay: 200, duplication: 1 }, ["vote", "vote"]],
  ] as const;
  for (const [fault, expected] of cases) {
    for (const unorderedLinks of [false, true]) {
      await using world = await startPair(unorderedLinks);
      await world.send("ping");
      await world.advance(10);
      world.faults.link(["a"], ["b"], fault).after(300);
      await world.send("vote");
      await world.faults.crash("b");
      assert.deepEqual(await world.read(), unorderedLinks ? expected : [], JSON.stringify(fault));
    }
  }
});

test("a late tell is lost if no successor runs when it arrives", async () => {
  await using world = await startPair(true);
  await world.send("ping");
  await world.advance(10);
  world.faults.link(["a"], ["b"], { delay: 200 });
  await world.send("vote");
  await world.faults.crash("b", { for: 400 });
  assert.deepEqual(await world.read(), []);
});
