// Runs one command line: handles stop signals, reports errors and returns the exit code.

import { CommanderError } from "commander";
import process from "node:process";
import { loadCommands } from "./commands/command_table.ts";
import { applyInvocationToText } from "./invocation.ts";
import { errorText, exitCodeOf, hintOf, Interrupted, unwrapSuppressed } from "./errors.ts";
import { EXIT, STOP_CODES } from "./exit_codes.ts";
import type { Io, StopReason } from "./io.ts";
import type { ScenarioError } from "../lab/core/schedule/problem.ts";
import { addOptionHint, UnknownOptionError } from "./parser/unknown_option.ts";
import { makeProgram, wantsJson } from "./program.ts";
import { errorLine } from "./text/json.ts";
import { codeOf, isError } from "../actors/util/is_error.ts";

/**
 * A closed terminal (`SIGHUP`) or pipe (`EPIPE`) can be reported several times. A second stop
 * request normally forces an immediate exit, as with a second Ctrl-C, but these two reasons never
 * do.
 */
const DISCONNECT_REASONS: ReadonlySet<StopReason> = new Set(["SIGHUP", "EPIPE"]);

/**
 * Runs `troupe` with the arguments `argv` and returns the exit code. Never rejects.
 *
 * The first stop signal lets the command shut down gracefully. A second signal terminates the
 * process.
 */
export async function main(argv: readonly string[], io: Io): Promise<number> {
  deleteEmptyVariables();
  const controller = new AbortController();
  const stopped = (stop: StopReason): void => {
    if (controller.signal.aborted && !DISCONNECT_REASONS.has(stop)) {
      return io.exit(STOP_CODES[stop]);
    }
    controller.abort(new Interrupted(stop, STOP_CODES[stop]));
  };
  using stops = io.onStop(stopped);
  const stopping = {
    signal: controller.signal,
    interrupt: () => stopped("SIGINT"),
    restoreDefaultSignals: () => stops.restoreDefaultSignals(),
  };
  const json = wantsJson(argv);
  let exitCode: number = EXIT.ok;
  try {
    const running = { json, ran: (code: number) => exitCode = code };
    const program = makeProgram(io, stopping, running, await loadCommands(argv));
    await program.parseAsync([...argv], { from: "user" });
  } catch (thrown) {
    const error = thrown instanceof UnknownOptionError ? await addOptionHint(thrown, argv) : thrown;
    exitCode = await reportError(unwrapSuppressed(error), io, {
      aborted: controller.signal.aborted,
      json,
    });
  }
  const { aborted, reason } = controller.signal;
  return aborted && reason instanceof Interrupted ? reason.exitCode : exitCode;
}

/** Makes `TROUPE_PEERS= troupe up` behave as if the variable were unset. */
function deleteEmptyVariables(): void {
  for (const [name, value] of Object.entries(process.env)) {
    if (name.startsWith("TROUPE_") && value === "") delete process.env[name];
  }
}

/** Prints `error` for the user and returns the matching exit code. */
async function reportError(
  error: unknown,
  io: Io,
  { aborted, json }: { readonly aborted: boolean; readonly json: boolean },
): Promise<number> {
  // commander has already printed its message. It also throws, with exit code 0, for --help and
  // --version.
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
  const code = exitCodeOf(error);
  if (aborted) return code;
  if (json) {
    io.stderr.write(errorLine(error));
    return code;
  }
  if (codeOf(error) === "scenario" && isError(error) && "problems" in error) {
    // Imported lazily, to keep the startup of other commands fast.
    const { problemsText } = await import("./lab/problems.ts");
    io.stderr.write(problemsText((error as ScenarioError).problems, io));
    return code;
  }
  const hint = hintOf(error);
  io.stderr.write(`error: ${errorText(error)}\n`);
  if (hint !== undefined) io.stderr.write(`  ${applyInvocationToText(hint, io.called)}\n`);
  if (code === EXIT.internal) {
    io.stderr.write("This is a bug in troupe. Please report it with this output.\n");
    if (isError(error) && error.stack !== undefined) io.stderr.write(`${error.stack}\n`);
  }
  return code;
}
