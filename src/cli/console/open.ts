// Runs a console on a cluster: interactively, from a script, or as notices only.

import type { FaultCommands } from "../faults/fault_commands.ts";
import type { CliCluster } from "../control/cli_cluster.ts";
import type { CommandContext } from "../commands/command.ts";
import { errorText } from "../errors.ts";
import { EXIT } from "../exit_codes.ts";
import type { LiveRegion } from "../terminal/live_region.ts";
import { waitForAbort } from "../waiting.ts";
import { runInteractive } from "./interactive.ts";
import { CommandHistory } from "./line_editor.ts";
import type { NoticeFilter } from "./notices.ts";
import { createScriptOutput, runScript } from "./scripted.ts";
import type { AttachTarget } from "./session.ts";
import { ConsoleSession } from "./session.ts";
import { waitForCatalogue } from "./wait_for.ts";
import type { TimerSettings } from "../../p2p/cluster/capacity.ts";
import { NoticeFormatter } from "./notices.ts";

/**
 * Explains why the cluster stops immediately if stdin is empty, as under a service manager, cron or
 * a container.
 */
const EMPTY_INPUT_NOTE =
  "standard input is empty, so the cluster stops; use --no-console to keep it running, " +
  "or --detach to run it in the background";

export interface ConsoleEnvironment {
  readonly cluster: CliCluster;
  readonly faultCommands: FaultCommands;
  readonly timerSettings: TimerSettings;
  readonly region: LiveRegion;
  readonly context: CommandContext;
  /** The console must exit when this signal is aborted. */
  readonly ends: AbortSignal;
  /** Set if the cluster runs in another process. */
  readonly guest?: AttachTarget;
}

interface ConsoleResult {
  readonly exitCode: number;
  /** Whether the console exited because of a command, such as `quit`. */
  readonly quit: boolean;
}

export async function runTerminalConsole(environment: ConsoleEnvironment): Promise<ConsoleResult> {
  const { cluster, faultCommands, region, context, ends, guest } = environment;
  const { io, out } = context;
  const session = new ConsoleSession({
    cluster,
    faultCommands,
    guest,
    region,
    style: out,
    cwd: io.cwd,
    background: true,
    history: new CommandHistory(io.env),
    print: (text) => region.log(text),
    printError: (text) => region.log(out.red(text)),
    note: (text) => region.log(text),
  });
  using _notices = printNotices(environment, () => session);
  const end = await runInteractive(session, io, ends);
  if (end === "interrupt" && guest === undefined) context.interrupt();
  if (end !== "quit" && end !== "signal" && !context.quiet) region.log(formatExitMessage(guest));
  if (end === "signal" && guest === undefined && !context.quiet) {
    region.log(formatExitMessage(guest));
  }
  return { exitCode: EXIT.ok, quit: end === "quit" };
}

function formatExitMessage(guest: AttachTarget | undefined): string {
  return guest === undefined ? "stopping the cluster" : `detached; ${guest.cluster} keeps running`;
}

/**
 * Runs the console commands on stdin as a script. If `exitAtEof` is false, the console stays open
 * after the input ends, until the signal `environment.ends` is aborted.
 */
export async function runScriptConsole(
  environment: ConsoleEnvironment,
  exitAtEof: boolean,
): Promise<ConsoleResult> {
  const { cluster, faultCommands, region, context, ends, guest } = environment;
  const { io, out } = context;
  const output = createScriptOutput(context);
  let ready: Promise<boolean> | undefined;
  const session: ConsoleSession = new ConsoleSession({
    cluster,
    faultCommands,
    guest,
    region,
    style: out,
    cwd: io.cwd,
    background: false,
    print: output.print,
    printError: output.printError,
    note: (text) => context.quiet || region.log(text),
    setResult: output.setResult,
    ready: () => ready ??= waitUntilReady(session, ends),
  });
  using _notices = printNotices(environment, () => session);
  const end = await runScript(session, io.stdin, ends, output.finishLine);
  // Do not wait for a tracker if the script has quit.
  if (!end.quit) await session.ready();
  const isReady = await (ready ?? true);
  if (end.empty && exitAtEof && guest === undefined) session.note(EMPTY_INPUT_NOTE);
  if (!end.quit && !exitAtEof) await waitForAbort(ends);
  return { exitCode: isReady && end.failed === 0 ? EXIT.ok : EXIT.failed, quit: end.quit };
}

/** Prints the major events until `environment.ends` is aborted. */
export async function runWithoutConsole(environment: ConsoleEnvironment): Promise<number> {
  using _notices = printNotices(environment, () => ({ peer: "", noticeLevel: "headline" }));
  await waitForAbort(environment.ends);
  return EXIT.ok;
}

/**
 * Waits until a tracker (leader) is elected and has indexed all shared files. On failure, prints an
 * error and returns false. The caller runs the user's script either way, because the script may be
 * testing a cluster that cannot elect a tracker.
 */
async function waitUntilReady(session: ConsoleSession, ends: AbortSignal): Promise<boolean> {
  try {
    const { cluster } = session;
    if ((await cluster.machines.list()).self === undefined) await cluster.tracker({ signal: ends });
    // In a network of several machines, file sharing also works without a tracker, so a missing
    // tracker is not an error.
    else if (!await hasTracker(cluster, ends)) return true;
    await waitForCatalogue(session, ends);
    return true;
  } catch (error) {
    if (!ends.aborted) session.printError(errorText(error));
    return ends.aborted;
  }
}

/**
 * How long a console waits for a tracker in a multi-machine cluster before it continues without
 * one. The wait allows a running election to finish.
 */
const NETWORK_TRACKER_WAIT_MS = 1_000;

/** Waits briefly for the peers to agree on a tracker, and returns whether they did. */
function hasTracker(cluster: ConsoleSession["cluster"], signal: AbortSignal): Promise<boolean> {
  const found = cluster.tracker({ signal, timeout: NETWORK_TRACKER_WAIT_MS });
  return found.then(() => true, () => false);
}

/** Prints events until the result is disposed of. Prints nothing with `--quiet`. */
function printNotices(
  { cluster, timerSettings, region, context }: ConsoleEnvironment,
  getFilter: () => NoticeFilter,
): Disposable {
  if (context.quiet) return { [Symbol.dispose]: () => {} };
  const style = region.live ? context.out : context.err;
  const notices = new NoticeFormatter(() => cluster.view(), getFilter, style, timerSettings);
  return cluster.on("*", (event) => {
    for (const line of notices.format(event)) region.log(line);
  });
}
