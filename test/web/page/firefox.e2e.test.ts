// One short visit to each page in Firefox.

import assert from "node:assert/strict";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { createSandbox, type Sandbox } from "../../actors/observer/processes.ts";
import { ROOT } from "../../docs/troupe.ts";
import { openInFirefox } from "../../support/firefox.ts";

const FIREFOX = process.env["FIREFOX"] ?? "";
const CLI = "../../../src/cli/main.ts";
const options = { skip: FIREFOX === "" && "FIREFOX is not set. Run .ci/run firefox" };

async function writePage(sandbox: Sandbox, command: "play" | "report"): Promise<string> {
  const { code, stderr } = await sandbox.troupe(command, "--out", "page.html");
  assert.equal(code, 0, stderr);
  return pathToFileURL(join(sandbox.folder, "page.html")).href;
}

test("in Firefox, the player simulates a crash, and saves it as a scenario", options, async () => {
  await using sandbox = await createSandbox();
  await using page = await openInFirefox(FIREFOX, await writePage(sandbox, "play"));
  await page.find("main[data-ended]");
  await page.click("button", /^Crash peer/);
  await page.find("main[data-ended] h1", /The heartbeats stop/);
  await page.click("button", /^Advanced$/);
  assert.match(await page.download("button", /^save$/), /do: crash/);
  assert.deepEqual(page.listErrors(), []);
});

test("in Firefox, a report saves a chart as SVG and its samples as CSV", options, async () => {
  await using sandbox = await createSandbox();
  const scenario = fileURLToPath(new URL("examples/protocols/commit_crash.yaml", ROOT));
  await sandbox.troupe("run", scenario, "--sim", "--seed", "1");
  await using page = await openInFirefox(FIREFOX, await writePage(sandbox, "report"));
  const svg = await page.download('[data-save="messages.svg"]');
  assert.match(svg, /^<svg [^>]*xmlns="http:\/\/www\.w3\.org\/2000\/svg"[^]*prepare/);
  const csv = await page.download('[data-save="messages.csv"]');
  assert.match(csv, /from,to,sentMs,arrivedMs,message\r\n.*\d/);
  assert.deepEqual(page.listErrors(), []);
});

test("in Firefox, the live page crashes the tracker, and lists the files", options, async () => {
  await using sandbox = await createSandbox();
  const up = await sandbox.start(CLI, ["up", "-n", "3", "--page", "--no-console", "--json"]);
  await using page = await openInFirefox(FIREFOX, JSON.parse(up.greeting).page);
  await page.find("td", /common\.txt/);
  await page.find("h1", /leads in epoch/);
  await page.click("button", /^crash$/);
  await page.find(".log li", /restarted by its supervisor/);
  assert.deepEqual(page.listErrors(), []);
});

test("in Firefox, the observer crashes an actor, and shows its restart", options, async () => {
  await using sandbox = await createSandbox();
  await sandbox.startSystem({ observe: true, faults: true });
  const watch = await sandbox.start(CLI, ["watch", "--json"]);
  await using page = await openInFirefox(FIREFOX, JSON.parse(watch.greeting).page);
  await page.click("button", /^cart$/);
  await page.click("button", /^Crash cart$/);
  await page.find("li", /The supervisor restarts cart/);
  assert.deepEqual(page.listErrors(), []);
});
