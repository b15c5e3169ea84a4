// Each export is a fault or membership command. The console and the command line both run them
// from here, so that the same words have the same results.

import { highestIn } from "../../p2p/cluster/events/view.ts";
import { CRASH_KINDS } from "../../p2p/cluster/faults/fault_table.ts";
import { UsageError } from "../errors.ts";
import { runNetCommand } from "../machines.ts";
import * as actions from "./actions.ts";
import {
  isRegistryAlias,
  isSupervisorAlias,
  parseCrashArguments,
  parseLinkFault,
  parsePartitionArguments,
  parsePeerList,
  splitDurationSuffix,
} from "./arguments.ts";
import { reportNextTracker, startElection, winElection } from "./elections.ts";
import { expectEvent } from "./expect_event.ts";
import type { Operation } from "./operation.ts";
import { formatVoters, runVotersCommand } from "./voters.ts";

/** How long `crash` waits for the `peer.down` event. */
const PEER_DOWN_TIMEOUT_MS = 5_000;

export const crash: Operation = async (words, context) => {
  const { cluster, faultCommands, report } = context;
  const { targets, how, ...duration } = parseCrashArguments(words);
  if (isRegistryAlias(targets.join(" "))) {
    return report(await actions.crashRegistry(faultCommands, how, duration));
  }
  const [target = context.peer, extra] = targets;
  if (extra !== undefined) {
    const expected = [...CRASH_KINDS, "hold or for <time>"].join(", ");
    throw new UsageError(
      `Unexpected argument "${extra}". Expected a peer, followed by ${expected}`,
    );
  }
  const view = cluster.view();
  const from = performance.now();
  if (isSupervisorAlias(target)) {
    const tracker = highestIn("tracker", view);
    report(await actions.crashSupervisor(faultCommands, how, duration));
    // A tracker on another machine has another supervisor.
    if (tracker === undefined || tracker.machine !== undefined) return;
    return await reportNextTracker(context, tracker.epoch, from);
  }
  const peer = context.resolvePeer(target);
  const before = view.find(({ id }) => id === peer);
  using down = expectEvent(
    cluster,
    ({ kind, data }) => kind === "peer.down" && data["peer"] === peer,
  );
  const crashed = await actions.crashPeer(faultCommands, peer, view, how, duration);
  // A hung peer goes down only after the others detect it, so report the crash without waiting.
  if (how !== "hang" && before?.up === true) await down.within(PEER_DOWN_TIMEOUT_MS);
  report(crashed);
  if (before?.role === "tracker") await reportNextTracker(context, before.epoch, from);
};

export const restart: Operation = async ([word], context) => {
  const { cluster, peer, resolvePeer } = context;
  const { failover, ...restarted } = word?.toLowerCase() === "all"
    ? await actions.restartAll(cluster, context.signal)
    : await actions.restartPeer(cluster, resolvePeer(word ?? peer));
  context.report(restarted);
  if (failover === undefined) return await context.waitForIndex?.();
  await reportNextTracker(context, failover.epoch, failover.startedAt);
};

export const stop: Operation = async ([word], { faultCommands, peer, resolvePeer, report }) =>
  report(await actions.stopPeer(faultCommands, resolvePeer(word ?? peer)));

export const partition: Operation = async (words, { cluster, faultCommands, report }) => {
  const view = cluster.view();
  const { groups, ...options } = parsePartitionArguments(words, view);
  report(await actions.partition(faultCommands, groups, view, options));
};

export const heal: Operation = async (_words, { cluster, faultCommands, report }) =>
  report(await actions.heal(faultCommands, cluster.view()));

export const link: Operation = async (args, { faultCommands, resolvePeer, report }) => {
  const { words: [from = "", to = "", ...change], forMs } = splitDurationSuffix(args);
  const [start, end] = [resolvePeer(from), resolvePeer(to)];
  report(await actions.changeLink(faultCommands, start, end, parseLinkFault(change), { forMs }));
};

export const timers: Operation = async (
  [word = "", ...peers],
  { faultCommands, resolvePeer, report },
) => {
  const how = word.toLowerCase();
  if (how !== "align" && how !== "spread") {
    throw new UsageError(`Unexpected argument "${word}". Expected align or spread`);
  }
  const chosen = parsePeerList(peers.join(), resolvePeer) ?? [];
  report(await actions.setTimers(faultCommands, how, chosen));
};

export const fault: Operation = async (words, { faultCommands, peer, resolvePeer, report }) =>
  report(await actions.injectFault(faultCommands, words, peer, resolvePeer));

export const election: Operation = async (words, context) => {
  const [word = context.peer, extra] = words.filter((one) => one !== "--win");
  if (extra !== undefined) throw new UsageError(`Unexpected argument "${extra}". Expected --win`);
  const peer = context.resolvePeer(word);
  await (words.includes("--win") ? winElection(context, peer) : startElection(context, peer));
};

export const voters: Operation = async (words, { cluster, report }) => {
  const unsafe = /^(--)?unsafe$/i.test(words.at(-1) ?? "");
  const outlook = await runVotersCommand(cluster, unsafe ? words.slice(0, -1) : words, { unsafe });
  report({ text: formatVoters(outlook), fields: { ...outlook } });
};

export const net: Operation = async (words, { cluster, report }) =>
  report(await runNetCommand(cluster, words));
