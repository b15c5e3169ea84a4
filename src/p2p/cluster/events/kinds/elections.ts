// Defines the events of the leader election.

import { pluralize } from "../../../../actors/util/text.ts";
import type { TraceEvent } from "../../../../distributed/election/mod.ts";
import { peerOf } from "../../../peer/args.ts";
import { reasonSuffix } from "../event_facts.ts";
import { type EventRow, headlineIfTracker, type Rows } from "../event_row.ts";

type TypeOf<T> = T extends number ? "number"
  : T extends boolean ? "flag"
  : T extends string ? "peer" | "text"
  : T extends readonly unknown[] ? "list"
  : "object";

/**
 * The type of the table that defines the `election.*` events. The compiler requires one entry for
 * each event that the election state machine emits, with exactly that event's fields.
 */
type StepRows = {
  readonly [E in TraceEvent as `election.${E["kind"]}`]: EventRow<
    { readonly [F in Exclude<keyof E, "kind"> & string]: TypeOf<Exclude<E[F], undefined>> }
  >;
};

const MAX_NAMED_VOTERS = 7;

const ELECTION_STEPS: StepRows = {
  "election.boot": {
    fields: { epoch: "number", incarnation: "number" },
    when: "A peer starts taking part in elections, with the epoch stored on its disk.",
  },
  "election.prevote": {
    fields: { epoch: "number", fails: "number" },
    when:
      "A peer starts a pre-vote: it asks whether the voters would vote for it, without starting a new epoch. `fails` counts its failed attempts.",
    message: ({ peer, inEpoch }) => `${peer} starts a pre-vote${inEpoch}`,
    story: true,
  },
  "election.prevote_grant": {
    fields: { epoch: "number", candidate: "peer" },
    when: "A peer grants a pre-vote to `candidate`.",
  },
  "election.yield": {
    fields: { epoch: "number", to: "peer" },
    when:
      "A peer stops collecting pre-votes, so that a rival with a higher priority can win. `to` names the rival.",
  },
  "election.candidate": {
    fields: { epoch: "number", write: "number" },
    when: "A peer becomes a candidate: it starts a new epoch, votes for itself and requests votes.",
    message: ({ peer, inEpoch }) => `${peer} asks for votes${inEpoch}`,
    level: "headline",
    story: true,
  },
  "election.grant": {
    fields: { epoch: "number", candidate: "peer", write: "number", again: "flag" },
    when: "A peer votes for `candidate`. `again` is true if it repeats an earlier vote.",
    message: ({ peer, inEpoch, text, data }) =>
      data["again"] === true ? undefined : `${peer} votes for ${text("candidate")}${inEpoch}`,
    story: true,
  },
  "election.deny": {
    fields: { request: "text", epoch: "number", candidate: "peer", why: "text" },
    when: "A peer denies a pre-vote or a vote. `why` is the reason.",
  },
  "election.cede": {
    fields: { epoch: "number", to: "peer" },
    when:
      "A candidate withdraws and votes for a rival with a higher priority. `to` names the rival.",
    message: ({ peer, inEpoch, text }) =>
      `${peer} gives its vote to ${text("to") ?? "another candidate"}${inEpoch}`,
    level: "detail",
    story: true,
  },
  "election.count": {
    fields: { epoch: "number", from: "peer", votes: "number", needed: "number" },
    when: "A candidate received a vote from the peer `from`.",
  },
  "election.win": {
    fields: { epoch: "number", tally: "list", quorum: "number" },
    when: "A candidate received a quorum of votes and became the tracker.",
    message: ({ peer, ofEpoch, list, number }) => {
      const tally = list("tally");
      const names = tally.length > MAX_NAMED_VOTERS ? "" : ` (${tally.join(" ")})`;
      return `${peer} is elected tracker${ofEpoch}: ${pluralize(tally.length, "vote")}${names}, ` +
        `${number("quorum") ?? "a quorum"} needed`;
    },
    level: "detail",
    tone: "good",
    story: true,
  },
  "election.stepdown": {
    fields: { epoch: "number", role: "text", why: "text" },
    when:
      "A candidate or tracker stepped down. `why` is `higher_epoch` (a later election exists), `timeout` (too few votes), `tracker_found`, `lease_lost`, `resign`, `violation` or `config` (the voter set changed).",
    message: ({ peer, role, inEpoch, why }) =>
      `${peer} ${role === "tracker" ? "steps down" : "is no longer a candidate"}${inEpoch}${
        reasonSuffix(why)
      }`,
    level: headlineIfTracker,
    story: true,
  },
  "election.lease_gained": {
    fields: { epoch: "number", until: "number" },
    when:
      "A quorum acknowledged the tracker, which now holds a lease. `until` is the expiry time in milliseconds on the tracker's clock.",
  },
  "election.lease_lost": {
    fields: { epoch: "number", until: "number" },
    when:
      "The tracker steps down, because too few voters replied in time to renew its lease. Voters may be down or unreachable, or the machine may be overloaded. Run `troupe doctor` to measure the load.",
  },
  "election.slept": {
    fields: { epoch: "number", ms: "number" },
    when:
      "The tracker detected a clock jump, probably caused by system sleep. `ms` is how far the wall clock moved ahead of the monotonic clock. The tracker stops serving requests until a quorum of voters responds.",
    message: ({ peer, time }) =>
      `${peer} detected a clock jump of ${
        time("ms")
      }, probably from system sleep: it resumes serving when a quorum responds`,
    level: "headline",
  },
  "election.lag": {
    fields: { ms: "number", deadline: "number", delay: "number" },
    when:
      "A peer's event loop is delayed, so the peer extends its election timeout by `ms` milliseconds. `ms` is a rounded and capped estimate, and 0 when the lag ends. `delay` is the longest measured delay since the previous event. If many peers report lag, the machine is overloaded.",
  },
  "election.adopt": {
    fields: { epoch: "number", before: "number", why: "text" },
    when: "A peer learned that a newer epoch (election term) exists, and switched to that epoch.",
  },
  "election.follow": {
    fields: { epoch: "number", tracker: "peer" },
    when: "A peer starts following `tracker`.",
  },
  "election.forget": {
    fields: { epoch: "number", tracker: "peer", why: "text" },
    when:
      "A peer stops following `tracker`. `why` is `timeout` (no heartbeats), `resigned`, `down` (the tracker's thread exited) or `campaign` (the peer starts an election).",
  },
  "election.resign": {
    fields: { epoch: "number" },
    when: "The tracker resigns, on request or because it is stopping.",
  },
  "election.persist": {
    fields: { write: "number", epoch: "number", votedFor: "peer" },
    when:
      "A peer starts writing its epoch and vote to disk. `write` is the sequence number of the write.",
  },
  "election.persisted": {
    fields: { write: "number" },
    when: "The disk write with sequence number `write` completed.",
  },
  "election.persist_failed": {
    fields: { write: "number", why: "text" },
    when: "The disk write with sequence number `write` failed.",
  },
  "election.register": {
    fields: { epoch: "number" },
    when: "A new tracker asks the registry to register its name.",
  },
  "election.unregister": {
    fields: { epoch: "number" },
    when: "A former tracker releases its name in the registry.",
  },
  "election.learner": {
    fields: { why: "text", detail: "text" },
    when:
      "A peer became a learner (a peer that cannot vote). If the peer's vote record on disk is unusable, `why` is `missing`, `torn` (damaged), `foreign` (written by another peer) or `newer` (written in a newer format). If the peer is not in the voter set, `why` is `not_in_electorate` or `removed`.",
    message: ({ peer, recordProblem: problem, why }) =>
      problem ?? `${peer} cannot vote${reasonSuffix(why)}`,
    level: "headline",
    tone: "bad",
    story: true,
  },
  "election.voter": {
    fields: { epoch: "number" },
    when: "A peer became a voter.",
    // Show no message in epoch (election term) 0, because every initial voter emits this event at
    // startup.
    message: ({ peer, number }) => number("epoch") ? `${peer} is now a voter` : undefined,
    tone: "good",
    story: true,
  },
  "election.voters_missing": {
    fields: { epoch: "number", missing: "list", spare: "number" },
    when:
      "A voter stopped responding to the tracker, or started responding again. `missing` lists the voters that have been silent for three seconds. `spare` is the number of additional voters that can fail without losing the quorum.",
    message: ({ peer, list, number }) => {
      const missing = list("missing");
      if (missing.length === 0) return `all voters respond to ${peer}`;
      const risk = (number("spare") ?? 1) > 0
        ? ""
        : ": if one more voter fails, no tracker can be elected";
      return `${missing.join(", ")} ${
        missing.length === 1 ? "does" : "do"
      } not respond to ${peer}${risk}`;
    },
    level: ({ list, number }) =>
      list("missing").length > 0 && (number("spare") ?? 1) <= 0 ? "headline" : "detail",
    tone: ({ list }) => list("missing").length > 0 ? "bad" : "plain",
  },
  "election.config": {
    fields: { epoch: "number", version: "number", voters: "list", before: "list" },
    when: "A peer adopted a new voter set.",
  },
  "election.config_agreed": {
    fields: { epoch: "number", version: "number", voters: "list" },
    when: "A quorum has stored the new voter set.",
    message: ({ list }) => `voters: ${list("voters").map(peerOf).join(" ")}`,
    story: true,
  },
  "election.config_kept": {
    fields: { kept: "list", asked: "list" },
    when:
      "The voter set on a peer's disk differs from the configured one. The peer keeps the stored set.",
  },
  "election.config_refused": {
    fields: { change: "object", why: "text", missing: "list" },
    when: "A change to the voter set was rejected.",
  },
  "election.config_dropped": {
    fields: { change: "object" },
    when: "The tracker stepped down before it applied a change to the voter set.",
  },
  "election.config_forced": {
    fields: { epoch: "number", version: "number", voters: "list", before: "list" },
    when: "`cluster.forceVoters` replaced a peer's voter set.",
    message: ({ peer, inEpoch, list }) =>
      `the voter set of ${peer} was replaced by force${inEpoch}: ${list("voters").join(", ")}`,
    level: "headline",
    tone: "bad",
  },
  "election.generation": {
    fields: { generation: "text", epoch: "number" },
    when:
      "A peer joined a newer generation of elections. Creating a network or forcing its voter set starts a generation.",
  },
  "election.violation": {
    fields: { invariant: "text", epoch: "number", peers: "list" },
    when: "A safety invariant was violated, such as by two trackers in one epoch (split brain).",
    message: ({ inEpoch, list }) =>
      `TWO TRACKERS${inEpoch}: ${list("peers").join(", ") || "unknown"}`,
    level: "headline",
    tone: "bad",
    story: true,
  },
  "election.stop": { fields: {}, when: "A peer stops taking part in elections." },
};

/** The events of the election state machine, and those of the actor that runs it. */
export const ELECTIONS: Rows = {
  ...ELECTION_STEPS,
  "election.disk": {
    fields: { error: "text", ms: "number" },
    when:
      "The disk that stores a peer's votes failed, became slow or recovered. `error` is set if a write failed. `ms` is set if a write takes longer than the minimum election timeout. If neither field is set, the disk has recovered.",
    message: ({ peer, recordProblem: problem }) =>
      problem ?? `the disk of ${peer} has recovered and stores votes normally`,
    level: "headline",
    tone: ({ recordProblem: problem }) => problem === undefined ? "good" : "bad",
  },
  "election.stored": {
    fields: { epoch: "number", votedFor: "peer" },
    when:
      "A peer's vote record is safely on disk. Messages that depend on the record are sent next.",
  },
  "election.served": {
    fields: { epoch: "number", until: "number", lapsed: "number" },
    when:
      "The tracker stopped serving requests, because it stepped down or because too few of the current voters responded. `until` is the time at which serving ended, on the tracker's clock. `lapsed` is the number of milliseconds between that time and this event.",
  },
  "election.refused": {
    fields: { from: "peer" },
    when: "A peer rejected an invalid election message.",
  },
  "election.warning": {
    fields: { text: "text" },
    when: "The election options are valid but probably a mistake.",
  },
};
