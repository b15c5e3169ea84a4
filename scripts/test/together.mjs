// Runs test files sequentially in this process: `node scripts/test/together.mjs MODULE...`.
// Unit tests share a process, because loading and optimizing the library takes longer than most of
// these tests.
import process from "node:process";
import { after, test } from "node:test";
import { inspect, parseArgs } from "node:util";
import { formatNotice } from "./notices.mjs";
import { formatHeading, LOAD_TITLE } from "./sections.mjs";

/** Captured at load time, because tests replace these methods. */
const writeToStdout = process.stdout.write.bind(process.stdout);
const writeToStderr = process.stderr.write.bind(process.stderr);

const { values, positionals: modules } = parseArgs({
  args: process.argv.splice(2),
  options: { "deno-filter": { type: "string" } },
  allowPositionals: true,
});
const isShared = modules.length > 1;
const isDeno = "deno" in process.versions;
let currentIndex = 0;
if (isDeno) await prepareDeno();

let finishLoading = () => {};
const loaded = new Promise((resolve) => finishLoading = () => resolve(undefined));

for (const [index, module] of modules.entries()) {
  await enter("loading", index);
  // Tests run in the order of their definition, so this test runs directly before those of the file.
  if (isShared) test(formatHeading(index), () => loaded.then(() => enter("running", index)));
  await import(new URL(`../../${module}`, import.meta.url)).catch((error) => {
    test(LOAD_TITLE, () => Promise.reject(error));
  });
}
after(() => notify({ kind: "ended", cpuMs: measureCpuMs() }));
if (!isShared) await enter("running", 0);
finishLoading();

async function prepareDeno() {
  // Deno listens for unhandled rejections from the first definition of a test. troupe's listener
  // must precede that one, as it does if a file runs alone, to hide the rejections that it handles.
  if (isShared) await import("../../src/testing.ts");
  const { watchFailures } = await import("./deno_failures.mjs");
  watchFailures((title, error) =>
    notify({ kind: "failed", index: currentIndex, title, error: inspect(error) })
  );
  if (values["deno-filter"] === undefined) return;
  const { filterTests } = await import("./deno_filter.mjs");
  filterTests(new RegExp(values["deno-filter"]));
}

/** @param {"loading" | "running"} kind @param {number} index */
async function enter(kind, index) {
  currentIndex = index;
  // A system derives its default name from this path.
  process.argv[1] = modules[index];
  const notice = { kind, index, cpuMs: measureCpuMs() };
  await notify(notice);
  // The runner attributes the lines of each stream separately. Deno merges both streams.
  if (!isDeno) await notify(notice, writeToStderr);
}

/**
 * Waits for the write, so that the runner gets the notice even if a test then blocks the thread.
 * `writeSync` would throw if the pipe is full.
 *
 * @param {import("./notices.mjs").Notice} notice
 */
function notify(notice, write = writeToStdout) {
  return new Promise((resolve) => write(formatNotice(notice), () => resolve(undefined)));
}

function measureCpuMs() {
  const { user, system } = process.cpuUsage();
  return Math.round((user + system) / 1_000);
}
