// The settings for running test files on each runtime. Deno runs the sources, and the others run
// the build.
import process from "node:process";
import { mapStackTraces } from "./source_places.mjs";
import { withoutBunSummary, withoutDenoSummary, withoutNodeSummary } from "./counts.mjs";
import { HEADING_TITLE, LOAD_TITLE } from "./sections.mjs";

/**
 * @typedef {object} Runtime
 * @property {string} name
 * @property {(path: string) => string} moduleOf
 * @property {(pattern?: string) => string[]} listArgs The arguments that precede the modules.
 * `pattern` selects tests by title.
 * @property {boolean} sharesProcesses
 * @property {"stdout" | "stderr"} reportStream
 * @property {(output: string) => import("./counts.mjs").Summary} withoutSummary
 * @property {(text: string) => string} withSourcePlaces
 */

/** @type {Runtime} */
const DENO = {
  name: `Deno ${process.versions.deno}`,
  moduleOf: (path) => path,
  listArgs: (pattern) => [
    "test",
    "-A",
    "--no-check",
    "--preload=test/support/settled.ts",
    // scripts/checks/coverage.mjs writes one report for all processes.
    ...process.env.DENO_COVERAGE_DIR ? ["--coverage-raw-data-only"] : [],
    // Given several files, Deno would load and optimize the library again for each.
    "scripts/test/together.mjs",
    "--",
    ...pattern ? [`--deno-filter=${pattern}`] : [],
  ],
  sharesProcesses: true,
  reportStream: "stdout",
  withoutSummary: withoutDenoSummary,
  withSourcePlaces: (text) => text,
};

/** @type {Runtime} */
const BUN = {
  name: `Bun ${process.versions.bun}`,
  moduleOf: (path) => `./dist/${path.slice(0, -".ts".length)}.js`,
  listArgs: (pattern) => [
    "test",
    // As on Node, only the deadline of the process limits a test.
    "--timeout=0",
    ...pattern ? [`--test-name-pattern=${pattern}`, "--pass-with-no-tests"] : [],
  ],
  sharesProcesses: false,
  reportStream: "stderr",
  withoutSummary: withoutBunSummary,
  withSourcePlaces: (text) => text,
};

/** @type {Runtime} */
const NODE = {
  name: `Node ${process.versions.node}`,
  moduleOf: (path) => `dist/${path.slice(0, -".ts".length)}.js`,
  listArgs: (pattern) => [
    `--test-reporter=${new URL("node_reporter.mjs", import.meta.url)}`,
    ...pattern ? [`--test-name-pattern=${pattern}|${HEADING_TITLE.source}|^${LOAD_TITLE}$`] : [],
    "scripts/test/together.mjs",
  ],
  sharesProcesses: true,
  reportStream: "stdout",
  withoutSummary: withoutNodeSummary,
  withSourcePlaces: mapStackTraces,
};

export const runtime = "deno" in process.versions ? DENO : "bun" in process.versions ? BUN : NODE;
