// Runs test files sequentially in this process: `node scripts/test/together.mjs MODULE...`.
// Unit tests share a process, because loading and optimizing the library takes longer than most of
// these tests.
import { writeSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { formatHeading, formatNotice } from "./sections.mjs";

/** Captured at load time, because tests replace this method. */
const writeToStderr = process.stderr.write.bind(process.stderr);

const modules = process.argv.splice(2);
const isShared = modules.length > 1;
// Deno listens for unhandled rejections from the first definition of a test. troupe's listener must
// precede that one, as it does if a file runs alone, to hide the rejections that troupe handles.
if (isShared && "deno" in process.versions) await import("../../src/testing.ts");

let finishLoading = () => {};
const loaded = new Promise((resolve) => finishLoading = () => resolve(undefined));

for (const [index, module] of modules.entries()) {
  await enter("loading", index);
  // Tests run in the order of their definition, so this test runs directly before those of the file.
  if (isShared) test(formatHeading(index), () => loaded.then(() => enter("running", index)));
  // Node 20 reports an unsettled top-level `await` only in the exit code, which a test can reset.
  const report = () => writeSync(process.stderr.fd, `\n✖ did not finish loading: ${module}\n`);
  process.on("exit", report);
  await import(new URL(`../../${module}`, import.meta.url)).catch((error) => {
    test("the file loads", () => Promise.reject(error));
  });
  process.off("exit", report);
}
finishLoading();

/** @param {import("./sections.mjs").Phase} phase @param {number} index */
async function enter(phase, index) {
  // A system derives its default name from this path.
  process.argv[1] = modules[index];
  // Wait for the write, so that the runner knows the file even if the file blocks the thread.
  // `writeSync` would throw if the pipe is full.
  if (isShared) await new Promise((resolve) => writeToStderr(formatNotice(phase, index), resolve));
}
