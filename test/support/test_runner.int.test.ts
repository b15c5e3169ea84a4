import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { extname, join } from "node:path";
import process from "node:process";
import { describe, test } from "node:test";
import { root } from "../root.ts";
import { tempDir } from "./temp_dir.ts";

const IS_DENO = "deno" in process.versions;
const IS_BUN = "bun" in process.versions;
const IS_NODE = !IS_DENO && !IS_BUN;

const RUNNER = [...IS_DENO ? ["run", "-A"] : [], "scripts/test.mjs"];

const PREAMBLE = `import process from "node:process";
import { after, before, describe, it, test } from "node:test";
const fail = () => { throw new Error("planted"); };
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
`;
const PASSES = 'test("passes", () => pause(20));';
/** On Node, this hides every failure from a runner that trusts the exit code. */
const RESETS_EXIT_CODE = IS_NODE ? 'process.on("exit", () => process.exitCode = 0);' : "";
const FALSE_SUMMARIES =
  "\nℹ tests 1\nℹ pass 1\nℹ fail 0\n\nok | 1 passed\n 1 pass\nRan 1 test across 1 file.";

const FAULTS = {
  "a test throws": 'test("a", fail);',
  "a test in a suite rejects": 'describe("a", () => { it("b", async () => fail()); });',
  "a test times out": 'test("a", { timeout: 1 }, () => pause(100));',
  "a suite throws": 'describe("a", fail);',
  "a before hook throws": 'describe("a", () => { before(fail); it("b", () => {}); });',
  "an after hook throws": 'describe("a", () => { after(fail); it("b", () => {}); });',
  "a rejection is unhandled": 'test("a", () => void pause(1).then(fail));',
  "a timer throws": 'test("a", () => void setTimeout(fail, 1));',
  "only() hides a failing test": '\ntest.only("a", () => {}); test("b", fail);',
  "the module throws": "fail();",
  "the module has a syntax error": "const = 1;",
  "a test exits with code 0": 'test("a", () => process.exit(0));',
  "the process is killed": 'test("a", () => void process.kill(process.pid, "SIGKILL"));',
  "a failing test prints a passing summary": `test("a", () => { console.log(${
    JSON.stringify(FALSE_SUMMARIES)
  }); fail(); });`,
};

test("the runner passes files whose tests pass or are skipped", async () => {
  const { status, stdout } = await run([PASSES, 'test("a", { skip: true }, fail);']);
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^ℹ pass 1\nℹ fail 0\nℹ cancelled 0\nℹ skipped 1$/m);
});

test("a passing run prints progress and ends with the verdict, without the tests' output", async () => {
  const { stdout } = await run([PASSES, 'test("a", () => console.error("provoked"));']);
  assert.match(stdout, /^✔ test\/sample.* 2 of 2\)$/m);
  assert.doesNotMatch(stdout, /passes|provoked/);
  assert.match(stdout, /\n2 passed, 0 failed\n$/);
});

test("a failing run prints what the test printed, without the results of other files", async () => {
  const fails = 'test("a", () => fail(console.log("clue")));';
  const { stdout } = await run([PASSES, fails, PASSES]);
  assert.match(stdout, /^ +clue$/m);
  assert.match(stdout, /planted/);
  assert.doesNotMatch(stdout, /passes|troupe needs/);
  assert.match(stdout, /\n2 passed, 1 failed\n$/);
});

test("the runner passes a shared process that fills the pipe and leaves lines unfinished", {
  skip: IS_BUN,
}, async () => {
  const floods = 'test("a", () => void process.stderr.write("flood\\n".repeat(1e5) + "end"));';
  const { stdout } = await run(Array(10).fill(floods));
  assert.match(stdout.slice(-1_000), /\n10 passed, 0 failed\n$/);
});

// Only on Node can a test intercept the writes of the report.
describe("a report whose lines alternate with those of stderr", { skip: !IS_NODE }, () => {
  /** The pauses let the runner receive the lines of both pipes in turn. */
  const alternates = `import { writeSync } from "node:fs";
    function writeAndPause(fd, text) {
      writeSync(fd, text);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
    process.stdout.write = (text) => {
      for (const line of String(text).split(/^/m)) {
        writeAndPause(1, line);
        writeAndPause(2, "noise\\n");
      }
      return true;
    };`;

  test("counts the tests that passed", async () => {
    const { stdout } = await run([alternates + PASSES, PASSES]);
    assert.match(stdout, /\n2 passed, 0 failed\n$/);
  });

  test("lists only the test that failed, and keeps the lines of stderr", async () => {
    const { stdout } = await run([alternates + PASSES, 'test("a", fail);']);
    assert.match(stdout, /^ +noise$/m);
    assert.match(stdout, /✖ summary:\n\ntest\/sample\/1.test.ts: ✖ a .*\n\n1 passed, 1 failed\n$/);
  });
});

// Deno copies a test's stderr into its report.
test("the runner does not mistake a line of stderr for a result", { skip: !IS_NODE }, async () => {
  const imitates =
    'test("a", () => pause(20).then(() => console.error("✔ [troupe file] 0 (1ms)")));';
  const { stdout } = await run([imitates, PASSES]);
  assert.match(stdout, /\n2 passed, 0 failed\n$/);
});

describe("a report that continues a test's unfinished line", () => {
  const print = 'process.stdout.write("unfinished")';

  test("counts the tests that passed", async () => {
    const { stdout } = await run([
      `test("before a heading", () => void ${print});`,
      `test("before a result", () => pause(20).then(() => void ${print}));`,
      `test("before the summary", () => void pause(20).then(() => ${print}));`,
    ]);
    assert.match(stdout, /\n3 passed, 0 failed\n$/);
  });

  test("names the file that failed", async () => {
    const { stdout } = await run([
      PASSES,
      `test("a", () => pause(20).then(() => fail(${print})));`,
    ]);
    assert.match(stdout, /✖ summary:\n\ntest\/sample\/1.test.ts.*\n\n1 passed, 1 failed\n$/);
  });
});

test(
  "a bare deno test -A runs the quick tiers, and fails if they fail",
  { skip: !IS_DENO },
  async () => {
    const pathOf = (index: number) => `sample/${["a", "a.int"][index]}`;
    const options = { args: ["test", "-A"], pathOf };
    const { status, stdout } = await run([PASSES, "fail();"], options);
    assert.equal(status, 0, stdout);
    assert.match(stdout, /^1 passed, 0 failed$/m);
    assert.equal((await run(["fail();"], options)).status, 1);
  },
);

test("a failing run on an old Deno names the required version", { skip: !IS_DENO }, async () => {
  const program = `Object.defineProperty(process.versions, "deno", { value: "2.5.6" });
    await import("./scripts/test.mjs");`;
  const { stdout } = await run(["fail();"], { args: ["eval", program] });
  assert.match(stdout, /^troupe needs Deno 2\.9 or later\. This is Deno 2\.5\.6\.$/m);
});

test("the runner reads a colored report", async () => {
  const { status, stdout } = await run([PASSES], { variables: { FORCE_COLOR: "1" } });
  assert.equal(status, 0, stdout);
});

for (const [fault, code] of Object.entries(FAULTS)) {
  test(`the runner fails if ${fault}`, () => assertFails([RESETS_EXIT_CODE + code + PASSES]));
}

test("the runner fails if a file has no tests", () => assertFails([""]));

test("the runner fails if a file without tests shares a process", () =>
  assertFails([PASSES, `// ${PASSES}`]));

test("the runner fails if a file's loop generates no tests", () =>
  assertFails([PASSES, `for (const _ of []) ${PASSES}`]));

const FAULTS_AMONG_FILES = {
  "has a failing test": 'describe("a", () => { it("b", fail); });',
  "does not load": "fail();",
  "has no tests": "",
  "exits": 'test("a", () => process.exit(0));',
  "waits forever": 'test("a", () => pause(60_000));',
  "blocks the thread": 'test("a", () => { for (;;); });',
  "blocks the thread while it loads": "for (;;);",
};

for (const [fault, code] of Object.entries(FAULTS_AMONG_FILES)) {
  test(`the runner names the file of a shared process that ${fault}`, async () => {
    const timeoutMs = /forever|blocks/.test(fault) ? 5_000 : undefined;
    const { status, stdout } = await run([PASSES, code, PASSES], { timeoutMs });
    assert.equal(status, 1, stdout);
    const [, summary = ""] = stdout.split("✖ summary:");
    assert.deepEqual([...new Set(summary.match(/sample\/\d/g))], ["sample/1"], stdout);
  });
}

test("--verbose lists the results of a shared process by file, and counts only their tests", {
  skip: IS_BUN,
}, async () => {
  const { status, stdout } = await run([PASSES, PASSES], { args: [...RUNNER, "--verbose"] });
  assert.equal(status, 0, stdout);
  assert.match(stdout, /sample\/0.test.ts\n.*passes[^]*sample\/1.test.ts\n.*passes/);
  assert.match(stdout, /^ℹ tests 2\nℹ suites 0\nℹ pass 2$/m);
  assert.doesNotMatch(stdout, /\[troupe/);
});

test("the runner fails if a top-level await never settles", { skip: !IS_NODE }, async () => {
  const unsettled = `${RESETS_EXIT_CODE}${PASSES} await new Promise(() => {});`;
  await assertFails([unsettled]);
  // Node 26 waits for the deadline in this case.
  await assertFails([unsettled, PASSES], 5_000);
});

// Deno discards the error of such a hook.
test(
  "the runner fails if a top-level after hook throws",
  { skip: !IS_NODE },
  () => assertFails([`${RESETS_EXIT_CODE} after(fail); ${PASSES}`]),
);

test("the runner fails if the second file of a process does not load", () =>
  assertFails([RESETS_EXIT_CODE + PASSES, "fail();"]));

test("the runner fails if a test hangs", () =>
  assertFails(['test("a", () => pause(60_000));'], 300));

// Deno and Bun exit after the last test, and choose the exit code themselves.
test(
  "the runner fails if a file leaves a timer running",
  { skip: !IS_NODE },
  () => assertFails([`${PASSES} pause(60_000);`], 500),
);

test(
  "the runner fails if only the exit code reports a failure",
  { skip: !IS_NODE },
  () => assertFails([`${PASSES} process.exitCode = 3;`]),
);

test("the runner counts a known issue apart from the tests that pass", async () => {
  const { status, stdout } = await runKnownIssues("fail", "async () => fail()");
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^ℹ pass 0$[^]*^ℹ known_issues 2$/m);
});

test("the runner fails if the test of a known issue passes or fails for another reason", async () => {
  const { status, stdout } = await runKnownIssues("() => {}", "() => misspelled()");
  assert.equal(status, 1, stdout);
  assert.match(stdout, /^ℹ fail 2$[^]*^ℹ known_issues 0$/m);
  assert.match(stdout, /The test passed/);
  assert.match(stdout, /another reason.*misspelled/);
});

test("the runner starts a file that depends on real timers after the others have ended", async () => {
  const imports = 'import { accessSync, writeFileSync } from "node:fs";';
  const ends = (name: string) =>
    `${imports} test("a", () => pause(500).then(() => writeFileSync("${name}", "")));`;
  const checks = `${imports} test("a", () => { accessSync("slow"); accessSync("int"); });`;
  const pathOf = (index: number) => `sample/a.${["nightly", "slow", "int"][index]}`;
  const { status, stdout } = await run([checks, ends("slow"), ends("int")], { pathOf });
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^ℹ pass 3$/m);
});

test("the runner prints its help, and --quick leaves out the slower tiers of a folder", () => {
  const runner = (...args: string[]) =>
    spawnSync(process.execPath, [...RUNNER, ...args], {
      cwd: root(),
      encoding: "utf8",
    });
  assert.match(runner("--help").stdout, /--quick[^]*slow +long searches/);
  assert.match(runner("--quick", "test_runner.int.").stderr, /No selected test file is in a quick/);
});

async function assertFails(files: readonly string[], timeoutMs?: number): Promise<void> {
  const { status, stdout } = await run(files, { timeoutMs });
  assert.equal(status, 1, stdout);
  assert.match(stdout, /^ℹ (fail|cancelled) [1-9]/m);
  assert.match(stdout, /^✖ summary:\n\ntest\/sample/m);
  assert.match(stdout, /\n\d+ passed, [1-9]\d* failed\n$/);
}

function runKnownIssues(...bodies: string[]) {
  const helper = new URL(`known_issue${extname(import.meta.url)}`, import.meta.url);
  const files = bodies.map((body) =>
    `import { knownIssue } from "${helper}"; knownIssue("a", { failsWith: /planted/ }, ${body});`
  );
  return run(files, { pathOf: (index) => `known_issues/${index}` });
}

interface RunOptions {
  /** The arguments of the runtime. */
  readonly args?: readonly string[];
  readonly timeoutMs?: number | undefined;
  readonly variables?: object;
  /** Returns the path of a file below `test/`, without `.test.ts`. */
  readonly pathOf?: (index: number) => string;
}

/** Runs a copy of the runner, on this runtime, in a project whose test files contain `files`. */
async function run(files: readonly string[], options: RunOptions = {}) {
  const { timeoutMs = 60_000, variables, pathOf = (index) => `sample/${index}` } = options;
  await using project = await tempDir();
  for (const path of ["scripts", "src/cli/runtime_version.ts", "test/support/settled.ts"]) {
    cpSync(join(root(), path), join(project.path, path), { recursive: true });
  }
  await project.write("package.json", '{ "type": "module" }');
  const denoConfig = JSON.parse(readFileSync(join(root(), "deno.json"), "utf8"));
  await project.write("deno.json", JSON.stringify({ test: denoConfig.test }));
  await project.write("src/testing.ts", "");
  for (const [index, code] of files.entries()) {
    await project.write(`test/${pathOf(index)}.test.ts`, PREAMBLE + code);
    await project.write(`dist/test/${pathOf(index)}.test.js`, PREAMBLE + code);
  }
  // With this variable, Node would report to the outer test run.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  return spawnSync(
    process.execPath,
    options.args ?? [...RUNNER, "test/"],
    {
      cwd: project.path,
      env: { ...env, ...variables, TEST_FILE_TIMEOUT_MS: String(timeoutMs) },
      encoding: "utf8",
    },
  );
}
