// Prints the runner's lines and its progress, to a terminal or to a log.
import process from "node:process";

export const IS_TERMINAL = process.stdout.isTTY === true && process.env.TERM !== "dumb";

const REDRAW_INTERVAL_MS = 250;
const LOG_INTERVAL_MS = 10_000;
const CLEAR_LINE = "\r\x1b[K";
const COLOR_CODES = { red: 31, green: 32, yellow: 33, gray: 90 };

/** On a terminal, progress is one line below all others. In a log, it is a line every 10 s. */
export class Screen {
  #stream;
  #isTerminal;
  #describeProgress;
  #timer;

  /**
   * @param {NodeJS.WriteStream} stream
   * @param {boolean} isTerminal
   * @param {() => string} describeProgress
   */
  constructor(stream, isTerminal, describeProgress) {
    this.#stream = stream;
    this.#isTerminal = isTerminal;
    this.#describeProgress = describeProgress;
    const intervalMs = isTerminal ? REDRAW_INTERVAL_MS : LOG_INTERVAL_MS;
    this.#timer = setInterval(() => this.showProgress(), intervalMs);
  }

  showProgress() {
    if (this.#isTerminal) this.#redraw();
    else this.print(this.#describeProgress());
  }

  /** @param {string} text */
  print(text) {
    if (this.#isTerminal) this.#redraw(`${text}\n`);
    else this.#stream.write(`${text}\n`);
  }

  /** Stops reporting progress. */
  close() {
    clearInterval(this.#timer);
    if (this.#isTerminal) this.#stream.write(CLEAR_LINE);
  }

  #redraw(linesAbove = "") {
    // A line that wraps could not be cleared.
    const progress = this.#describeProgress().slice(0, (this.#stream.columns || 80) - 1);
    this.#stream.write(CLEAR_LINE + linesAbove + progress);
  }
}

/** Colors text for stdout. @param {keyof typeof COLOR_CODES} color @param {string} text */
export function paint(color, text) {
  const hasColors = IS_TERMINAL && !process.env.NO_COLOR;
  return hasColors ? `\x1b[${COLOR_CODES[color]}m${text}\x1b[39m` : text;
}

/** @param {number} ms */
export function formatDuration(ms) {
  return ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
}

/** @param {string} text */
export function indent(text) {
  return text.replace(/^(?=.)/gm, "  ");
}
