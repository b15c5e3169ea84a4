import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { noBrowser, openPage } from "../support/browser.ts";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { runInProject } from "./deno_project.ts";
import { createSandbox, typeLine } from "./shell.ts";
import { ON_DENO, ROOT, troupe } from "./troupe.ts";
import { missingFrom, type Shown, type Task, tasksOf } from "./tutorial.ts";

const PAGE = new URL("docs/how-to/test_your_own_protocol.md", ROOT);

type TestFile = Exclude<Task, Shown>;

const findExample = (name: string): string =>
  fileURLToPath(new URL(`examples/protocols/${name}`, ROOT));

test("the commands of the guide to protocols print what it shows", {
  skip: NEEDS_BASH || ON_DENO,
}, async () => {
  await using dir = await tempDir();
  const sandbox = await createSandbox(dir.path);
  await mkdir(join(dir.path, "node_modules"));
  await symlink(fileURLToPath(ROOT), join(dir.path, "node_modules", "troupe"), "junction");
  await writeFile(join(dir.path, "package.json"), '{ "type": "module" }');
  const tasks = tasksOf(await readFile(PAGE, "utf8")) as Shown[];
  const { file, text } = tasks.pop() as unknown as TestFile;
  assert.equal(tasks.length, 8);
  for (const { command, exit, prints } of tasks) {
    const { code, output } = await typeLine(command.replace(/^npx /, ""), sandbox);
    assert.equal(code, exit, `$ ${command}\n${output}`);
    assert.equal(missingFrom(output, prints), undefined, `$ ${command}\n${output}`);
  }
  await dir.write(file, text);
  // A test runner reports to its parent if it inherits this variable.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const args = ["--test", "--test-reporter=tap", file];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: dir.path, env });
  assert.match(stdout, /^# pass 2$/m);
});

test("the guide's test file runs under deno test", { skip: !ON_DENO }, async () => {
  const { file, text } = tasksOf(await readFile(PAGE, "utf8")).at(-1) as TestFile;
  const scenario = await readFile(findExample("raft.yaml"), "utf8");
  const { stdout } = await runInProject(["test", "-A", file], {
    [file]: text.replace(/runs: \d+/g, "runs: 2"),
    "raft.js": await readFile(findExample("raft.js"), "utf8"),
    "raft.yaml": scenario,
    "small.yaml": scenario.replace("bug: none", "bug: longest-log"),
  });
  assert.match(stdout, /2 passed \| 0 failed/);
});

test("the protocols pass on real threads", async () => {
  await using dir = await tempDir();
  const patient = ["--live", "--set", "expect.eventually={ unblocked: 60s }"];
  for (
    const args of [
      [findExample("broadcast.yaml"), "--live", "--set", "params.nodes=3"],
      [findExample("commit.yaml"), ...patient],
      [findExample("raft.yaml"), "--live", "--set", "expect.eventually={ recovers: 60s }"],
    ]
  ) {
    const { code, output } = await troupe(["run", ...args], dir.path);
    assert.equal(code, 0, output);
  }
});

test("a saved diagram shows the blocked commit", { skip: noBrowser || ON_DENO }, async () => {
  await using dir = await tempDir();
  await troupe(["run", findExample("commit_crash.yaml"), "--set", "params.bug=true"], dir.path);
  await troupe(["report", "--out", "report.html"], dir.path);
  await using opened = await openPage(join(dir.path, "report.html"));
  const { page, wrong } = opened;
  const download = page.waitForEvent("download");
  await page.locator("#messages").getByRole("button", { name: "Save as SVG" }).click();
  const file = join(dir.path, "messages.svg");
  await (await download).saveAs(file);
  await using image = await openPage(file);
  assert.match(
    (await image.page.locator("svg > g text, svg > g > text").allTextContents()).join("\n"),
    /all-voted[^]*crashes[^]*restarts\nnothing happens for [\d.]+ s\nThe check unblocked fails/,
  );
  assert.deepEqual([wrong, image.wrong], [[], []]);
});
