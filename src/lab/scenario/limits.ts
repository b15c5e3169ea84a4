// Rejects scenario files that need more memory than a run can be expected to have.

import { formatBytes } from "../../actors/util/units.ts";
import { DEFAULT_PEERS } from "../../p2p/cluster/targets.ts";
import { type DataPath, formatPath, type Mistake } from "../core/schedule/problem.ts";
import { readSizes } from "../core/schedule/quantities.ts";
import type { ScenarioFile } from "./scenario_file.ts";

/** Maximum number of seeds in a scenario file. `troupe run --runs` has the same limit. */
const MAX_RUNS = 1_000_000;
// File sizes and counts are limited because a run hashes every file, and keeps downloads in memory.
const MAX_FILE_BYTES = 2 ** 30;
const MAX_TOTAL_BYTES = 4 * 2 ** 30;
const MAX_FILES = 100_000;

/** Returns a mistake for each file size, file count and seed range that exceeds its limit. */
export function checkLimits(file: ScenarioFile): Mistake[] {
  return [
    ...checkInitialFiles(file),
    ...(file.work ?? []).flatMap((work, i) =>
      checkSize((work as { readonly size?: Size }).size ?? 0, ["work", i, "size"])
    ),
    ...checkSeeds(file),
  ];
}

type Size = string | number;

/** Parses a size or a size range into its minimum and maximum in bytes. */
function rangeOf(size: Size): { readonly min: number; readonly max: number } {
  const span = readSizes(size);
  return typeof span === "number" ? { min: span, max: span } : span;
}

function checkSize(size: Size, path: DataPath): Mistake[] {
  if (rangeOf(size).max <= MAX_FILE_BYTES) return [];
  const message = `${formatPath(path)} is ${size}, expected at most ` +
    `${formatBytes(MAX_FILE_BYTES)}. A run keeps downloaded files in memory.`;
  return [{ path, message }];
}

/** Returns a mistake if `cluster.files` would generate too many files or too many bytes. */
function checkInitialFiles({ cluster = {} }: ScenarioFile): Mistake[] {
  const { files, peers = DEFAULT_PEERS } = cluster;
  if (files === undefined) return [];
  const path = ["cluster", "files"];
  const oversized = checkSize(files.size, [...path, "size"]);
  if (oversized.length > 0) return oversized;
  const copies = peers * files["per-peer"] * Math.min(files.holders ?? 1, peers);
  const { min, max } = rangeOf(files.size);
  const bytes = copies * (min + max) / 2;
  let excess: string;
  if (copies > MAX_FILES) {
    excess = `${copies} files, expected at most ${MAX_FILES}`;
  } else if (bytes > MAX_TOTAL_BYTES) {
    excess = `about ${formatBytes(bytes)}, expected at most ${formatBytes(MAX_TOTAL_BYTES)}`;
  } else {
    return [];
  }
  const message = `cluster.files gives the peers ${excess}. Reduce per-peer, size or holders.`;
  return [{ path, message }];
}

/** Reports more than `MAX_RUNS` seeds, or a seed that is not a safe integer. */
function checkSeeds({ runs = {} }: ScenarioFile): Mistake[] {
  if (runs.seeds === undefined) return [];
  const [first = 0, last = first] = String(runs.seeds).split("..").map(Number);
  let expected: string;
  if (last - first >= MAX_RUNS) {
    expected = `at most ${MAX_RUNS} seeds`;
  } else if (Math.max(first, last) > Number.MAX_SAFE_INTEGER) {
    expected = `seeds up to ${Number.MAX_SAFE_INTEGER}`;
  } else {
    return [];
  }
  const message = `runs.seeds is "${runs.seeds}", expected ${expected}`;
  return [{ path: ["runs", "seeds"], message }];
}
