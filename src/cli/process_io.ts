// Implements `Io` with the real process: its streams, signals and child processes.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import process from "node:process";
import { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { detectInvocation } from "./invocation.ts";
import { errorText, exitCodeOf, UsageError } from "./errors.ts";
import type { ExecResult, Io, LaunchResult, Output, StopReason } from "./io.ts";
import { VERSION } from "../actors/util/version.ts";
import { codeOf } from "../actors/util/is_error.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Returns an `Io` for a command that runs inside another program. It leaves the streams, the signals
 * and the console of the process alone.
 *
 * @param signal stops the command as Ctrl-C does
 */
export function embeddedIo(output: Output, signal: AbortSignal | undefined): Io {
  return {
    ...describeProcess(),
    stdin: Readable.from([]),
    stdout: output,
    stderr: output,
    cwd: process.cwd(),
    // The flags of this process, such as those of a test runner, are not meant for the command.
    called: detectOwnInvocation([]),
    onStop(fn) {
      const stop = (): void => fn("SIGINT");
      signal?.addEventListener("abort", stop);
      return {
        restoreDefaultSignals() {},
        [Symbol.dispose]: () => signal?.removeEventListener("abort", stop),
      };
    },
  };
}

/** Returns the parts of an `Io` that do not depend on who owns the process. */
function describeProcess(): Omit<Io, "stdin" | "stdout" | "stderr" | "cwd" | "called" | "onStop"> {
  return {
    env: process.env,
    runtime: runtimeName(),
    async createCluster(options) {
      // Imported lazily, so that help and usage errors appear quickly.
      const { startCluster } = await import("../p2p/cluster/start_cluster.ts");
      // Disable the `observe` option, which would open a second control socket. The CLI's clusters
      // have their own socket or are too short-lived to need one.
      return await startCluster({ ...options, observe: false });
    },
    launch,
    self: [process.execPath, ...selfArguments()],
    exec,
    open,
    exit: (code) => process.exit(code),
  };
}

function detectOwnInvocation(flags?: readonly string[]): string {
  const self = [process.execPath, ...selfArguments(flags)];
  return detectInvocation({ env: process.env, cwd: process.cwd(), self });
}

/** Returns the `Io` of the current process, and installs error handlers on stdout and stderr. */
export function processIo(): Io {
  const listeners = new Set<(stop: StopReason) => void>();
  const emitStop = (stop: StopReason): void => {
    for (const listener of [...listeners]) listener(stop);
  };
  for (const stream of [process.stdout, process.stderr]) {
    // Without a listener, a closed pipe or a full disk would be an uncaught exception.
    stream.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EPIPE") return emitStop("EPIPE");
      if (isClosedTerminal(error, stream)) return emitStop("SIGHUP");
      process.stderr.write(`error: ${errorText(error)}\n`);
      process.exit(exitCodeOf(error));
    });
  }
  const isGone = leaveRemovedFolder();
  return {
    ...describeProcess(),
    stdin: process.stdin,
    stdout: process.stdout,
    stderr: process.stderr,
    get cwd() {
      if (!isGone) return process.cwd();
      throw new UsageError("The current directory no longer exists", {
        hint: "Change to another directory, for example: cd ~",
      });
    },
    get called() {
      return detectOwnInvocation();
    },
    onStop(fn) {
      const isIdle = (signal: StopReason): boolean =>
        signal === "SIGHUP" && isStartedByNohup(process.env);
      const signals = SIGNALS.map((signal) =>
        [signal, () => isIdle(signal) || fn(signal)] as const
      );
      listeners.add(fn);
      for (const [signal, stopped] of signals) process.on(signal, stopped);
      return {
        restoreDefaultSignals(): void {
          for (const [signal, stopped] of signals) {
            // Keep the SIGHUP handler, so that a process under `nohup` survives a closed terminal.
            if (signal !== "SIGHUP") process.off(signal, stopped);
          }
        },
        [Symbol.dispose](): void {
          listeners.delete(fn);
          for (const [signal, stopped] of signals) process.off(signal, stopped);
        },
      };
    },
    async divertConsole() {
      const threads = await import("../actors/runtime/threads/redirect_console.ts");
      return threads.divertConsoleToStderr();
    },
  };
}

/** Returns whether a write error means that the stream's terminal has been closed. */
function isClosedTerminal(
  { code }: NodeJS.ErrnoException,
  { isTTY }: { readonly isTTY?: boolean },
): boolean {
  return code === "EIO" && isTTY === true;
}

/**
 * Changes to `/` if the working directory has been deleted, because worker threads cannot start
 * without one. Returns whether the directory was missing.
 */
function leaveRemovedFolder(): boolean {
  try {
    process.cwd();
    return false;
  } catch {
    process.chdir("/");
    return true;
  }
}

/**
 * Returns whether `nohup` started this process, according to the shell's `_` variable. `nohup`
 * makes a process ignore SIGHUP, but Node undoes that at startup, so troupe must ignore the signal
 * itself.
 */
function isStartedByNohup({ _: program = "" }: NodeJS.ProcessEnv): boolean {
  return /(^|\/)nohup$/.test(program);
}

/** Returns the runtime and its version, such as `node 26.15.1` or `deno 2.9.6`. */
function runtimeName(): string {
  const { deno, node } = process.versions;
  return deno === undefined ? `node ${node}` : `deno ${deno}`;
}

/** Starts `troupe` in the background; see `Io.launch`. */
async function launch(
  argv: readonly string[],
  log: string,
  signal: AbortSignal,
): Promise<LaunchResult> {
  signal.throwIfAborted();
  const stderr = openSync(log, "w", 0o600);
  const child = spawn(process.execPath, [...selfArguments(), ...argv], {
    detached: true,
    stdio: ["ignore", "pipe", stderr],
  });
  closeSync(stderr);
  return await new Promise<LaunchResult>((resolve, reject) => {
    let text = "";
    const settled = (settle: () => void): void => {
      signal.removeEventListener("abort", abort);
      child.stdout?.destroy();
      child.unref();
      settle();
    };
    const abort = (): void => {
      child.kill("SIGTERM");
      settled(() => reject(signal.reason));
    };
    signal.addEventListener("abort", abort, { once: true });
    child.once("error", (error) => settled(() => reject(error)));
    child.once(
      "close",
      (code) => settled(() => resolve({ firstLine: undefined, exitCode: code ?? undefined })),
    );
    child.stdout?.on("data", (chunk) => {
      text += String(chunk);
      const end = text.indexOf("\n");
      if (end >= 0) {
        settled(() => resolve({ firstLine: text.slice(0, end), exitCode: undefined }));
      }
    });
  });
}

/** Returns the arguments with which Node or Deno starts this program again. */
function selfArguments(flags: readonly string[] = process.execArgv): string[] {
  const url = new URL(import.meta.url.endsWith(".ts") ? "./main.ts" : "./main.js", import.meta.url);
  if (process.versions["deno"] === undefined) return [...flags, fileURLToPath(url)];
  if (url.protocol !== "file:") return ["run", "-A", url.href];
  // Deno runs a package from its npm cache only through an `npm:` specifier.
  if (/\/npm\/[^/]+\/troupe\/\d/.test(url.pathname)) return ["run", "-A", `npm:troupe@${VERSION}`];
  return ["run", "-A", "--no-check", fileURLToPath(url)];
}

/** How long to wait for the remaining error output of a program that has failed. */
const STDERR_DRAIN_MS = 1_000;

/**
 * Runs another program until it exits; see `Io.exec`. Waits for the `exit` event instead of
 * `close`, because the program's own child processes may keep its stderr open.
 */
function exec(
  program: string,
  args: readonly string[],
  interactive: boolean,
): Promise<ExecResult> {
  const child = spawn(program, args, {
    stdio: interactive ? "inherit" : ["ignore", "ignore", "pipe"],
  });
  return new Promise((resolve, reject) => {
    let stderr = "";
    child.stderr?.on("data", (chunk) => stderr += String(chunk));
    child.once(
      "error",
      (error) => codeOf(error) === "ENOENT" ? resolve({ code: undefined, stderr }) : reject(error),
    );
    child.once("exit", (code) => {
      const finish = (): void => {
        clearTimeout(timer);
        child.stderr?.destroy();
        resolve({ code: code ?? 1, stderr });
      };
      const timer = setTimeout(finish, code === 0 ? 0 : STDERR_DRAIN_MS);
      child.once("close", finish);
    });
  });
}

/** An opener that has not failed within this time is assumed to have succeeded. */
const OPEN_SUCCESS_MS = 2_000;

/** Opens a file or URL in the default application; see `Io.open`. */
async function open(target: string): Promise<boolean> {
  if (process.env["CI"]) return false;
  try {
    const opener = await (await import("open")).default(target);
    // The opener may keep running until the user closes the application.
    if (opener.exitCode === null) {
      opener.ref();
      await once(opener, "exit", { signal: AbortSignal.timeout(OPEN_SUCCESS_MS) }).catch(() => {});
      opener.unref();
    }
    return (opener.exitCode ?? 0) === 0;
  } catch {
    return false;
  }
}
