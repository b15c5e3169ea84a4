import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, writeYaml } from "../../../src/lab.ts";
import { weakerSchedules } from "../../../src/lab/shrink/weaken.ts";
import { play } from "../core/faults/support.ts";

const parse = (settings: string) => parseScenario(`scenario: a\ncluster: { ${settings} }`);

// The same seed has the same first winner, so at least one of these peers needs a handover.
for (const [tracker, id] of [["2", "peer-2"], ["peer-3", "peer-3"]]) {
  test(`cluster.tracker makes ${id} the tracker, and only its crash is measured`, async () => {
    const { result: { stats, notes, verdict } } = await play(
      ["at: 0s, do: crash, who: tracker, stay: true"],
      `cluster: { peers: 3, tracker: ${tracker} }`,
    );
    assert.deepEqual(stats.failovers.map(({ lost }) => lost), [id]);
    assert.deepEqual([stats.spurious, notes, verdict], [0, undefined, "pass"]);
    // The new tracker gets its lease at most one latency after the peers follow it.
    assert.ok(stats.unavailable <= stats.failovers[0]!.all + 0.5);
  });
}

test("cluster.tracker must be one voter", async () => {
  for (const tracker of ["0", "4", "1.5", "1..2", "follower", "[1]"]) {
    await assert.rejects(parse(`voters: 3, tracker: ${tracker}`), /tracker/, tracker);
  }
});

test("a schedule with cluster.tracker shrinks to valid files", async () => {
  const { schedule } = await parse("tracker: 4");
  for (const { item } of weakerSchedules(schedule)) {
    assert.deepEqual((await parseScenario(await writeYaml(item))).schedule.cluster, item.cluster);
  }
});
