// The fault `bandwidth` in simulation.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, createCluster } from "../../../../src/mod.ts";
import { runSchedule, type TraceLine } from "../../../../src/lab/run/mod.ts";
import { concretise } from "../../../../src/lab/core/faults/fired_faults.ts";
import { parseScenario } from "../../../../src/lab/scenario/mod.ts";
import { peer as builtInPeer } from "../../../../src/p2p/peer/peer.ts";
import { createFiles, FOLDER, MIB, OWNER } from "../../../support/crowd.ts";
import { startCrowd } from "../../peer/download/crowd_world.ts";

const NO_LIMITS = { upBytesPerSecond: Infinity };

it("a line carries a cancelled request's reply, and lets other messages pass", async () => {
  await using crowd = await startCrowd({ peers: 3, mib: 0.5, limits: NO_LIMITS });
  const { cluster } = crowd;
  cluster.faults.begin("bandwidth", OWNER, { up: MIB / 4 });
  const [start, cancel] = [cluster.time.now(), new AbortController()];
  const cancelled = crowd.download("peer-2", { signal: cancel.signal });
  await cluster.time.sleep(100);
  cancel.abort();
  await assert.rejects(cancelled);
  assert.equal((await cluster.peer("peer-3").search(`${FOLDER}/0`)).length, 1);
  assert.ok(cluster.time.now() - start < 200);
  await crowd.download("peer-3");
  assert.ok(cluster.time.now() - start >= 3_000);
});

it("a custom peer can pass its arguments to another actor", async () => {
  const ids: string[] = [];
  const helper = actor((_ctx, { id }: { id: string }) => ({ id: () => id }));
  const peer = actor(async (ctx, args: { id: string }) => {
    ids.push(await (await ctx.spawn(helper, args)).ask.id());
    return {};
  });
  await using _ = await createCluster({ runtime: "simulation", peers: 2, peer: peer as never });
  assert.deepEqual(ids.sort(), ["peer-1", "peer-2"]);
});

it("a line slows down a custom peer that copies its arguments", async () => {
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 2,
    peer: { ...builtInPeer, init: (ctx, args) => builtInPeer.init(ctx, { ...args }) },
    files: { [OWNER]: createFiles(MIB / 2, 1) },
  });
  cluster.faults.begin("bandwidth", OWNER, { up: MIB / 4 });
  const { ms } = await cluster.peer(2).download(`${FOLDER}/0`);
  assert.ok(ms >= 2_000, `${ms} ms`);
});

it("faults.begin() names an invalid rate", async () => {
  await using crowd = await startCrowd({ peers: 2, mib: 0.01 });
  for (const down of [0, -1, NaN, Infinity, "1MiB/s"]) {
    assert.throws(() => crowd.cluster.faults.begin("bandwidth", OWNER, { down } as never), {
      message: /down.*bytes per second/,
    });
  }
  assert.deepEqual(crowd.cluster.faults.active(), []);
});

describe("bandwidth in a scenario file", () => {
  const parse = (keys: string) =>
    parseScenario(
      `scenario: lines\ncluster: { peers: 3 }\nuntil: 200ms\nfaults:\n  - { at: 10ms, do: bandwidth, ${keys} }`,
    );

  it("draws each peer's rate from a range, and a replay gets the same rates", async () => {
    const { schedule } = await parse("who: all, up: 1..2MiB/s, down: 64KiB/s");
    const run = async (plan: typeof schedule) => {
      const events: TraceLine[] = [];
      const onLine = (line: TraceLine) =>
        void (line.kind === "fault.bandwidth" && events.push(line));
      const { fired: faults } = await runSchedule(plan, { seed: 1, mode: "sim", onLine });
      return { faults, rates: events.map(({ data }) => [data.up, data.down]) };
    };
    const { faults, rates } = await run(schedule);
    assert.equal(new Set(rates.map(([up]) => up)).size, 3);
    assert.ok(rates.every(([up, down]) => up >= MIB && up <= 2 * MIB && down === 65_536));
    assert.deepEqual((await run(concretise(schedule, faults))).rates, rates);
  });

  it("names the key of a wrong value", async () => {
    for (const value of ["fast", "0", "8Mb/s", "1MiB/s..x"]) {
      await assert.rejects(parse(`down: ${value}`), { message: /\bdown\b/ }, value);
    }
    await assert.rejects(parse("who: all"), { message: /up.*down/ });
  });
});
