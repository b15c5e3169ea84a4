// `troupe logs`: prints the logs of peers, filtered and in readable form.

import { type Command, InvalidArgumentError, Option } from "commander";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { FaultDescriptions } from "../../../p2p/cluster/events/narrate.ts";
import { parseDuration } from "../../../lab/core/schedule/quantities.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import {
  describeLogLine,
  isShown,
  type LogLine,
  type LogVerbosity,
  RepeatedRoles,
  TrackerChanges,
} from "../../logs/log_line.ts";
import { mergeLogs, openLogSource, type PeerLog, Tail, watchFolder } from "../../logs/files.ts";
import { RepeatedEvents } from "../../logs/repeated_events.ts";
import { integerParser } from "../../parser/parse_options.ts";
import type { Style } from "../../io.ts";
import { exactTime } from "../../../actors/observer/time_of_day.ts";
import { waitForAbort } from "../../waiting.ts";
import { type CliCommand, type CommandContext, warnUnusedOption } from "../command.ts";
import {
  addClusterOption,
  type ClusterOption,
  confirmImplicitCluster,
  printStopped,
} from "./with_cluster.ts";

const LEVELS = ["headline", "detail", "all"] as const;

export const logs: CliCommand = {
  examples: [
    ["troupe logs -f", "print the logs of the only running cluster and follow new lines"],
    [
      "troupe logs 2 3 -n 20 --grep epoch",
      "print the last 20 lines from peer-2 and peer-3 that mention epoch",
    ],
    [
      "troupe logs --run latest --level all",
      "print every event of the most recent cluster, even if it has stopped",
    ],
  ],
  completes: ["peer"],
  configure(command: Command): void {
    addClusterOption(
      command.argument("[peers...]", "peers whose logs to print (default: all peers)"),
    )
      .option("-f, --follow", "keep printing new lines as they are written")
      .option(
        "-n, --lines <n>",
        "number of recent lines to print (default: all)",
        integerParser(0, 10_000_000),
      )
      .option(
        "--since <when>",
        "print only lines newer than a duration or date, such as 10s or 2026-11-23T10:47",
        parseSinceOption,
      )
      .option(
        "--grep <pattern>",
        "print only lines that match this case-insensitive regular expression",
        parsePatternOption,
      )
      .addOption(
        new Option("--level <level>", "amount of detail to print").choices([...LEVELS]).default(
          "detail",
        ),
      )
      .option(
        "--run <dir>",
        "read the logs in this run folder, even if the cluster has stopped. Use --run latest for the newest cluster that was started in the current directory.",
      );
  },
  run: runLogs,
};

interface LogsOptions extends ClusterOption {
  readonly follow?: boolean;
  readonly lines?: number;
  readonly since?: number;
  readonly grep?: RegExp;
  readonly level: LogVerbosity;
  readonly run?: string;
}

async function runLogs(parsed: unknown, context: CommandContext): Promise<number> {
  const options = parsed as LogsOptions;
  const { run, cluster } = options;
  if (run !== undefined && cluster !== undefined) {
    warnUnusedOption(context, `Ignoring --cluster ${cluster} because --run selects the logs`);
  }
  await using source = await openLogSource(options, context.io);
  if (cluster === undefined && source.cluster !== undefined) {
    await confirmImplicitCluster(source.cluster, context, "looks");
  }
  const pathOf = (peer: string): string => join(source.folder, `${peer}.log`);
  const named = context.args.map(source.resolvePeer);
  for (const peer of named) {
    // After a rotation, a peer has no log until its next event.
    if (!source.peers.includes(peer) && !existsSync(pathOf(peer))) {
      throw new UsageError(`No log for ${peer} was found in ${source.folder}`);
    }
  }
  const tails = new Map<string, PeerLog>();
  let width = 0;
  const openNewLogs = (): void => {
    for (const peer of named.length > 0 ? named : source.peers) {
      if (!tails.has(peer)) tails.set(peer, { peer, tail: new Tail(pathOf(peer)) });
      width = Math.max(width, peer.length);
    }
  };
  const print = (line: LogLine): void => printLine(line, context, width);
  const [changes, faults] = [new TrackerChanges(), new FaultDescriptions()];
  const roles = new RepeatedRoles();
  const events = new RepeatedEvents();
  /** Yields the new lines of all logs in time order, annotated and filtered by the options. */
  function* readNewLines(): Generator<LogLine> {
    openNewLogs();
    for (const line of mergeLogs([...tails.values()])) {
      if (events.add(line)) continue;
      // Annotate before filtering. An annotation, such as the vote count of a new tracker, is built
      // from earlier lines, and the filter may hide those lines.
      const annotated = { ...line, more: changes.add(line), fault: faults.add(line) };
      if (roles.add(line) && options.level !== "all") continue;
      if (matchesFilters(annotated, options)) yield annotated;
    }
  }
  const printNewLines = (): void => {
    for (const line of readNewLines()) print(line);
  };
  try {
    if (options.lines === undefined) printNewLines();
    else takeLast(readNewLines(), options.lines).forEach(print);
    if (!options.follow) return EXIT.ok;
    const ends = AbortSignal.any([context.signal, source.ended]);
    watchFolder(source.folder, ends, printNewLines);
    await waitForAbort(ends);
    printNewLines();
    if (source.cluster !== undefined) printStopped(source.cluster, context);
    return EXIT.ok;
  } finally {
    for (const { tail } of tails.values()) tail[Symbol.dispose]();
  }
}

function matchesFilters(line: LogLine, { since = -Infinity, grep, level }: LogsOptions): boolean {
  return isShown(line, level) && Date.parse(line.time) >= since &&
    (grep === undefined || grep.test(describeLogLine(line)) || grep.test(line.raw));
}

/** Returns the last `count` items of `lines`, using bounded memory. */
export function takeLast<T>(lines: Iterable<T>, count: number): T[] {
  let last: T[] = [];
  for (const line of lines) {
    last.push(line);
    if (last.length > 2 * count + 1_000) last = last.slice(last.length - count);
  }
  return count === 0 ? [] : last.slice(-count);
}

/** `width` is the width to which the peer's name is padded. */
function printLine(line: LogLine, { io, out, json }: CommandContext, width: number): void {
  if (json) return void io.stdout.write(`${line.raw}\n`);
  const prefix = peerColor(line.peer, out)(line.peer.padEnd(width));
  const time = exactTime(new Date(line.time));
  io.stdout.write(`${prefix} ${out.dim(`| ${time}`)} ${describeLogLine(line)}\n`);
}

function peerColor(peer: string, style: Style): (text: string) => string {
  const colors = [style.cyan, style.yellow, style.green, style.red];
  return colors[Number(/\d+$/.exec(peer)?.[0] ?? 0) % colors.length] ?? style.cyan;
}

/** Parses the value of `--since`, a duration or a date, to milliseconds since the Unix epoch. */
function parseSinceOption(text: string): number {
  // Require a unit, because a plain number could mean milliseconds, seconds or a year.
  const ago = /[a-z]/i.test(text) ? parseDuration(text) : undefined;
  const at = ago === undefined ? parseLocalDate(text) : Date.now() - ago;
  if (Number.isFinite(at)) return at;
  throw new InvalidArgumentError(
    "Expected a duration such as 10s, or a date such as 2026-11-23T10:47.",
  );
}

/**
 * Parses an ISO date, and returns NaN for other text. Unlike `Date.parse`, it treats a date without
 * a time as local midnight and rejects a plain number.
 */
function parseLocalDate(text: string): number {
  if (!/^\d{4}-\d\d-\d\d/.test(text)) return NaN;
  return Date.parse(text.length === 10 ? `${text}T00:00` : text);
}

function parsePatternOption(text: string): RegExp {
  try {
    return new RegExp(text, "i");
  } catch (error) {
    throw new InvalidArgumentError(`Expected a regular expression: ${(error as Error).message}.`);
  }
}
