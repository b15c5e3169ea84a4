import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { parseScenario, runSchedule } from "../../../src/lab.ts";
import { tempDir } from "../../support/temp_dir.ts";

async function runWith(hooks: string, settings: string) {
  await using dir = await tempDir();
  await writeFile(join(dir.path, "rules.mjs"), `export default ({ now }) => ({ ${hooks} });`);
  const text = `scenario: policy
cluster: { peers: 2, files: { per-peer: 1, size: 1000 }, policy: ./rules.mjs, ${settings} }
work: [{ at: 0s, do: download, who: 2 }]
until: 100ms`;
  const { schedule } = await parseScenario(text, { folder: dir.path });
  return await runSchedule(schedule, { seed: 1, mode: "sim" });
}

test("a run notes refusals only if the download does not finish", async () => {
  const { notes } = await runWith("chooseUpload() {}", "voters: 1");
  assert.match(notes![0]!.message, /refused peer-2 at peer-1.*chooseUpload\(\) returns/);
  const late = "chooseUpload: ({ waiting }) => now() > 3_000 ? waiting[0] : undefined";
  assert.equal((await runWith(late, "voters: 1")).notes, undefined);
});

test("a run does not start if the policy vetoes cluster.tracker", async () => {
  const veto = 'supports: ({ candidate }) => candidate === "peer-1"';
  await assert.rejects(runWith(veto, "tracker: 2"), /vetoed peer-2/);
});
