// `troupe events`: prints the events of a cluster or an observed system with their fields.

import type { Command } from "commander";
import { EVENTS } from "../../../p2p/cluster/events/event_table.ts";
import { resolvePeerArgument } from "../../faults/arguments.ts";
import type { EventFilter, WireEvent } from "../../../actors/control/event_wire.ts";
import { RemoteSystem } from "../../control/remote_system.ts";
import type { RemoteProcess } from "../../control/discovery.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { formatEventFields } from "../../logs/log_line.ts";
import { integerParser } from "../../parser/parse_options.ts";
import { exactTime } from "../../../actors/observer/time_of_day.ts";
import { jsonLine } from "../../text/json.ts";
import { printable } from "../../../actors/util/text.ts";
import { waitForAbort } from "../../waiting.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import type { ClusterOption } from "./with_cluster.ts";
import { addProcessOperand, getRequestedCluster, withProcess } from "./with_cluster.ts";

export const events: CliCommand = {
  examples: [
    ["troupe events -f --type 'election.*'", "stream election events as they happen"],
    ["troupe events -n 50 --peer 3 --json", "print the last 50 events about peer-3 as JSON"],
  ],
  completes: ["cluster"],
  configure(command: Command): void {
    addProcessOperand(command)
      .option("-f, --follow", "keep printing new events as they happen")
      .option(
        "-n, --lines <n>",
        "number of recent events to print (default: all stored events, at most 5000)",
        integerParser(0, 5_000),
      )
      .option(
        "--type <kinds...>",
        "print only these event kinds, such as election.win or 'election.*'",
      )
      .option("--peer <peers...>", "print only events about these peers");
  },
  async run(parsed, context) {
    const typed = getRequestedCluster(context.args[0], parsed as ClusterOption, context);
    return await withProcess(context, typed, async (remote) => {
      await printEvents(remote, parsed as EventsOptions, context);
      return EXIT.ok;
    });
  },
};

interface EventsOptions {
  readonly follow?: boolean;
  readonly lines?: number;
  readonly type?: readonly string[];
  readonly peer?: readonly string[];
}

async function printEvents(
  remote: RemoteProcess,
  options: EventsOptions,
  { io, json, signal, out }: CommandContext,
): Promise<void> {
  const { follow = false, lines = 5_000 } = options;
  let over = false;
  await remote.read({ last: lines, ...parseFilter(remote, options) }, (event) => {
    if (over) return;
    io.stdout.write(json ? jsonLine(event) : `${formatEventLine(event, out.dim)}\n`);
  });
  over = !follow;
  if (follow) await Promise.race([waitForAbort(signal), remote.closed]);
}

function parseFilter(remote: RemoteProcess, { type = [], peer = [] }: EventsOptions): EventFilter {
  const kinds = type.flatMap((list) => list.split(","));
  const peers = peer.flatMap((list) => list.split(","));
  if (!(remote instanceof RemoteSystem)) {
    return {
      kinds: kinds.map(parseEventKind),
      peers: peers.map((word) => resolvePeerArgument(word, remote.view())),
    };
  }
  if (peers.length > 0) {
    throw new UsageError(`${remote.info.name} is an actor system and has no peers. Omit --peer`);
  }
  // Actors can emit events of any kind, so the kinds are not validated.
  return { kinds: kinds.flatMap((kind) => /[.*]/.test(kind) ? kind : [kind, `${kind}.*`]) };
}

/**
 * Validates a `--type` value, and expands a prefix such as `election` to `election.*`. `--type`
 * takes several values, so it also consumes a cluster name that follows it. The error for an
 * invalid value therefore suggests putting the cluster name first.
 */
function parseEventKind(word: string): string {
  const family = (kind: string): string => kind.replace(/[.*].*$/, "");
  if (word === "*" || [...EVENTS.keys()].some((kind) => family(kind) === family(word))) {
    return word === family(word) && !EVENTS.has(word) ? `${word}.*` : word;
  }
  throw new UsageError(
    `--type is "${printable(word)}", expected event kinds, such as election.win or 'peer.*'`,
    { hint: "Put the cluster name before --type: troupe events brisk-otter --type 'peer.*'." },
  );
}

function formatEventLine(event: WireEvent, dim: (text: string) => string): string {
  const { time, kind, actor, name, data } = event;
  const subject = typeof data["peer"] === "string" ? data["peer"] : name ?? actor ?? "-";
  const fields = formatEventFields(withoutStacks(data)).join(" ");
  const columns = [kind, subject, fields].filter((text) => text !== "").map(printable);
  return [dim(exactTime(new Date(time))), ...columns].join("  ");
}

/** Stack traces do not fit on one line. `--json` still prints them. */
function withoutStacks(data: WireEvent["data"]): WireEvent["data"] {
  return JSON.parse(JSON.stringify(data), function (key, value) {
    return key === "stack" && typeof this.message === "string" ? undefined : value;
  });
}
