import assert from "node:assert/strict";
import { test } from "node:test";
import { LocalFaultCommands } from "../../../src/cli/faults/fault_commands.ts";
import { createCluster } from "../../../src/mod.ts";
import { listActiveFaults } from "../../../src/web/page/history/active_faults.ts";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import { costly } from "../../support/costly.ts";
import { indexEvents } from "./frames.ts";

costly.test("a live cluster's faults are listed as injected, whenever their parts begin", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 5, seed: 1 });
  const commands = new LocalFaultCommands(cluster);
  for (const who of ["peer-1", "peer-2"]) {
    await commands.carryOut({ do: "partition", shape: "isolate", who });
  }
  const listWithGap = (ms: number) => {
    const history = new RunHistory(cluster.peers);
    history.add(
      cluster.faults.active().map(({ id, verb, peers, details }) => (
        { v: 1, seq: id, t: id * ms, kind: `fault.${verb}`, data: { ...details, id, peers } }
      )),
      Infinity,
    );
    return listActiveFaults(history, 10_000);
  };
  for (const ms of [0, 100]) {
    assert.deepEqual(listWithGap(ms).map(({ targets }) => targets), [["peer-1"], ["peer-2"]]);
  }
  await commands.end(listWithGap(100)[0]!.ids);
  assert.deepEqual(listWithGap(100).map(({ targets }) => targets), [["peer-2"]]);
});

test("the cuts that another machine has injected are listed as one fault", () => {
  const cut = (id: number, from: string, to: string) => (
    { kind: "fault.link", data: { id, from: [from], to: [to], blocked: true, by: "hall" } }
  );
  const history = indexEvents(["a", "b"], [cut(1, "a", "b"), cut(2, "b", "a")]);
  assert.deepEqual(listActiveFaults(history, 2).map(({ ids }) => ids), [["1", "2"]]);
});

test("a cluster of 0.13.0 reports no batch, but its isolations are listed as injected", () => {
  const cut = (id: number, t: number, from: string[], to: string[]) => (
    { v: 1 as const, seq: id, t, kind: "fault.link", data: { id, from, to, blocked: true } }
  );
  const history = new RunHistory(["a", "b", "c"]);
  history.add([
    cut(1, 0, ["a"], ["b", "c"]),
    cut(2, 1, ["b"], ["a"]),
    cut(3, 2, ["c"], ["a"]),
    cut(4, 900, ["b"], ["c"]),
  ], Infinity);
  assert.deepEqual(
    listActiveFaults(history, 1_000).map(({ ids, targets }) => [ids, targets]),
    [[["1", "2", "3"], ["a"]], [["4"], ["b", "c"]]],
  );
});
