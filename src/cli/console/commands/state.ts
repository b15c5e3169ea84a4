// The console commands that show state: `status`, `peers`, `tree`, `transfers`, `log` and `history`.

import type { PeerStatus } from "../../../p2p/cluster/api.ts";
import { uriOf } from "../../../p2p/peer/args.ts";
import { ConsoleError } from "../../errors.ts";
import { formatBytes, formatPercent } from "../../../actors/util/units.ts";
import { pluralize, printable } from "../../../actors/util/text.ts";
import { formatTable } from "../../text/columns.ts";
import { formatStarts } from "../../text/starts.ts";
import { completedFraction, formatRefused, formatTransferName } from "../../text/files.ts";
import { formatInspection } from "../../text/tree.ts";
import { formatRelaySuffix } from "../../machines.ts";
import { unlessAborted } from "../../waiting.ts";
import type { ConsoleCommand, ConsoleSession } from "../session.ts";
import { NOTICE_LEVELS } from "../notices.ts";
import { codeOf } from "../../../actors/util/is_error.ts";

export const status: ConsoleCommand = {
  name: "status",
  aliases: ["st"],
  usage: "[peer]",
  summary: "show a peer's role, epoch, votes and transfers",
  arity: [0, 1],
  completes: ["peer"],
  async run(session, [word], signal) {
    const peer = word === undefined ? session.peer : session.resolvePeer(word);
    // A status request waits while the peer restarts. A `noproc` (no such actor) error therefore
    // means that the peer is down and is not being restarted.
    const now = await unlessAborted(session.cluster.peer(peer).status(), signal).catch((cause) => {
      if (codeOf(cause) !== "noproc") throw cause;
      throw new ConsoleError(`${peer} is down. Run "restart ${peer}" to start it`, { cause });
    });
    session.setResult({ status: now, ...now.tracker && { trackerUri: uriOf(now.tracker) } });
    session.print(formatPeerStatus(now));
    for (const line of formatRefused(now)) session.printError(line);
    reportWarnings(session, now);
  },
};

export const tree: ConsoleCommand = {
  name: "tree",
  aliases: [],
  usage: "",
  summary: "show the supervision tree",
  needsNoTracker: true,
  arity: [0, 0],
  async run(session, _args, signal) {
    const info = await unlessAborted(session.cluster.inspect(), signal);
    session.setResult({ ...info });
    const { live, columns } = session.region;
    session.print(formatInspection(info, live ? columns : undefined));
  },
};

export const peers: ConsoleCommand = {
  name: "peers",
  aliases: ["p"],
  usage: "",
  summary: "list all peers with their role, epoch and tracker",
  arity: [0, 0],
  async run(session, _args, signal) {
    const view = session.cluster.view();
    const several = view.some(({ machine }) => machine !== undefined);
    // The list of machines is needed only to mark relayed connections in the table. The request
    // fails while the network actor is restarting, so ignore errors and print the table without
    // those marks.
    const list = several ? session.cluster.machines.list().catch(() => undefined) : undefined;
    const { connected = [] } = list && await unlessAborted(list, signal) || {};
    const peers = view.map((peer) => {
      const through = connected.find(({ name }) => name === peer.machine)?.through;
      return { ...peer, ...(through !== undefined && { through }) };
    });
    session.setResult({ peers });
    session.print(formatTable(
      [
        "peer",
        "role",
        { title: "epoch", align: "right" },
        "tracker",
        ...(several ? ["machine"] : []),
      ],
      peers.map(({ id, up, role, epoch, tracker, machine, ...route }) => [
        id === session.peer ? `${id} (here)` : id,
        !up ? "DOWN" : role === "tracker" ? "TRACKER" : role,
        String(epoch),
        (up ? tracker : undefined) ?? "-",
        ...(several ? [`${machine ?? "this machine"}${formatRelaySuffix(route)}`] : []),
      ]),
    ));
  },
};

/** The most names that `transfers` lists for one synced folder. */
const MAX_LISTED_DIFFERENCES = 10;

export const transfers: ConsoleCommand = {
  name: "transfers",
  aliases: ["t"],
  usage: "",
  summary: "list active downloads and synced folders",
  arity: [0, 0],
  async run(session, _args, signal) {
    const { transfers, ...now } = await unlessAborted(session.handle.status(), signal);
    session.setResult({ transfers });
    session.print(
      transfers.length === 0 ? "No active downloads" : formatTable(
        [
          "id",
          "name",
          { title: "done", align: "right" },
          { title: "size", align: "right" },
          { title: "rate", align: "right" },
          "from",
        ],
        transfers.map((transfer) => [
          transfer.id,
          formatTransferName(transfer),
          ...(transfer.note === undefined
            ? [
              formatPercent(completedFraction(transfer)),
              formatBytes(transfer.size),
              `${formatBytes(transfer.rate)}/s`,
              transfer.holders.join(", "),
            ]
            : ["-", "-", "-", printable(transfer.note)]),
        ]),
      ),
    );
    for (const { differences = [] } of transfers) {
      const listed = differences.filter(({ reason }) => reason !== "downloading");
      for (const { name, reason, why } of listed.slice(0, MAX_LISTED_DIFFERENCES)) {
        session.print(`${reason}: ${printable(why === undefined ? name : `${name}: ${why}`)}`);
      }
    }
    reportWarnings(session, now);
  },
};

export const log: ConsoleCommand = {
  name: "log",
  aliases: ["logs"],
  usage: `[${NOTICE_LEVELS.join("|")}|peer]`,
  summary: "set the notice level, or show a peer's log file path",
  arity: [0, 1],
  completes: [NOTICE_LEVELS],
  run(session, [word]) {
    const level = NOTICE_LEVELS.find((known) => known === word?.toLowerCase());
    if (level === undefined) {
      const peer = word === undefined ? session.peer : session.resolvePeer(word);
      session.print(session.cluster.folders(peer).log);
    } else {
      session.noticeLevel = level;
      session.print(level === "off" ? "notices are off" : `notices: ${level}`);
    }
    return Promise.resolve();
  },
};

export const history: ConsoleCommand = {
  name: "history",
  aliases: [],
  usage: "[lines]",
  summary: "show previously typed commands",
  arity: [0, 1],
  run(session, [word]) {
    const count = word === undefined ? 20 : Number(word);
    if (!Number.isInteger(count) || count < 1) {
      throw new ConsoleError(`Invalid number of lines "${word}". Expected a positive integer`);
    }
    session.print(
      session.history.lines.slice(-count).map(printable).join("\n") || "the history is empty",
    );
    return Promise.resolve();
  },
};

/** Prints the warnings of a peer. If there are any, a script counts the command as failed. */
function reportWarnings(
  session: ConsoleSession,
  { id, warnings = [] }: Pick<PeerStatus, "id" | "warnings">,
): void {
  for (const warning of warnings) session.printError(`${id}: ${printable(warning)}`);
  session.isIncomplete = warnings.length > 0;
}

function formatPeerStatus(status: PeerStatus): string {
  const { role, epoch, tracker, votes, candidacy, catalogue } = status;
  const facts: [string, string][] = [
    ["uri", status.uri],
    ["role", role === "tracker" ? "TRACKER" : role],
    ["epoch", String(epoch)],
    ["tracker", tracker ?? "unknown"],
    ["votes", votes.map((vote) => `e${vote.epoch} ${vote.candidate}`).join(", ") || "none"],
  ];
  if (candidacy !== undefined) {
    facts.push([
      "candidacy",
      `${candidacy.votes} of ${candidacy.needed} votes needed, epoch ${candidacy.epoch}`,
    ]);
  }
  if (catalogue !== undefined) {
    const known = catalogue.peers.join(", ");
    facts.push(["catalogue", `${pluralize(catalogue.files, "file")} from ${known || "no peers"}`]);
  }
  facts.push(
    ["files", `${status.files} shared`],
    ["transfers", status.transfers.map(formatTransferName).join(", ") || "none"],
  );
  if (status.bytesSent) facts.push(["sent", formatBytes(status.bytesSent)]);
  facts.push(["starts", formatStarts(status)]);
  return [status.id, ...facts.map(([key, value]) => `  ${key.padEnd(10)} ${value}`)].join("\n");
}
