import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { troupe } from "../../docs/troupe.ts";
import { tempDir } from "../../support/temp_dir.ts";

const SYSTEM = fileURLToPath(moduleUrl("../../lab/system/ticker.ts", import.meta.url));

async function runOnTicker(command: string, ...args: string[]) {
  await using dir = await tempDir();
  const text = `scenario: s\nsystem: ${JSON.stringify(SYSTEM)}\nparams: { count: 0, gap: 10 }
until: 400ms\nexpect: { stats: { messages.tkae.max: "== 0" } }`;
  return await troupe([command, await dir.write("s.yaml", text), "--jobs", "1", ...args], dir.path);
}

for (const [kind, check] of [["duplicate", "unique"], ["reorder", "ordered"]] as const) {
  test(`fuzz --faults ${kind} breaks the check ${check} of the system that --set configures`, async () => {
    const options = ["--faults", kind, "--seed", "1", "--seeds", "50", "--bail"];
    const { code, output } = await runOnTicker("fuzz", ...options, "--set", "params.count=20");
    assert.equal(code, 1, output);
    assert.match(output, new RegExp(`^FAIL +seed \\d+ +${check}:`, "m"));
    assert.doesNotMatch(output, /fault was injected/);
  });
}

test("report does not present an earlier failure as the result of a fuzz that passed", async () => {
  await using dir = await tempDir();
  const text = `scenario: s\nsystem: ${
    JSON.stringify(SYSTEM)
  }\nparams: { count: 20, gap: 10 }\nuntil: 400ms`;
  const file = await dir.write("s.yaml", text);
  const fuzz = (...args: string[]) =>
    troupe(["fuzz", file, "--jobs", "1", "--seed", "1", "--bail", ...args], dir.path);
  assert.equal((await fuzz("--faults", "duplicate", "--seeds", "50")).code, 1);
  assert.equal((await troupe(["report"], dir.path)).code, 0);
  await fuzz("--faults", "pause", "--seeds", "3");
  const { code, output } = await troupe(["report"], dir.path);
  assert.equal(code, 2, output);
  const [, id = ""] = /found no failure[^]* report (\S+)\./.exec(output) ?? [];
  assert.equal((await troupe(["report", id], dir.path)).code, 0);
});

const STORE = fileURLToPath(moduleUrl("../../lab/system/store.ts", import.meta.url));

async function requireEvents(events: string, command: string, ...args: string[]) {
  await using dir = await tempDir();
  const text = `scenario: s\nsystem: ${JSON.stringify(STORE)}\nuntil: 200ms
expect: { sometimes: [${events}] }`;
  const file = await dir.write("s.yaml", text);
  return await troupe([command, file, "--jobs", "1", "--seed", "1", ...args], dir.path);
}

test("fuzz counts seeds for each fault and event, and a missing event is inconclusive", async () => {
  const args = ["--faults", "pause", "--seeds", "6"];
  const { code, output } = await requireEvents("store.compacted", "fuzz", ...args);
  assert.equal(code, 3, output);
  assert.match(output, /^ {2}seeds per fault +pause [1-6]$/m);
  assert.match(output, /^ {2}seeds per event +store\.ready 6 +store\.compacted 0$/m);
  assert.match(output, /No seed had the event "store\.compacted"/);
  assert.equal((await requireEvents("store.ready", "fuzz", ...args)).code, 0);
});

test("run is inconclusive if no run has an event of expect.sometimes", async () => {
  const { code, output } = await requireEvents(
    "store.ready, store.compacted",
    "run",
    "--runs",
    "2",
  );
  assert.equal(code, 3, output);
  assert.match(output, /sometimes store\.ready.*occurred in 2 of 2 runs/);
  assert.match(output, /sometimes store\.compacted.*occurred in 0 of 2 runs/);
  assert.equal((await requireEvents("store.ready", "run")).code, 0);
});

test("fuzz --set needs a file", async () => {
  const { code, output } = await troupe(["fuzz", "--set", "until=1s"], ".");
  assert.equal(code, 2);
  assert.match(output, /--set applies only to a scenario file/);
});

test("run is inconclusive if a threshold on several runs has a misspelled method", async () => {
  const { code, output } = await runOnTicker("run", "--runs", "2", "--set", "params.count=1");
  assert.equal(code, 3, output);
  assert.match(output, /no actor has the method "tkae"\. Did you mean "take"\?/);
});
