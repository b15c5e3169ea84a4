import assert from "node:assert/strict";
import { cp, rename, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { amiss, examples, OTHERWISE } from "./cli_examples.ts";
import { check, createExampleSandbox } from "./cli_sandbox.ts";
import { typeHere } from "./here.ts";
import type { Sandbox } from "./shell.ts";

/** The first of these asks for runs that are kept. */
const OF_RUNS = /^troupe (play latest|replay|runs) /;

const BROKEN = `scenario: broken
cluster: { peers: 3, protocol: seed-literal, unsafe: true }
faults:
  - { at: 100ms, do: link, who: all, to: all, jitter: 30ms, loss: 0.3, reorder: 0.5 }
  - { at: every 100ms, do: campaign, who: all }
expect: { always: [one-winner-per-epoch] }
until: 10s
`;

/** Two kept runs that failed, under the names that the examples have for runs. */
async function keepRuns(sandbox: Sandbox): Promise<void> {
  await writeFile(join(sandbox.path, "broken.yaml"), BROKEN);
  const made = await typeHere("troupe run broken.yaml --seed 67 --runs 2 --json", sandbox);
  const runs = join(sandbox.path, ".troupe", "runs");
  await rename(join(sandbox.path, JSON.parse(made.stdout).folder), join(runs, "1128-105012-a"));
  await cp(join(runs, "1128-105012-a"), join(runs, "1128-110000-b"), { recursive: true });
  await rm(join(runs, "latest"), { force: true });
  await symlink("1128-110000-b", join(runs, "latest"));
}

async function checkGroup(group: string, t: TestContext): Promise<void> {
  await using dir = await tempDir();
  const sandbox = await createExampleSandbox(dir.path);
  let kept = false;
  try {
    for (const line of examples.get(group) ?? []) {
      if (!kept && OF_RUNS.test(`${line} `)) {
        await keepRuns(sandbox);
        kept = true;
      }
      await check(line, sandbox, t);
    }
  } finally {
    // What ran in the background.
    await typeHere("troupe down --all -q", sandbox);
  }
}

describe("the examples of docs/reference/cli.md", () => {
  it("are all parsed, and every special case refers to an existing example", () => {
    const all = [...examples.values()].flat();
    assert.ok(all.length >= 70, `${all.length} examples`);
    assert.deepEqual(Object.keys(OTHERWISE).filter((line) => !all.includes(line)), []);
  });

  // One after another, because a command that computes would stall the others in this process.
  for (const group of ["Run", "Results", "Check", "Setup and help"]) {
    it(
      `behave as documented in the section ${group}`,
      { skip: NEEDS_BASH },
      (t) => checkGroup(group, t),
    );
  }

  it("print only JSON fields that the JSON section documents", {
    skip: NEEDS_BASH,
  }, async (t) => {
    await using dir = await tempDir();
    const sandbox = await createExampleSandbox(dir.path);
    const lines = [
      "run x.yaml",
      "run x.yaml --seed 2",
      "compare --metric messages",
      "report",
      "explain lease",
    ];
    for (const line of lines) await check(`troupe ${line} --json`, sandbox, t);
  });

  it("fail the check if their output is unexpected", () => {
    assert.equal(amiss("troupe ps --json", '{"v":1}\n{"v":1}\n'), undefined);
    assert.match(amiss("troupe ps --json", '{"v":1}\nhello\n') ?? "", /hello/);
    assert.match(
      amiss("troupe ps --json", '{"v":1,"clusters":[],"weather":1}') ?? "",
      /of weather$/,
    );
    assert.match(amiss("troupe ps", "") ?? "", /something/);
    assert.match(amiss("troupe schema > x", "{}") ?? "", /nothing/);
  });
});
