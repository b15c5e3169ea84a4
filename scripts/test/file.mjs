// Runs the test files of one process, and reports each failure when it occurs.
import { runtime } from "./runtime.mjs";
import { splitByFile } from "./sections.mjs";
import { startProcess } from "./test_process.mjs";
import { isReporterLine, Transcript } from "./transcript.mjs";
import { countResults, findProcessFailure } from "./verdict.mjs";

/** Matches a stack frame of the runtime or the runner, and keeps a brace that follows it. */
const INTERNAL_FRAME = /\n +at (?:.*[( ])?(?:node:|ext:|\S*\/scripts\/test\/)\S+/g;

/**
 * @typedef {object} Failure
 * @property {readonly string[]} paths The file, or all files that may be the cause.
 * @property {string} title The title of the test, or a description of another failure.
 * @property {string} details
 */

/**
 * @typedef {object} Options
 * @property {string} [pattern] A regular expression that selects tests by title.
 * @property {AbortSignal} [signal] Kills the process, which does not count as a failure.
 * @property {(index: number) => void} [onFile] Called when a file's tests begin.
 * @property {(failure: Failure) => void} [onFailure]
 */

/**
 * `scripts/checks/old_tests.mjs` of later releases reads `ok`, `output`, `failures` and `counts`.
 *
 * @typedef {object} Result
 * @property {boolean} ok
 * @property {boolean} wasStopped Whether the signal killed the process.
 * @property {number} ms
 * @property {readonly { path: string, ms?: number, cpuMs?: number }[]} files
 * @property {string} output Every result and every printed line.
 * @property {string} laterOutput What the failed files printed after their last failure.
 * @property {readonly string[]} failures The title and the details of each failure.
 * @property {import("./counts.mjs").Counts} counts
 * @property {number} omitted The number of costly tests that did not run.
 */

/**
 * Runs test files in a new process. If no test ends for `timeoutMs`, kills the process and
 * all its descendants.
 *
 * @param {readonly string[]} files paths relative to the repository root
 * @param {number} timeoutMs
 * @param {Options} [options]
 * @returns {Promise<Result>}
 */
export async function runTestFiles(files, timeoutMs, options = {}) {
  const startedAt = performance.now();
  const transcript = new Transcript(runtime.reportStream);
  /** @type {Failure[]} */
  const failures = [];
  /** @param {Failure} failure */
  function onFailure({ paths, title, details }) {
    const readable = runtime.withSourcePlaces(details.replace(INTERNAL_FRAME, ""));
    failures.push({ paths, title, details: readable });
    options.onFailure?.(failures.at(-1));
  }

  const ending = await watchProcess(files, timeoutMs, transcript, { ...options, onFailure });
  const wasStopped = options.signal?.aborted ?? false;
  const laterOutput = failures.map(({ paths: [path] }) => takeOutput(transcript, files, path));
  const processFailure = wasStopped ? undefined : findProcessFailure(files, transcript, {
    ...ending,
    hasFailedTest: failures.length > 0,
    isFiltered: options.pattern !== undefined,
  });
  if (processFailure !== undefined) onFailure(processFailure);

  const ms = performance.now() - startedAt;
  const counts = countResults(files, transcript);
  // A file with its own process also pays for starting that process.
  const ownTime = files.length === 1 ? { ms } : {};
  return {
    ok: failures.length === 0,
    wasStopped,
    ms,
    files: files.map((path, index) => ({ path, ...transcript.measure(index), ...ownTime })),
    output: splitByFile(runtime.withoutSummary(transcript.output).text, files).text,
    laterOutput: laterOutput.join(""),
    failures: failures.map(({ title, details }) => `✖ ${title}\n${details}`),
    // The runtimes count neither a failed hook nor a failure of the process.
    counts: { ...counts, fail: Math.max(counts.fail, failures.length - counts.cancelled) },
    omitted: transcript.omitted,
  };
}

/**
 * Fills `transcript` and reports the failed tests, until the process has exited.
 *
 * @param {readonly string[]} files
 * @param {number} timeoutMs
 * @param {Transcript} transcript
 * @param {Options} options
 */
async function watchProcess(files, timeoutMs, transcript, { pattern, signal, onFile, onFailure }) {
  const args = [...runtime.listArgs(pattern), ...files.map(runtime.moduleOf)];
  const { kill, exited } = startProcess(args, (stream, line) => {
    if (signal?.aborted) return;
    const notice = transcript.add(stream, line, performance.now());
    if (notice?.kind === "running" || isReporterLine(line)) deadline.refresh();
    if (notice?.kind === "running") {
      onFile?.(notice.index);
    } else if (notice?.kind === "failed") {
      const path = files[notice.index];
      const details = `${notice.error}\n\n${takeOutput(transcript, files, path)}`.trim();
      onFailure?.({ paths: [path], title: notice.title, details });
    }
  });

  /** @type {number | undefined} */
  let exceededMs;
  const deadline = setTimeout(() => {
    exceededMs = timeoutMs;
    kill();
  }, timeoutMs);
  signal?.addEventListener("abort", kill);
  const exit = await exited;
  signal?.removeEventListener("abort", kill);
  clearTimeout(deadline);
  return { exit, exceededMs };
}

/** @param {Transcript} transcript @param {readonly string[]} files @param {string} path */
function takeOutput(transcript, files, path) {
  const printed = transcript.takePrinted(files.indexOf(path));
  return printed === "" ? "" : `Output of ${path}:\n${printed}\n`;
}
