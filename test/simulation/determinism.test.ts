import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { describe, it } from "node:test";
import { root } from "../root.ts";
import { costly } from "../support/costly.ts";
import { stormyRun } from "./stormy_run.ts";

/**
 * The hash of the trace of seed 1. If the hash differs on only one runtime, a decision depends on
 * engine-specific behaviour. After an intended change of behaviour, run this file with
 * `TEST_UPDATE=1`, review the changes to the main events, and update the hash.
 */
const PINNED = "62364ad081f1cc88d13526c05c240d74557744fbd27a96b8d9c597c71d565f5f";

const MAIN_EVENTS_FILE = join(root(), "test/simulation/determinism.txt");

/** The kinds of the main events, each with the fields to show. */
const MAIN_EVENTS: Readonly<Record<string, readonly string[]>> = {
  "crash": [],
  "hang": [],
  "resume": [],
  "peer.up": [],
  "election.candidate": ["epoch"],
  "election.win": ["epoch", "tally"],
  "election.stepdown": ["epoch"],
  "catalogue.complete": [],
  "download.done": ["name"],
};

/** Returns a line for each main event, such as `1.149727 s peer-5 download.done name=one.bin`. */
function describeMainEvents(lines: readonly string[]): string[] {
  return lines.flatMap((line) => {
    const [, micros, kind, peer, data] = /^(\d+) [!@] (\S+) p2p\.peer\.(\S+)(.*)/.exec(line) ?? [];
    const fields = MAIN_EVENTS[kind]?.map((key) => `${key}=${JSON.parse(data)[key]}`);
    if (fields === undefined) return [];
    return [`${(Number(micros) / 1e6).toFixed(6)} s`, peer, kind, ...fields].join(" ");
  });
}

/** The first line in which two traces differ, with those around it. */
function difference(a: readonly string[], b: readonly string[]): string {
  const i = a.findIndex((line, n) => line !== b[n]);
  return `from line ${i} on:\n${a.slice(i - 2, i + 3).join("\n")}\n---\n${
    b.slice(i - 2, i + 3).join("\n")
  }`;
}

describe("a run of five peers with crashes, a partition and downloads", () => {
  it("produces an identical trace for the same seed on every runtime", async () => {
    const [first, second] = [await stormyRun(1), await stormyRun(1)];
    assert.equal(first.hash, second.hash, difference(first.lines, second.lines));
    assert.ok(first.lines.length > 3_000, `${first.lines.length} lines`);
    for (
      const what of [
        "@ link p2p.peer.peer-1 p2p.peer.peer-3",
        "! node.down",
        "! download.done",
        "! election.win",
      ]
    ) {
      assert.ok(first.lines.some((line) => line.includes(` ${what} `)), `no ${what}`);
    }
    const events = describeMainEvents(first.lines);
    if (process.env["TEST_UPDATE"] === "1") {
      writeFileSync(MAIN_EVENTS_FILE, `${events.join("\n")}\n`);
    }
    assert.deepEqual(events, readFileSync(MAIN_EVENTS_FILE, "utf8").trimEnd().split(/\r?\n/));
    assert.equal(first.hash, PINNED);
  });

  costly.test("produces a different trace for a different seed", async () => {
    assert.notEqual((await stormyRun(2)).hash, (await stormyRun(3)).hash);
  });
});
