// A notice is a line of output by which a test process reports an event to the runner at once.

/**
 * `index` is the position of a file in its process. `cpuMs` is the CPU time that the process has
 * used so far. `test/support/costly.ts` writes `omitted` for each test that it leaves out.
 *
 * @typedef {{ kind: "loading" | "running", index: number, cpuMs: number }
 *   | { kind: "ended", cpuMs: number }
 *   | { kind: "failed", index: number, title: string, error: string }
 *   | { kind: "omitted" }} Notice
 */

const PREFIX = "[troupe test] ";

/** @param {Notice} notice */
export function formatNotice(notice) {
  return `${PREFIX}${JSON.stringify(notice)}\n`;
}

/**
 * Splits a line into its text and its notice. It has both if a test left the line unfinished.
 *
 * @param {string} line with its line break
 * @returns {{ text: string, notice?: Notice }}
 */
export function parseLine(line) {
  const start = line.indexOf(`${PREFIX}{`);
  if (start < 0) return { text: line };
  try {
    const notice = JSON.parse(line.slice(start + PREFIX.length));
    return { text: start === 0 ? "" : `${line.slice(0, start)}\n`, notice };
  } catch {
    // The process was killed while it wrote, or another thread wrote into the line.
    return { text: line };
  }
}
