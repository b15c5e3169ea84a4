// Parses Node's flags, and starts a worker thread with only some of them.

import process from "node:process";
import type { Worker, WorkerOptions } from "node:worker_threads";
import { RUNTIME } from "../core/platform.ts";

/** A flag and, if it is a separate argument, its value. */
export type Flag = readonly [name: string, ...value: string[]];

/** The flags with which Node was started, which worker threads inherit. Empty on Deno. */
export const NODE_FLAGS: readonly Flag[] = RUNTIME === "node"
  ? parseFlags(process.env["NODE_OPTIONS"] ?? "", process.execArgv)
  : [];

/** Lists the flags in Node's order, in which those of the command line override `NODE_OPTIONS`. */
export function parseFlags(nodeOptions: string, execArgv: readonly string[]): Flag[] {
  const flags: [string, ...string[]][] = [];
  for (const argument of [...splitNodeOptions(nodeOptions), ...execArgv]) {
    if (argument.startsWith("-")) flags.push([argument]);
    else flags.at(-1)?.push(argument);
  }
  return flags;
}

/** Spaces separate the arguments, except within double quotes, where a backslash escapes. */
function splitNodeOptions(text: string): string[] {
  const words = text.match(/(?:[^ "]|"(?:\\.|[^"\\])*")+/gs) ?? [];
  return words.map((word) =>
    word.replace(/"((?:\\.|[^"\\])*)"/gs, (_, quoted: string) => quoted.replace(/\\(.)/gs, "$1"))
  );
}

/**
 * Starts a worker with `flags` in place of the inherited ones. Node rejects the flags of V8 and of
 * the process, such as `--expose-gc`. Those apply to every thread anyway, so they are left out.
 */
export function startWithFlags(
  flags: readonly Flag[],
  start: (options: Pick<WorkerOptions, "env" | "execArgv">) => Worker,
): Worker {
  try {
    return start({ env: { ...process.env, NODE_OPTIONS: "" }, execArgv: flags.flat() });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== "ERR_WORKER_INVALID_EXEC_ARGV") throw error;
    // Only this message shows which flags a version of Node rejects.
    const rejected = message.split(/[ ,=]/);
    const rest = flags.filter(([name]) => !rejected.includes(name.split("=")[0]!));
    return rest.length < flags.length ? startWithFlags(rest, start) : start({});
  }
}
