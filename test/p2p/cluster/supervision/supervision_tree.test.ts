import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type ActorContext, KILLED, NoProcError } from "../../../../src/actors/mod.ts";
import { actor, child, createCluster, fromModule } from "../../../../src/mod.ts";
import { SupervisionTree } from "../../../../src/p2p/cluster/supervision/supervision_tree.ts";
import { simulate } from "../../../../src/testing.ts";
import { fixture } from "../../../actors/runtime/support.ts";
import { listDown } from "./support.ts";

const [ROOT, PEERS, CHILDREN] = ["troupe.root", "p2p.supervisor", "p2p.children"];
const echo = actor((_ctx, args: unknown) => ({ args: () => args }));

function specOf(id: string): ReturnType<typeof child> {
  return child({ id, name: id, start: echo, args: "first" });
}

/** Runs a tree whose two peers are trivial actors. */
async function startTree(options: object, isInNetwork = false) {
  const settings = { args: "first", areFoldersKnown: !isInNetwork };
  const context = {
    peers: ["a", "b"],
    options,
    specs: {
      childSpec(id: string) {
        assert.ok(settings.areFoldersKnown);
        return specOf(id);
      },
      updateArgs: () => settings.args,
    },
    lifecycle: {
      isHeld: () => false,
      start: (id: string) => tree.ask(ROOT, (ask) => ask.startChild(specOf(id))),
    },
    ownActors: { isHeld: () => false },
    ...(isInNetwork &&
      { faultAgent: { spec: specOf("agent") }, network: { spec: specOf("gateway") } }),
  };
  const tree = new SupervisionTree(context as never);
  const world = await simulate({ seed: 1, root: tree.createRoot() });
  const { registry } = world.system;
  Object.assign(context, { registry });
  return {
    tree,
    world,
    settings,
    /** Returns the IDs in start order. */
    async listRunning(supervisor: string): Promise<string[]> {
      const children = await tree.ask(supervisor, (ask) => ask.whichChildren());
      return children.filter(({ ref }) => typeof ref === "object").map(({ id }) => id).reverse();
    },
    /** Returns the arguments of the peer's next instance. */
    async crash(id: string): Promise<unknown> {
      await world.system.kill(await registry.waitFor(id));
      return await registry.via(id).ask.args();
    },
    [Symbol.asyncDispose]: () => world.close(),
  };
}

describe("SupervisionTree", () => {
  const shapes = [
    { title: "no options", options: {}, branches: ["a", "b"] },
    { title: "supervisor", options: { supervisor: {} }, branches: [PEERS] },
    { title: "children", options: { children: [specOf("own")] }, branches: [PEERS, CHILDREN] },
  ];

  for (const { title, options, branches } of shapes) {
    it(`starts its branches, and restarts a peer with its current settings (${title})`, async () => {
      await using running = await startTree(options);
      assert.deepEqual(await running.listRunning(ROOT), branches);
      assert.deepEqual(await running.listRunning(running.tree.peerSupervisor), ["a", "b"]);
      running.settings.args = "changed";
      assert.equal(await running.crash("a"), "changed");
    });

    it(`starts no peer until the machine has entered its network (${title})`, async () => {
      await using running = await startTree(options, true);
      assert.deepEqual(await running.listRunning(ROOT), ["agent", "gateway"]);
      running.settings.areFoldersKnown = true;
      await running.tree.startInNetwork();
      assert.deepEqual(await running.listRunning(ROOT), ["agent", "gateway", ...branches]);
      assert.equal(await running.world.system.registry.via("b").ask.args(), "first");
    });
  }

  it("announces the threads of the peers, so that they start in parallel", () => {
    const start = fromModule(fixture("counter.ts"));
    const specs = { childSpec: (id: string) => child({ id, start, placement: "thread" }) };
    for (const { options } of shapes) {
      const tree = new SupervisionTree({ peers: ["a", "b"], specs, options } as never);
      assert.equal(tree.createRoot().threads?.length, 2);
    }
  });

  it("allows 60 restarts for each peer by default", async () => {
    await using running = await startTree({ supervisor: {} });
    const { system } = running.world;
    let hasGivenUp = false;
    system.on("supervisor.gave_up", () => void (hasGivenUp = true));
    for (let i = 0; i < 120; i++) await running.crash("a");
    assert.equal(hasGivenUp, false);
    await running.crash("a");
    assert.equal(hasGivenUp, true);
  });

  it("repeats a request only if a branch has exited and the cluster is still running", async () => {
    const ending = new AbortController();
    const registry = { via: () => ({ with: () => ({}) }) };
    const pauses: number[] = [];
    const sleep = (ms: number) => pauses.push(ms);
    const tree = new SupervisionTree({ registry, ending, sleep } as never);
    const failOnce = (name: string, error: Error) => {
      let attempts = 0;
      return tree.ask(
        name,
        () => ++attempts === 1 ? Promise.reject(error) : Promise.resolve("reply"),
      );
    };
    const exited = new NoProcError(PEERS, "countChildren", KILLED, "no");
    assert.equal(await failOnce(PEERS, exited), "reply");
    assert.deepEqual(pauses, [50]);
    await assert.rejects(failOnce(ROOT, exited), exited);
    await assert.rejects(failOnce(PEERS, new Error("no such child")), /no such child/);
    ending.abort(new Error("closed"));
    await assert.rejects(failOnce(PEERS, exited), /closed/);
  });
});

describe("the supervision of a cluster", () => {
  const SIMULATED = { runtime: "simulation", peers: 2, seed: 1 } as const;
  const children = [child({ id: "id", name: "own", start: echo, args: "running" })];

  it("counts only the crashes within periodMs toward the intensity", async () => {
    const supervisor = { intensity: 1, periodMs: 1_000 };
    await using cluster = await createCluster({ ...SIMULATED, supervisor });
    await cluster.crash(1);
    await cluster.time.sleep(2_000);
    await cluster.crash(2);
    assert.deepEqual(listDown(cluster), ["peer-2"]);
  });

  it("supervises an own actor again after restart()", async () => {
    await using cluster = await createCluster({ ...SIMULATED, children });
    await cluster.stop("own");
    await cluster.restart("own");
    assert.equal(await cluster.crash("id"), "own");
    assert.equal(await cluster.registry.via("own").ask.args(), "running");
  });

  it("completes restart() if a new supervisor starts the actor, and reports a failed start", async () => {
    let onStart = (_ctx: ActorContext): unknown => undefined;
    const start = actor(async (ctx) => {
      await onStart(ctx);
      return { ping: () => "pong" };
    });
    await using cluster = await createCluster({
      ...SIMULATED,
      children: [child({ id: "own", name: "own", start })],
    });
    const supervisor = await cluster.registry.waitFor(CHILDREN);
    onStart = (ctx) => {
      onStart = () => {};
      return ctx.kill(supervisor);
    };
    await cluster.restart("own");
    assert.equal(await cluster.registry.via("own").ask.ping(), "pong");
    onStart = () => Promise.reject(new Error("no database"));
    await assert.rejects(cluster.restart("own"), /no database/);
  });

  it("crashes a restarting supervisor only after it has started the peers", async () => {
    await using cluster = await createCluster({ ...SIMULATED, supervisor: { intensity: 0 } });
    await cluster.crash(1);
    const affected: unknown[] = [];
    cluster.on("fault.supervisor", ({ data }) => void affected.push(data.peers));
    await cluster.crashSupervisor();
    assert.deepEqual(affected, [cluster.peers]);
  });

  it("reports each fault with the actors that it affects", async () => {
    await using cluster = await createCluster({ ...SIMULATED, children });
    await cluster.stop(2);
    cluster.faults.disk(2, { failing: true });
    const faults: unknown[] = [];
    cluster.on("*", ({ kind, data }) => {
      if (kind.startsWith("fault.")) faults.push([kind, data.peers, data.how]);
    });
    await cluster.crash("own");
    await cluster.restart("own");
    await cluster.crashSupervisor();
    assert.deepEqual(faults, [
      ["fault.crash", ["own"], "terminate"],
      ["fault.restart", ["own"], undefined],
      ["fault.supervisor", ["peer-1"], undefined],
    ]);
  });
});
