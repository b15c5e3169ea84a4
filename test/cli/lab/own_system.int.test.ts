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
