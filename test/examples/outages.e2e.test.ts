import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import type { Schedule, TraceLine } from "../../src/lab.ts";
import { parseScenario, readScenario, runSchedule, writeYaml } from "../../src/lab.ts";
import { RunHistory } from "../../src/web/page/history/history.ts";

/** The folder of the sources, whether this runs from there or compiled. */
let root = dirname(fileURLToPath(import.meta.url));
while (!existsSync(join(root, "package.json"))) root = dirname(root);
const folder = join(root, "examples", "outages");
const manual = readFileSync(join(folder, "README.md"), "utf8");

/**
 * Runs `schedule`, sees that all of its notes are said in their order, and gives the checks that
 * did not pass.
 */
async function amiss(schedule: Schedule, seed: number): Promise<string[]> {
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine) => void lines.push(line);
  const { checks } = await runSchedule(schedule, { seed, mode: "sim", onLine });
  const peers = Array.from({ length: schedule.cluster.peers! }, (_, i) => `peer-${i + 1}`);
  const history = new RunHistory(peers, schedule.notes);
  history.add(lines, Infinity);
  const said = history.notes.map(({ say }) => say);
  assert.deepEqual(said, schedule.notes?.map(({ say }) => say));
  assert.match(said.at(-1)!, /\?$/);
  return checks.filter(({ verdict }) => verdict !== "pass")
    .map(({ check, verdict }) => `${check.split(" ")[0]} ${verdict}`);
}

for (const name of readdirSync(folder).filter((name) => name.endsWith(".yaml"))) {
  test(`${name} fails without its rule and passes with it`, async () => {
    const { schedule, without, after, runs, warnings } = await readScenario(join(folder, name));
    assert.deepEqual(warnings, []);
    assert.deepEqual(await amiss(without!.schedule, runs.seed!), [
      `${without!.schedule.fails} fail`,
    ]);
    assert.deepEqual(await amiss(schedule, runs.seed!), []);
    assert.ok(manual.includes(name) && manual.includes(after!.report));

    const again = await parseScenario(await writeYaml(without!.schedule));
    assert.deepEqual(again.schedule, without!.schedule);
  });
}

test("parseScenario() reports errors in the without section with their location", async () => {
  const wrong = (without: string) =>
    parseScenario(
      `scenario: x\nfaults: [{ at: 1s, do: crash, who: peer-4 }]\nwithout: { rule: y, ${without} }`,
    );
  await assert.rejects(
    wrong("cluster: { mutant: none }, fails: agreed"),
    /:3:\d+.*without\.cluster: mutant is "none"/s,
  );
  await assert.rejects(
    wrong("cluster: {}, fails: agred"),
    /without\.fails: unknown check "agred"/,
  );
  await assert.rejects(
    wrong("cluster: { peers: 3 }, fails: agreed"),
    /without\.cluster: .*"peer-4"/,
  );
});

test("parseScenario() rejects a report URL that is not a web address", async () => {
  await assert.rejects(
    parseScenario("scenario: x\nafter: { what: y, report: 'javascript:1' }"),
    /after\.report/,
  );
});
