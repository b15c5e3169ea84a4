// Runs a copy of .ci/run in a project whose build and tests are stubs.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { describe, it } from "node:test";
import { root } from "../root.ts";
import { tempDir } from "./temp_dir.ts";

const PASSING_TESTS = "printf 'ℹ known_issues 2\\n3 passed, 0 failed\\n'";

describe(".ci/run", { skip: process.platform !== "linux" }, () => {
  it("counts known issues apart from the tests that pass", async () => {
    const { status, stdout } = await run(["test", "slow"]);
    assert.equal(status, 0, stdout);
    assert.match(stdout, /slow: 3 passed, 0 failed, 2 known issues\n[^]*\n6 passed, 0 failed\n$/);
  });

  it("lists the costliest files below the time of each stage", async () => {
    const list = "Costliest files (elapsed time):\n  9.5 s  a.test.ts\n  2.0 s  b.test.ts\n";
    const { stdout } = await run(["test", "slow"], { test: `echo '${list}'; ${PASSING_TESTS}` });
    assert.match(
      stdout,
      /^stage test: \d+ s\n.*3 passed.*\n +Costliest.*\n +9.5 s +a.*\n +2.0 s +b.*\nstage slow: /m,
    );
  });

  it("includes the costly tests in npm test", async () => {
    const test = `[ "$TEST_COSTLY" = 1 ] && ${PASSING_TESTS}`;
    const { status, stdout } = await run(["test"], { test });
    assert.equal(status, 0, stdout);
  });

  it("runs the demo on Node once in a full run", async () => {
    const { stdout } = await run([]);
    assert.equal(stdout.match(/^== .*: npm start$/gm)?.length, 1, stdout);
  });

  it("runs the tests that the stage slow omits in the stage elections", async () => {
    const { stdout } = await run(["slow", "elections"]);
    const omitted = stdout.match(/(?<=--except=)\S+/g)!;
    assert.ok(stdout.includes(`scripts/test.mjs ${omitted.join(" ")}\n`), stdout);
  });

  it("finishes all steps and stages before it reports the failures", async () => {
    const { status, stdout } = await run(["static", "test", "slow"], {
      "run lint": "echo unused variable; exit 1",
      "run purity": "exit 3",
      "test": "echo 1 passed, 2 failed; exit 1",
    });
    assert.equal(status, 1, stdout);
    assert.match(stdout, /FAILED: lint .*\n +unused variable\nFAILED: purity [^]*FAILED: tests/);
    assert.match(stdout, /\n4 passed, 2 failed\n$/);
  });

  it("repeats the report of the first failed test at the end", async () => {
    const report = "test/a.test.ts: ✖ adds\n  expected 2\n✔ test/b.test.ts";
    const test = `echo '${report}'; seq 100; echo 1 passed, 1 failed; exit 1`;
    const { stdout } = await run(["test"], { test });
    assert.match(stdout, /✖ adds\n +expected 2\n1 passed, 1 failed\n$/);
  });

  for (
    const [fault, commands, passed] of [
      ["the build fails", { "run build": "exit 1" }, 0],
      ["the demo fails", { "start": "exit 1" }, 3],
      ["a stage runs no test", { "test": "true" }, 0],
    ] as const
  ) {
    it(`fails if ${fault}`, async () => {
      const { status, stdout } = await run(["test"], commands);
      assert.equal(status, 1, stdout);
      assert.ok(stdout.endsWith(`\n${passed} passed, 1 failed\n`), stdout);
    });
  }

  it("stops at once on an older Node", async () => {
    const { status, stdout } = await run(["test"], { "scripts/build/old_node.mjs": "exit 1" });
    assert.deepEqual([status, stdout], [1, ""]);
  });
});

/** `commands` maps the arguments of `npm` or `node` to the shell code that runs instead. */
async function run(stages: readonly string[], commands: Record<string, string> = {}) {
  await using project = await tempDir();
  cpSync(join(root(), ".ci"), join(project.path, ".ci"), { recursive: true });
  const stub = `#!/bin/sh
    case "$*" in
      ${Object.entries(commands).map(([args, code]) => `"${args}") ${code} ;;`).join("\n")}
      test | scripts/test.mjs*) ${PASSING_TESTS} ;;
    esac`;
  for (const program of ["npm", "node"]) {
    await project.write(program, stub);
    chmodSync(join(project.path, program), 0o755);
  }
  return spawnSync("bash", [".ci/run", ...stages], {
    cwd: project.path,
    env: { ...process.env, TEST_COSTLY: "0", PATH: `${project.path}:${process.env["PATH"]}` },
    encoding: "utf8",
  });
}
