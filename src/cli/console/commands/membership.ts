// The console commands for leadership and membership: `election`, `voters` and `net`.

import type { SystemEvent } from "../../../actors/mod.ts";
import { highestIn } from "../../../p2p/cluster/events/view.ts";
import { ConsoleError } from "../../errors.ts";
import { ELECTION_HELP } from "../../faults/actions.ts";
import { chooseTracker } from "../../faults/choose_tracker.ts";
import { formatVoters, runVotersCommand, VOTER_VERBS } from "../../faults/voters.ts";
import { NET_VERBS, runNetCommand } from "../../machines.ts";
import { unlessAborted } from "../../waiting.ts";
import {
  expectEvent,
  NEW_TRACKER_TIMEOUT_MS,
  reportNextTracker,
  waitForCatalogue,
} from "../wait_for.ts";
import type { ConsoleCommand } from "../session.ts";

export const election: ConsoleCommand = {
  name: "election",
  aliases: ["e"],
  usage: "[--win]",
  summary: "start a new tracker election",
  more: ELECTION_HELP.join("\n"),
  arity: [0, 1],
  flags: ["--win"],
  async run(session, args, signal) {
    const { cluster, peer } = session;
    if (args.length > 0) {
      if (args[0] !== "--win") throw new ConsoleError("Usage: election [--win]");
      const { epoch } = await chooseTracker(cluster, peer, signal);
      session.print(`tracker is ${peer}, epoch ${epoch}`);
      if (!session.background) await waitForCatalogue(session, signal);
      return;
    }
    const before = Math.max(0, ...cluster.view().map(({ epoch }) => epoch));
    const from = performance.now();
    using kept = expectEvent(cluster, matchRejectedElection(peer, before));
    await unlessAborted(session.handle.election(), signal);
    session.print(`${peer} starts an election`);
    const controller = new AbortController();
    const next = reportNextTracker(
      session,
      before,
      from,
      AbortSignal.any([signal, controller.signal]),
    );
    const elected = next.then(() => false, () => false);
    if (!await Promise.race([kept.within(NEW_TRACKER_TIMEOUT_MS), elected])) return await next;
    // The peer asked for votes and is now a follower again. The election may still succeed, because
    // a delayed heartbeat from a tracker that has already resigned also turns the peer into a
    // follower. To be sure, ask the old tracker whether it still leads.
    const tracker = highestIn("tracker", cluster.view())?.id;
    const status = tracker === undefined
      ? undefined
      : await unlessAborted(cluster.peer(tracker).status(), signal).catch(() => undefined);
    if (status?.role !== "tracker" || status.epoch !== before) return await next;
    controller.abort();
    await elected;
    session.print(
      `the voters still receive heartbeats from ${tracker}, which remains tracker of epoch ` +
        `${before}`,
    );
  },
};

/**
 * Returns an event predicate that detects a failed election. It matches when `peer`, after
 * requesting votes, goes back to following the tracker of the old `epoch`.
 */
function matchRejectedElection(peer: string, epoch: number): (event: SystemEvent) => boolean {
  let hasCampaigned = false;
  return ({ kind, data }) => {
    if (kind !== "peer.role" || data["peer"] !== peer) return false;
    // A return to the follower role counts only after the peer has asked for votes. A peer that has
    // just started also reports the follower role, when it first finds its tracker.
    hasCampaigned ||= data["role"] !== "follower";
    return hasCampaigned && data["role"] === "follower" && data["epoch"] === epoch &&
      typeof data["tracker"] === "string";
  };
}

export const voters: ConsoleCommand = {
  name: "voters",
  aliases: [],
  usage: "[add <peer> | remove <peer> | force unsafe]",
  summary: "show or change the voter set",
  arity: [0, 2],
  completes: [VOTER_VERBS, "peer"],
  async run(session, args, signal) {
    const unsafe = args[1]?.toLowerCase() === "unsafe";
    const words = unsafe ? args.slice(0, 1) : args;
    const changed = runVotersCommand(session.cluster, words, { unsafe });
    const text = formatVoters(await unlessAborted(changed, signal));
    // Remove the `troupe` prefix from suggested commands, because they are typed in the console.
    session.print(text.replaceAll(/\btroupe (?=[a-z])/g, ""));
  },
};

export const net: ConsoleCommand = {
  name: "net",
  aliases: [],
  usage: "[forget <machine> | admit <machine>]",
  summary: "list, forget or admit machines",
  arity: [0, 2],
  completes: [NET_VERBS],
  async run(session, args, signal) {
    const { text, fields } = await unlessAborted(runNetCommand(session.cluster, args), signal);
    session.setResult(fields);
    // Remove the `troupe` prefix from suggested commands, because they are typed in the console.
    session.print(text.replaceAll(/\btroupe (?=(net|voters) )/g, ""));
  },
};
