// Describes the steps and states of a peer for counterexamples.

import type {
  Effect,
  Event,
  Message,
  State,
  TraceEvent,
} from "../../../distributed/election/mod.ts";
import type { Local } from "./local_state.ts";

/** Describes a step, such as `receives VOTE(1) from B: votes for B in epoch 1`. */
export function labelOf(event: Event, effects: readonly Effect[], before: State): string {
  const done = effects.flatMap((effect) =>
    effect.kind === "emit" ? describeTraceEvent(effect.event) : []
  );
  const input = describeInput(event, before);
  return done.length === 0 ? input : `${input}: ${done.join(", ")}`;
}

/** Describes the event that a peer handles, such as `times out`. */
function describeInput(event: Event, before: State): string {
  switch (event.kind) {
    case "boot":
      return event.disk.kind === "ok" ? "starts" : `starts with its disk ${event.disk.kind}`;
    case "timer":
      return before.role === "tracker" ? "checks its lease" : "times out";
    case "message":
      return `receives ${messageName(event.message)} from ${event.from}`;
    case "persisted":
      return "finishes its disk write";
    case "persist_failed":
      return "fails to write to disk";
    case "slept":
      return "wakes";
    case "busy":
      return "works through a backlog";
    case "campaign":
      return "is asked to start an election";
    case "registry_epoch":
      return `reads epoch ${event.epoch} in the registry`;
    case "force":
      return `is forced to use the voter set ${event.voters.join("")}`;
    case "reconfigure":
      return "add" in event.change
        ? `is asked to add the voter ${event.change.add}`
        : `is asked to remove the voter ${event.change.remove}`;
    default:
      return event.kind;
  }
}

/** Describes a message for a counterexample, such as `a heartbeat for epoch 2`. */
function messageName(message: Message): string {
  const { kind, epoch } = message;
  switch (kind) {
    case "VOTE_R":
      return message.granted
        ? `a vote for epoch ${epoch}`
        : `a rejection with epoch ${message.myEpoch}`;
    case "PREVOTE_R":
      return `a pre-vote for epoch ${epoch}`;
    case "HB":
      return `a ${message.needsNoReply ? "repeated " : ""}heartbeat for epoch ${epoch}`;
    case "HB_R":
      return `a heartbeat reply for epoch ${epoch}`;
    case "CONFIG":
      return `the voter set ${message.configEpoch}.${message.configVersion}`;
    default:
      return `${kind}(${epoch})`;
  }
}

/** Describes a trace event. Returns an empty array for events that add no information. */
function describeTraceEvent(event: TraceEvent): string[] {
  switch (event.kind) {
    case "prevote":
      return [`requests pre-votes for epoch ${event.epoch}`];
    case "yield":
      return [`yields to ${event.to}`];
    case "candidate":
      return [
        `becomes a candidate in epoch ${event.epoch}, votes for itself, sends ` +
        `VOTE(${event.epoch})`,
      ];
    case "grant":
      return [
        `${
          event.again ? "votes again for" : "votes for"
        } ${event.candidate} in epoch ${event.epoch}`,
      ];
    case "deny":
      return event.request === "vote" ? [`rejects the request (${event.why})`] : [];
    case "cede":
      return [`CEDES its own vote to ${event.to}`];
    case "count":
      return [`counts ${event.from}'s vote, ${event.votes} of ${event.needed}`];
    case "win":
      return [`is TRACKER of epoch ${event.epoch} with votes from ${event.tally.join(", ")}`];
    case "stepdown":
      return [`steps down as ${event.role} (${event.why})`];
    case "backlog":
      return ["repeats its heartbeat"];
    case "adopt":
      return [`adopts epoch ${event.epoch}`];
    case "follow":
      return [`follows ${event.tracker}`];
    case "forget":
      return [`forgets its tracker ${event.tracker}`];
    case "config":
      return [`adopts the voter set ${event.epoch}.${event.version}: ${event.voters.join(", ")}`];
    case "generation":
      return [`enters generation ${event.generation}`];
    case "learner":
      return ["is a learner"];
    case "violation":
      return [`sees two trackers: ${event.peers.join(", ")}`];
    default:
      return [];
  }
}

/** For example: `candidate in epoch 1, voted for A, has votes from A; disk 1 A`. */
export function describeLocal({ state, disk, writing, writesStalled }: Local): string {
  const { role, epoch, votedFor, tracker, tally, settings } = state;
  const parts = [`${role} in epoch ${epoch}`];
  if (votedFor !== undefined) parts.push(`voted for ${votedFor}`);
  if (tracker !== undefined && tracker !== settings.peerId) parts.push(`follows ${tracker}`);
  if (tally.length > 0) parts.push(`has votes from ${tally.join("+")}`);
  const held = disk.kind === "ok"
    ? `${disk.record.epoch} ${disk.record.votedFor ?? "-"}`
    : disk.kind;
  const pending = writing.length === 0 ? "" : `, ${writing.length} to write`;
  const more = writesStalled ? ", all writes stuck" : pending;
  return `${parts.join(", ")}; disk ${held}${more}`;
}
