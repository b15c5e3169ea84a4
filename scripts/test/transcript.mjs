// Collects the output of a test process, and attributes printed lines and times to its files.
import { parseLine } from "./notices.mjs";

/** Match the lines that a runtime's reporter writes, as opposed to those that a test prints. */
const REPORTER_LINES = [
  /^[✔✖﹣▶] .* \(\d+ms\)( # .*)?$/m,
  / \.\.\.( (ok|FAILED|ignored|cancelled)( \(.*\))?)?$/m,
  /^-+ (\w+-test )?output( end)? -+$/m,
  /^(running \d+ tests? from |bun test v|\((pass|skip)\) )/m,
];

/** Returns whether `line` comes from a runtime's reporter, which shows that the tests go on. */
export function isReporterLine(/** @type {string} */ line) {
  return REPORTER_LINES.some((pattern) => pattern.test(line));
}

/** Matches the first line after the results. Deno repeats all errors there. */
const END_OF_RESULTS = /^( ERRORS ?$|ℹ tests \d+$| \d+ pass$|\d+ tests? \w+:$)/m;

/** Bun sends no notices. It prints the error and then this line. */
const BUN_FAILURE = /^(?:\(fail\)|✗) (.*?)(?: \[[\d.]+m?s\])?$/m;

export class Transcript {
  /** The lines of both streams in the order of their arrival, without notices. */
  output = "";
  /**
   * The lines of the stream on which the runtime reports results. The results are parsed from this
   * text, because the order of arrival can differ from the order of the writes.
   */
  report = "";
  /** The number of costly tests that did not run. */
  omitted = 0;
  /** The last notice that the process has turned to a file. */
  position = { kind: "loading", index: 0 };

  #reportStream;
  /**
   * The file to which the next line of each stream belongs. Deno's stderr belongs to no file,
   * because it has only Deno's own messages.
   */
  #indexes = { stdout: 0, stderr: undefined };
  /** What each file has printed since `takePrinted()`. @type {string[]} */
  #printed = [];
  /** The times at which each file began, and the last file ended. */
  #boundaries = [];
  #areResultsOver = false;

  /** @param {"stdout" | "stderr"} reportStream */
  constructor(reportStream) {
    this.#reportStream = reportStream;
    this.#indexes[reportStream] = 0;
  }

  /**
   * Records a line, and returns the event that it reports, if any.
   *
   * @param {"stdout" | "stderr"} stream
   * @param {string} line
   * @param {number} ms the time of arrival
   * @returns {import("./notices.mjs").Notice | undefined}
   */
  add(stream, line, ms) {
    const { text, notice } = parseLine(line);
    const isReport = stream === this.#reportStream;
    this.output += text;
    if (isReport) this.report += text;
    if (isReport && END_OF_RESULTS.test(text)) this.#areResultsOver = true;
    if (!this.#areResultsOver || !isReport) {
      const title = isReport && stream === "stderr" ? BUN_FAILURE.exec(text)?.[1] : undefined;
      if (title !== undefined) return { kind: "failed", index: 0, title, error: "" };
      this.#addPrinted(this.#indexes[stream], text);
    }

    if (notice?.kind === "omitted") this.omitted++;
    if (notice?.kind === "loading" || notice?.kind === "running") {
      this.#indexes[stream] = notice.index;
      if (!isReport) return undefined;
      this.position = notice;
    }
    if (notice?.kind === "running" || notice?.kind === "ended") {
      this.#boundaries.push({ ms, cpuMs: notice.cpuMs });
    }
    return notice;
  }

  /** Returns what a file's tests have printed since the last call. @param {number} index */
  takePrinted(index) {
    const text = this.#printed[index] ?? "";
    this.#printed[index] = "";
    return text.replace(/^\n+/, "").trimEnd();
  }

  /**
   * Returns the elapsed time and the CPU time of a file's tests, or undefined unless they ended.
   *
   * @param {number} index
   * @returns {{ ms: number, cpuMs: number } | undefined}
   */
  measure(index) {
    const [start, end] = this.#boundaries.slice(index, index + 2);
    return end && { ms: end.ms - start.ms, cpuMs: end.cpuMs - start.cpuMs };
  }

  /** @param {number | undefined} index @param {string} text */
  #addPrinted(index, text) {
    if (index === undefined || isReporterLine(text)) return;
    this.#printed[index] = (this.#printed[index] ?? "") + text;
  }
}
