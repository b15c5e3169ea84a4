// The interface through which commands access the process, and helpers that detect the terminal's
// width, cursor support and colours.

import type { Cluster, ClusterOptions } from "../p2p/cluster/api.ts";
import type { Narration } from "../p2p/cluster/events/narrate.ts";

/** An output stream: stdout, stderr, or a capturing stream in tests. */
export type Output = NodeJS.WritableStream & {
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
  readonly rows?: number | undefined;
};

/** An input stream: stdin, or a scripted stream in tests. */
export type Input = NodeJS.ReadableStream & { readonly isTTY?: boolean | undefined };

/**
 * The reason why the process is asked to stop. `SIGHUP` means that the terminal was closed, and
 * `EPIPE` that the reader of the output has exited.
 */
export type StopReason = "SIGINT" | "SIGTERM" | "SIGHUP" | "EPIPE";

/** A subscription to stop signals. Dispose of it to unsubscribe. */
export interface StopSubscription extends Disposable {
  /**
   * Restores the default handling of Ctrl-C and SIGTERM, so that they terminate the process
   * immediately, even while synchronous code blocks the event loop.
   */
  restoreDefaultSignals(): void;
}

export interface ExecResult {
  readonly code: number | undefined;
  readonly stderr: string;
}

/**
 * The outcome of a background launch: the first line of output, or the exit code if the process
 * exited before it printed a line.
 */
export interface LaunchResult {
  readonly firstLine: string | undefined;
  readonly exitCode: number | undefined;
}

/** The CLI's access to the process and the operating system. Tests substitute a fake. */
export interface Io {
  readonly stdin: Input;
  readonly stdout: Output;
  readonly stderr: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The runtime and its version, such as `node 26.15.1`. */
  readonly runtime: string;
  /** The absolute path of the working directory. */
  readonly cwd: string;
  createCluster(options: ClusterOptions): Promise<Cluster>;
  /**
   * Starts `troupe` with `argv` as a detached process whose stderr goes to the file `log`. Resolves
   * when the process has written its first line to stdout or has exited. Later output on stdout is
   * not read.
   */
  launch(argv: readonly string[], log: string, signal: AbortSignal): Promise<LaunchResult>;
  /** The executable and arguments that start this program again. */
  readonly self: readonly string[];
  /** The command that starts troupe here, such as `npx troupe`, for suggested commands. */
  readonly called: string;
  /**
   * Runs another program until it exits. With `interactive`, the program inherits the terminal. The
   * resulting code is `undefined` if the program does not exist.
   */
  exec(program: string, args: readonly string[], interactive: boolean): Promise<ExecResult>;
  /** Opens a file or URL in the default application, and returns whether that succeeded. */
  open(target: string): Promise<boolean>;
  /** Calls `fn` each time the process is asked to stop. */
  onStop(fn: (stop: StopReason) => void): StopSubscription;
  /** Moves the console output of the user's code to stderr, so that stdout has only results. */
  divertConsole?(): Promise<Disposable>;
  /** Terminates the process immediately, without cleanup. */
  exit(code: number): void;
  /** The milliseconds between the steps of `troupe demo` on a terminal. Default: 900. */
  readonly beat?: number;
}

/** Whether `stream` is a terminal that can move its cursor. */
export function isTerminal(
  stream: { readonly isTTY?: boolean | undefined },
  env: Io["env"],
): boolean {
  return stream.isTTY === true && env["TERM"] !== "dumb";
}

/** Requires a terminal outside CI, because CI services keep the output as a log. */
export function canRedraw(
  stream: { readonly isTTY?: boolean | undefined },
  env: Io["env"],
): boolean {
  return isTerminal(stream, env) && !env["CI"];
}

/** The smaller of `COLUMNS` and the terminal's width, or 80 if neither is known. */
export function terminalWidth(stream: Output, env: Io["env"]): number {
  const widths = [Number(env["COLUMNS"]), stream.columns ?? 0].filter((columns) =>
    Number.isInteger(columns) && columns > 0
  );
  return widths.length === 0 ? 80 : Math.min(...widths);
}

export interface ColorSource {
  /** The value of `--color`. */
  readonly option: "auto" | "always" | "never";
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly isTTY: boolean;
}

/** Functions that colour text for one stream. They return the text unchanged if colours are off. */
export interface Style {
  bold(text: string): string;
  dim(text: string): string;
  red(text: string): string;
  green(text: string): string;
  yellow(text: string): string;
  cyan(text: string): string;
}

/**
 * Returns whether a stream gets colours. `--color` takes precedence over NO_COLOR, and NO_COLOR
 * over FORCE_COLOR. Without any of them, only a terminal that is neither dumb nor in CI gets
 * colours. The stream's own `hasColors()` is not used, because on Deno it returns true for a pipe.
 */
export function wantsColor({ option, env, isTTY }: ColorSource): boolean {
  if (option !== "auto") return option === "always";
  if (env["NO_COLOR"]) return false;
  const forced = env["FORCE_COLOR"];
  if (forced !== undefined && forced !== "") return forced !== "0" && forced !== "false";
  return canRedraw({ isTTY }, env);
}

export function makeStyle(enabled: boolean): Style {
  const paint = (open: number, close: number) => (text: string): string =>
    enabled && text !== "" ? `\x1b[${open}m${text}\x1b[${close}m` : text;
  return {
    bold: paint(1, 22),
    dim: paint(2, 22),
    red: paint(31, 39),
    green: paint(32, 39),
    yellow: paint(33, 39),
    cyan: paint(36, 39),
  };
}

export function colorByTone({ text, tone }: Narration, style: Style): string {
  if (tone === "bad") return style.red(text);
  return tone === "good" ? style.green(text) : text;
}
