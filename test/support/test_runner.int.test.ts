import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { extname } from "node:path";
import process from "node:process";
import { describe, test } from "node:test";
import { root } from "../root.ts";
import { IS_BUN, IS_DENO, IS_NODE, PASSES, run, RUNNER } from "./runner_project.ts";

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
  assert.match(stdout, /^ℹ skipped 1$[^]*^1 passed, 0 failed$/m);
});

test("a passing run prints progress and ends with the verdict, without the tests' output", async () => {
  const { stdout } = await run([PASSES, 'test("a", () => console.error("provoked"));']);
  assert.match(stdout, /^✔ test\/sample.* \((\d{1,3} ms|\d+\.\d s)\)$/m);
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
    assert.match(stdout, /✖ summary:\n\ntest\/sample\/1.test.ts: ✖ a\n\n1 passed, 1 failed\n$/);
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
  assert.match(stdout, /^2 passed, 0 failed$/m);
  assert.doesNotMatch(stdout, /\[troupe/);
});

test("the runner fails if a top-level await never settles", { skip: !IS_NODE }, async () => {
  const unsettled = `${RESETS_EXIT_CODE}${PASSES} await new Promise(() => {});`;
  await assertFails([unsettled]);
  // Node waits for the deadline in this case.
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

test("the runner's time limit starts again after each test", async () => {
  const slow = Array.from({ length: 12 }, (_, index) => `test("${index}", () => pause(500));`);
  const { status, stdout } = await run([slow.join("")], { timeoutMs: 5_000 });
  assert.equal(status, 0, stdout);
});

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
  assert.match(stdout, /^ℹ known_issues 2$[^]*^0 passed, 0 failed$/m);
});

test("the runner fails if the test of a known issue passes or fails for another reason", async () => {
  const { status, stdout } = await runKnownIssues("() => {}", "() => misspelled()");
  assert.equal(status, 1, stdout);
  assert.match(stdout, /^0 passed, 2 failed$/m);
  assert.doesNotMatch(stdout, /ℹ known_issues/);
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
  assert.match(stdout, /^3 passed, 0 failed$/m);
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

describe("the selection of files", () => {
  const names = ["a/1", "a/2.int", "a/3.nightly", "b/4.smoke", "b/5.int"];
  const list = (args: string) =>
    run(names.map(() => ""), {
      args: [...RUNNER, "--list", ...args.split(" ")],
      pathOf: (index) => names[index],
    });

  for (
    const [args, expected] of Object.entries({
      "--tier int /a/": "2",
      "--all /a/": "12",
      "--tier int + /a/": "1235",
      "--tier int,smoke --except /2.": "45",
    })
  ) {
    test(args, async () => {
      const { stdout } = await list(args);
      assert.equal(stdout.match(/\d/g)?.sort().join(""), expected);
    });
  }

  test("fails if no file of a path is in the tier", async () => {
    const { status, stderr } = await list("--tier smoke /a/");
    assert.deepEqual([status, stderr], [2, "No selected test file is in the tier smoke.\n"]);
  });
});

test("a failure's details appear once, and its headline names only its own file", async () => {
  const { stdout } = await run([
    'test("warns", () => console.error("provoked"));',
    'describe("suite", () => { it("first", () => { throw new Error("re" + "ason"); }); });',
    'test("second", fail);',
  ]);
  assert.equal(stdout.match(/reason/g)?.length, 1, stdout);
  assert.doesNotMatch(stdout, /provoked|node:internal|ext:/);
  assert.deepEqual(stdout.split("✖ summary:")[1].match(/^test.*/gm)?.sort(), [
    "test/sample/1.test.ts: ✖ suite > first",
    "test/sample/2.test.ts: ✖ second",
  ]);
});

test("--bail prints the first failure while its file still runs, and stops every process", async () => {
  const waits = 'test("waits", () => pause(600_000));';
  const { status, stdout } = await run([`${PASSES} test("a", fail); ${waits}`, waits, waits, ""], {
    args: [...RUNNER, "--bail", "test/"],
    pathOf: (index) => `sample/${["a", "b", "c.int", "d.nightly"][index]}`,
  });
  assert.equal(status, 1, stdout);
  assert.match(stdout, /rror: planted/);
  assert.match(stdout, /summary:\n\ntest\/sample\/a.test.ts: ✖ a\n\n1 passed, 1 failed\n$/);
});

describe("-t", () => {
  const files = [
    'test("wanted", () => {}); test("other", fail);',
    'describe("a", () => { it("is wanted", () => {}); it("other", fail); });',
    'describe("wanted suite", () => { describe("b", () => { it("c", () => {}); }); });',
    'describe("other", () => { it("d", fail); });',
  ];

  test("runs only the tests and suites whose title matches", async () => {
    const { stdout } = await run(files, { args: [...RUNNER, "-t", "wan.ed"] });
    assert.match(stdout, /\n3 passed, 0 failed\n$/);
  });

  test("fails if no title matches", async () => {
    const { status, stdout } = await run(files, { args: [...RUNNER, "-t", "misspelled"] });
    assert.equal(status, 1, stdout);
    assert.match(stdout, /No test ran/);
  });

  test("still reports a file that does not load", async () => {
    const { stdout } = await run([files[0], "fail();"], { args: [...RUNNER, "-t", "wanted"] });
    assert.match(stdout, /planted[^]*\n1 passed, 1 failed\n$/);
  });
});

describe("costly tests", () => {
  const helper = new URL(`costly${extname(import.meta.url)}`, import.meta.url);
  const files = [
    PASSES,
    `import { costly } from "${helper}";
     costly.test("a", () => {});
     describe("b", () => { costly.test("c", () => {}); });`,
  ];

  test("are counted under Not run in the quick suite, and not as skipped", async () => {
    const { stdout } = await run(files, { args: RUNNER });
    assert.match(stdout, /Not run:\n {2}2 costly tests: [^]*\n1 passed, 0 failed\n$/);
    assert.doesNotMatch(stdout, /skipped/);
  });

  test("run with a selection, or with TEST_COSTLY=1", async () => {
    for (const options of [{}, { args: RUNNER, variables: { TEST_COSTLY: "1" } }]) {
      assert.match((await run(files, options)).stdout, /\n3 passed, 0 failed\n$/);
    }
  });
});

test("the runner lists ten costliest files, and those above the CPU budget without failing", {
  skip: IS_BUN,
}, async () => {
  const uses = (seconds: number) =>
    `test("a", () => { process.cpuUsage = () => ({ user: ${seconds}e6, system: 0 }); });`;
  const files = [...Array(9).fill(uses(0)), uses(3), uses(4), uses(9)];
  const pathOf = (index: number) => `sample/${10 + index}`;
  const { status, stdout } = await run(files, { args: RUNNER, pathOf });
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^Costliest files.*\n( +[\d.]+ s {2}test\/sample\S+\n){10}\n/m);
  assert.match(stdout, /^2 files above the budget.*\n +5.0 s .*21.test.ts\n +3.0 s .*19.test.ts$/m);
});

async function assertFails(files: readonly string[], timeoutMs?: number): Promise<void> {
  const { status, stdout } = await run(files, { timeoutMs });
  assert.equal(status, 1, stdout);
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
