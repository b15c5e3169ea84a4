import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import { lineText } from "../../../src/lab/core/results/run_result.ts";
import { noBrowser } from "../../support/browser.ts";
import { otherRuntime } from "../../cli/tmux/other_runtime.ts";
import { play, saved } from "./played.ts";

test(
  "a seed produces byte-identical events in the browser, on Node and on Deno",
  { skip: noBrowser },
  async () => {
    const scenario = `scenario: the same
cluster: { peers: 5, files: { per-peer: 2, size: 1KiB..9KiB } }
faults:
  - { at: 100ms..300ms, do: crash, who: tracker }
  - { at: 1s, do: partition, who: tracker, for: 300ms }
work: [{ at: 800ms, do: download, who: all }]
until: 2s
`;
    const { page, dir } = await play({ scenario, hash: "#view=desk&t=0" });
    const lines: string[] = [];
    const { schedule } = await parseScenario(scenario);
    const onLine = (line: TraceLine): void => void lines.push(`${lineText(line)}\n`);
    await runSchedule(schedule, { seed: 1, mode: "sim", onLine });
    const here = lines.join("");

    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "events", exact: true }).click();
    assert.equal(await saved(download) === here, true, "the page's events are others");

    const other = otherRuntime();
    if ("missing" in other && !process.env["CI"]) return;
    assert.ok("troupe" in other, "missing" in other ? other.missing : "");
    execFileSync("bash", ["-c", `${other.troupe} run played.yaml --seed 1 -q`], { cwd: dir.path });
    const kept = join(dir.path, ".troupe", "runs", "latest", "runs", "1", "events.ndjson");
    assert.equal(
      await readFile(kept, "utf8") === here,
      true,
      `the events on ${other.name} are others`,
    );
  },
);
