import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { readScenario, runSchedule, type TraceLine } from "../../src/lab.ts";
import { ROOT } from "../docs/troupe.ts";

async function run(file: string, set: Record<string, string>, seed = 1) {
  const path = fileURLToPath(new URL(`examples/elections/${file}`, ROOT));
  const { schedule } = await readScenario(path, { set });
  const follows = new Map<unknown, unknown>();
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine): void => {
    lines.push(line);
    if (line.kind === "leader") follows.set(line.data!["actor"], line.data!["leader"]);
  };
  const { verdict, stats } = await runSchedule(schedule, { seed, mode: "sim", onLine });
  assert.equal(verdict, "pass");
  const samples = stats.samples!;
  const total = (name: string): number => samples[name]!.values[0]!;
  const leaders = [...new Set(follows.values())];
  return { failover: samples["failover"]!, total, leaders, lines, stats };
}

for (const algorithm of ["raft", "bully", "ring"]) {
  test(`the ${algorithm} example agrees on one leader after each kind of fault`, async () => {
    for (const [seed, verb] of ["crash", "pause", "partition"].entries()) {
      const { failover, leaders } = await run("algorithms.yaml", {
        "params.algorithm": algorithm,
        faults: `[{ at: 1s, do: ${verb}, who: leader, for: 1s }]`,
        until: "3s",
      }, seed);
      assert.ok(
        failover.values[0]! > 75 && failover.values[0]! < 700,
        `${verb}: ${failover.values}`,
      );
      assert.deepEqual(failover.unfinished, []);
      assert.equal(leaders.length, 1, `${verb}: ${leaders}`);
      assert.match(String(leaders[0]), algorithm === "raft" ? /node-\d/ : /node-5/);
    }
  });

  test(`in a partition, the ${algorithm} example has two leaders`, async () => {
    const { total } = await run("partition.yaml", { "params.algorithm": algorithm });
    assert.ok(total("several-leaders") > 1_500);
    assert.equal(total("spurious"), 0);
    if (algorithm === "raft") assert.equal(total("split-brain"), 0);
    else assert.ok(total("split-brain") > 1_500);
  });
}

for (const algorithm of ["bully", "ring"]) {
  test(`without faults, ${algorithm} elects the highest ID in one election`, async () => {
    for (const nodes of [1, 2, 5, 9]) {
      const { leaders, total, stats } = await run("algorithms.yaml", {
        "params.algorithm": algorithm,
        "params.nodes": String(nodes),
        faults: "[]",
        until: "1s",
      });
      assert.deepEqual(leaders, [`node-${nodes}`]);
      assert.deepEqual([total("spurious"), stats.system!.deadLetters], [0, undefined]);
    }
  });

  test(`the last survivor of ${algorithm} finishes its failover`, async () => {
    const { failover } = await run("algorithms.yaml", {
      "params.algorithm": algorithm,
      "params.nodes": "3",
      faults: "[{ at: 1s, do: crash, who: [node-2, node-3], stay: true }]",
    });
    assert.deepEqual([failover.values.length, failover.unfinished], [1, []]);
  });
}

test("a ring's election takes 2n - 1 hops if the highest ID's successor starts it", async () => {
  const set = { "params.algorithm": "ring", "params.nodes": "24", faults: "[]", until: "700ms" };
  const { total, leaders } = await run("algorithms.yaml", set);
  assert.deepEqual([total("messages.election"), leaders], [47, ["node-24"]]);
});

test("bully's members never follow different leaders if they only crash and restart", async () => {
  for (const seed of [1, 2, 3]) {
    const { lines, total } = await run("algorithms.yaml", {
      "params.algorithm": "bully",
      faults: "[{ at: every 700ms..900ms, do: crash, who: leader, for: 400ms }]",
      until: "4s",
    }, seed);
    assert.equal(total("several-leaders"), 0);
    const follows = new Map<unknown, unknown>();
    for (const { kind, t, data = {} } of lines.toSorted((a, b) => a.t - b.t)) {
      if (kind === "actor.exited") follows.delete(data["actor"]);
      if (kind === "leader") follows.set(data["actor"], data["leader"]);
      const leaders = new Set([...follows.values()].filter((leader) => leader !== null));
      assert.ok(leaders.size <= 1, `seed ${seed} at ${t} ms: ${[...leaders]}`);
    }
  }
});

test("Raft has at most one leader per term under crashes, loss and duplication", async () => {
  let terms = 0;
  for (const seed of [1, 2, 3]) {
    const { lines } = await run("algorithms.yaml", {
      "params.randomness": "30",
      faults: `[{ at: 0s, do: link, who: all, to: all, loss: 30%, duplicate: 30% },
        { at: every 100ms..300ms, do: crash, who: one }]`,
      until: "4s",
    }, seed);
    const leaderOfTerm = new Map<string, string>();
    const messages = lines.filter(({ kind }) => kind !== "deadletter");
    for (const { data } of messages.filter(({ data }) => data?.["method"] === "heartbeat")) {
      const [, term, leader] = /heartbeat\((\d+), (\d+)\)/.exec(String(data!["text"]))!;
      assert.equal(leaderOfTerm.get(term!) ?? leader, leader, `seed ${seed}, term ${term}`);
      leaderOfTerm.set(term!, leader!);
    }
    terms += leaderOfTerm.size;
  }
  assert.ok(terms > 10, `${terms} terms had a leader`);
});

test("one broken link makes Raft's leaders depose each other again and again", async () => {
  const { total } = await run("algorithms.yaml", {
    "params.nodes": "3",
    faults: "[{ at: 500ms, do: link, who: leader, to: node-2, both: true, block: true, for: 2s }]",
    until: "3s",
  });
  assert.ok(total("spurious") >= 4, `${total("spurious")} elections`);
  assert.ok(total("several-leaders") < total("spurious") * 100);
});

test("without randomness, Raft's failover is a lower bound of over 10 s", async () => {
  const { failover } = await run("raft_timeouts.yaml", { "params.randomness": "0" });
  assert.deepEqual(failover.values, []);
  assert.ok(failover.unfinished[0]! > 10_000);
});
