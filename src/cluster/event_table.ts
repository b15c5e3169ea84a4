// The table of events, a row for each kind: its fields, when it comes, and its one sentence for
// people. docs/events.md, `troupe explain`, the `where` of scenarios, consoles, logs, replays and
// pages follow from it.

import { counted } from "../actor/words.ts";
import { formatBytes } from "../actor/units.ts";
import { longestRoundTrip, PROFILES, type TraceEvent } from "../election/mod.ts";
import { peerOf } from "../peer/args.ts";
import { because, detailsIn, type Facts, faultText, forText } from "./event_facts.ts";
import { FAULT_ROWS, FAULT_VERBS, type FaultVerb, toldOf, verbsThat } from "./fault_table.ts";

/** The type of an event's field. A scenario cannot compare lists and objects with anything. */
export type FieldType = "peer" | "text" | "number" | "flag" | "list" | "object";

/** The fields of a kind of event. */
export type Fields = Readonly<Record<string, FieldType>>;

/**
 * Who is told in consoles and logs. `headline`: everybody. `detail`: people who look at that peer.
 */
export type Level = "headline" | "detail";

/** Whether it is good news. */
export type Tone = "good" | "bad" | "plain";

/** One kind of event. */
export interface EventRow<F extends Fields = Fields> {
  /** What its `data` has, besides what {@linkcode ANY_EVENT} may have. */
  readonly fields: F;
  /** When it comes, and what its fields mean; in Markdown. */
  readonly when: string;
  /** Its sentence; undefined, or absent, where a person has no use for one. */
  readonly says?: (facts: Facts) => string | undefined;
  /** Absent or undefined: only those are told who ask for every event. */
  readonly level?: Level | ((facts: Facts) => Level | undefined);
  /** Plain unless given. */
  readonly tone?: Tone | ((facts: Facts) => Tone);
  /** Whether it is part of the story of a run, which replays and pages tell. */
  readonly story?: true;
}

type Rows = Readonly<Record<string, EventRow>>;

/**
 * Fields that events of any kind may have: the peer, its voter id, its machine where that is
 * another, and the cause.
 */
export const ANY_EVENT: Fields = { peer: "peer", voter: "peer", machine: "text", cause: "text" };

const RUNTIME: Rows = {
  "actor.started": { fields: { kind: "text" }, when: "`init` returned its methods" },
  "actor.exited": {
    fields: { reason: "object", starting: "flag" },
    when:
      "an actor ended; its names are free, its monitors were told. `starting` where an error in its `init` ended it",
  },
  "node.down": {
    fields: { reason: "object" },
    when: "a thread ended; its actors' monitors were told",
  },
  "node.unresponsive": {
    fields: { phi: "number", sinceMs: "number", method: "text", methodSinceMs: "number" },
    when:
      "a thread gives no sign of life: `method` keeps it, if any does, and `phi` is how sure that is",
  },
  "node.responsive": {
    fields: { silentMs: "number" },
    when: "a thread that was unresponsive answers again",
  },
  "deadletter": {
    fields: { to: "text", method: "text", why: "text", count: "number" },
    when:
      "a tell reached nobody: `noproc`, `full`, `stopped`, `no_method`, `not_cloneable`, `stash_full` (too many wait for a name to come back), or `overrun` (more waits for that actor than may); `count` where it stands for several",
  },
  "tell.refused": {
    fields: { method: "text", error: "object" },
    when: "a method refused a tell; nobody waited for the answer",
  },
  "ask.late_reply": {
    fields: { to: "text", method: "text", lateBy: "number" },
    when: "a method finished after its caller had given up",
  },
  "ask.expired": {
    fields: { method: "text" },
    when: "a request waited past its caller's deadline and was skipped",
  },
  "link.refused": {
    fields: { from: "text", message: "text" },
    when: "a thread sent something else than envelopes",
  },
  "thread.stuck": {
    fields: { sinceMs: "number" },
    when: "a thread was ended and runs on: it is a zombie",
  },
  "thread.gone": { fields: { afterMs: "number" }, when: "a zombie has ended after all" },
  "name.lost": {
    fields: { name: "text", meta: "object" },
    when:
      "an actor lost its name to another, since its thread was silent while the name server was started again",
  },
  "link.dropped": {
    fields: { from: "text", to: "text", method: "text", mid: "text", why: "text" },
    when: "a fault lost a message that carries an id to be followed by",
  },
  "supervisor.restart": {
    fields: { id: "text", attempt: "number", delay: "number", reason: "object" },
    when: "a child is started again",
  },
  "supervisor.gave_up": {
    fields: { id: "text", why: "text", intensity: "number", periodMs: "number" },
    when:
      "too many restarts; the supervisor ends. `why` is the limit: `intensity`, or `max_restarts` of the backoff",
  },
  "supervisor.child_failed": {
    fields: { id: "text", reason: "object" },
    when: "a child ended otherwise than it should",
  },
  "supervisor.start_failed": {
    fields: { id: "text", error: "object" },
    when: "a child did not start",
  },
  "supervisor.shutdown_error": {
    fields: { id: "text", reason: "object" },
    when: "a child that was told to stop ended with an error, or was killed",
  },
  "supervisor.auto_shutdown": {
    fields: { id: "text" },
    when: "the end of a significant child ends the supervisor",
  },
  "supervisor.warning": {
    fields: { text: "text" },
    when: "its options allow something that is seldom wanted",
  },
  "supervisor.foreign_exit": {
    fields: { actor: "text", reason: "object" },
    when: "an actor ended that the supervisor was linked to, and that is no child of it",
  },
};

const MACHINES: Rows = {
  "gateway.up": {
    fields: { key: "text", addresses: "list" },
    when: "this machine can be reached by others",
  },
  "network.waiting": {
    fields: { sought: "list", why: "text" },
    when: "no machine answers yet, and this one waits",
    says: ({ list, text }) =>
      `waits for ${list("sought").join(", ") || "the others"}${because(text("why"))}`,
    level: "headline",
    tone: "bad",
  },
  "network.founded": {
    fields: { missed: "list" },
    when: "this machine founds a network; those that it remembers did not answer",
    says: ({ list }) =>
      list("missed").length === 0
        ? "founds a new network"
        : `founds a new network, since none of ${list("missed").join(", ")} answers; ` +
          "as long as it is alone there, it joins them when they are met",
    level: "headline",
    tone: ({ list }) => list("missed").length === 0 ? "plain" : "bad",
  },
  "network.yields": {
    fields: { to: "text", join: "list" },
    when: "it gives up a network in which it is alone, for that of a machine it has been with",
    says: ({ text }) =>
      `has met ${text("to")} again: gives up its own network, in which it is alone, and joins`,
    level: "headline",
  },
  "network.apart": {
    fields: { why: "text", problem: "text" },
    when: "a machine was reached, and the two do not get together",
    says: ({ text }) => `stays apart${because(text("why"))}`,
    level: "headline",
    tone: "bad",
  },
  "network.known": {
    fields: { known: "object", port: "number" },
    when: "the roster has changed; a cluster writes it down, and does not pass it on",
  },
  "network.sight": {
    fields: { sight: "object" },
    when: "who is connected directly with whom has changed; a cluster does not pass it on",
  },
  "network.unsaved": {
    fields: { error: "object" },
    when: "the roster could not be written down",
    says: ({ text }) =>
      `who is in the network is not kept for the next start${because(text("error"))}`,
    level: "headline",
    tone: "bad",
  },
  "machine.up": {
    fields: { machine: "text", address: "text", key: "text", through: "text" },
    when: "another machine is connected, perhaps by way of a third",
    says: ({ text }) =>
      text("through") && `the machine ${text("machine")} is reached by way of ${text("through")}`,
    level: "headline",
  },
  "machine.dropped": {
    fields: { machine: "text", method: "text", error: "object" },
    when: "another machine has told an actor here what it may not",
  },
  "machine.down": {
    fields: { machine: "text", why: "text", left: "flag" },
    when: "another machine left in order (`left`), or the connection is lost",
    says: ({ text }) => `the machine ${text("machine")} is gone${because(text("why"))}`,
    level: "headline",
    tone: "bad",
  },
  "machine.slow": {
    fields: { machine: "text", ms: "number", patience: "number" },
    when: "the answers of another machine take longer than elections are timed for",
    says: ({ text, number, time }) => {
      const better = (["lan", "wan"] as const).find((name) =>
        longestRoundTrip(PROFILES[name]) >= (number("ms") ?? 0)
      );
      const remedy = better === undefined ? "a longer --timeout" : `--profile ${better}`;
      return `answers from ${text("machine")} take ${time("ms")}, and elections here are ` +
        `timed for ${time("patience")}: start all machines with ${remedy}`;
    },
    level: "headline",
    tone: "bad",
  },
  "machine.needed": {
    fields: { peer: "peer", error: "object" },
    when: "this machine leaves, and the others could not take its voter out",
    says: ({ peer, text }) =>
      `${peer} leaves, and the others need its vote${because(text("error"))}`,
    level: "headline",
    tone: "bad",
  },
  "machine.refused": {
    fields: { machine: "text", name: "text", error: "object" },
    when: "a peer of it has no stand-in here, since somebody has its name",
  },
};

/** What a tracker does is news for all. */
const ofTrackers = ({ role }: Facts): Level => role === "tracker" ? "headline" : "detail";

const DOWNLOAD: Fields = { id: "text", name: "text", fileId: "text" };

const PEERS: Rows = {
  "peer.up": {
    fields: { incarnation: "number" },
    when: "it is ready, in its life number `incarnation`",
    says: ({ peer, number }) => `${peer} is up${(number("incarnation") ?? 1) > 1 ? " again" : ""}`,
    level: "headline",
    tone: "good",
    story: true,
  },
  "peer.down": {
    fields: { reason: "object" },
    when: "its thread ended",
    says: ({ peer, text }) => `${peer} is down${because(text("reason"))}`,
    // That its machine is gone is told as well.
    level: ({ text }) => text("reason") === "noconnection" ? "detail" : "headline",
    tone: "bad",
    story: true,
  },
  "peer.stopped": {
    fields: { by: "text" },
    when: "another machine stopped it",
    says: ({ peer, text }) => `${text("by")} stopped ${peer}`,
    level: "headline",
    tone: "bad",
  },
  "peer.role": {
    fields: { role: "text", epoch: "number", tracker: "peer" },
    when: "its role, its epoch or its tracker has changed",
    says: ({ peer, role, ofEpoch, text }) => {
      if (role === "tracker") return `${peer} is TRACKER${ofEpoch}`;
      if (role !== "follower") return undefined;
      const tracker = text("tracker");
      return `${peer} ${
        tracker === undefined ? "knows no tracker" : `follows ${tracker}${ofEpoch}`
      }`;
    },
    level: ofTrackers,
    tone: ({ role }) => role === "tracker" ? "good" : "plain",
  },
  "tracker.registered": {
    fields: { epoch: "number", highest: "number" },
    when: "the tracker has its names, and `highest` is the latest epoch that the name server knows",
  },
  "tracker.unregistered": {
    fields: { epoch: "number", error: "object" },
    when: "the name server has not taken them yet, and is asked again",
  },
  "catalogue.complete": {
    fields: { epoch: "number", files: "number" },
    when: "all peers have announced to a tracker",
    says: ({ peer, number }) =>
      `${peer} has every peer's list: ${counted(number("files") ?? 0, "file")}`,
    level: "detail",
  },
  "catalogue.removed": {
    fields: { epoch: "number", gone: "peer" },
    when: "the files of the peer `gone`, which has ended, are out of the catalogue",
  },
  "file.completed": {
    fields: { name: "text", size: "number" },
    when: "a file that was still being written when it was downloaded: the rest of it came",
    says: ({ peer, file }) =>
      `${peer} got the rest of ${file}, which was still being written when it came`,
    level: "detail",
    tone: "good",
  },
  "file.outdated": {
    fields: { name: "text", size: "number" },
    when: "a file was changed where it came from just after it was downloaded: get it again",
    says: ({ peer, file }) =>
      `${file} was changed where ${peer} got it from, just after it came: get it again`,
    level: "headline",
    tone: "bad",
  },
  "folder.updated": {
    fields: { folder: "text", files: "number", deleted: "number" },
    when: "a folder that it follows has changed: so many files came, and went to the deleted files",
    says: ({ peer, text, number }) =>
      `${peer} brought "${text("folder")}/" up to date: ` +
      `${number("files")} came, ${number("deleted")} went to the deleted files`,
    level: "detail",
    tone: "good",
  },
  "file.beside": {
    fields: { name: "text", as: "text" },
    when: "a file of a folder that it follows came under a number, since another file has its name",
    says: ({ peer, file, text }) =>
      `${peer} got ${file} as "${text("as")}", since another file has that name`,
    level: "detail",
  },
  "file.left_out": {
    fields: { name: "text", why: "text" },
    when:
      "a file of a folder that it follows, or of a download that it went on with, did not come or was edited here; told once",
    says: ({ peer, file, text }) => `${peer} did not get ${file}${because(text("why"))}`,
    level: "detail",
    tone: "bad",
  },
  "files.scanned": {
    fields: { files: "number", added: "number", removed: "number", refused: "number" },
    when:
      "the folders that it shares were looked through: at the start, and when something in them changed",
  },
  "files.failed": {
    fields: { error: "object" },
    when: "the folders that it shares could not be looked through",
    says: ({ peer, text }) => `${peer} could not look at what it shares${because(text("error"))}`,
    level: "headline",
    tone: "bad",
  },
  "files.unwatched": {
    fields: { folder: "text", error: "object" },
    when:
      "the system does not tell of changes in that folder: it is looked through from time to time",
    says: ({ peer, text }) =>
      `${peer} does not hear of changes in ${text("folder")}${because(text("error"))}; ` +
      "it looks there every now and then, refresh at once",
    level: "headline",
    tone: "bad",
  },
  "file.refused": {
    fields: { name: "text", why: "text" },
    when: "it does not share that file; told once",
    says: ({ peer, text }) =>
      `${peer} does not share ${text("name") ?? "a file"}${because(text("why"))}`,
    level: "detail",
  },
  "file.withdrawn": {
    fields: { name: "text", why: "text" },
    when: "it shares that file no longer",
  },
  "files.too_many": {
    fields: { files: "number", limit: "number" },
    when:
      "it shares more files than a peer may announce: others find only the first ones; told once",
    says: ({ peer, number }) =>
      `${peer} shares ${number("files")} files, of which others find only ${number("limit")}: ` +
      "more are not announced",
    level: "headline",
    tone: "bad",
  },
  "files.hashing": {
    fields: { name: "text", done: "number", size: "number", file: "number", files: "number" },
    when: "how far a scan is: bytes of this file, which of how many files",
  },
  "announce.failed": {
    fields: { error: "object" },
    when: "the tracker did not take an announcement; it is repeated",
  },
  "download.progress": {
    fields: {
      ...DOWNLOAD,
      size: "number",
      done: "number",
      rate: "number",
      holders: "list",
      sources: "list",
      secondsLeft: "number",
      note: "text",
    },
    when:
      "at most every 100 ms; `sources` tells how fast each holder sends, `note` what it waits for",
  },
  "download.done": {
    fields: {
      ...DOWNLOAD,
      path: "text",
      size: "number",
      from: "object",
      resumed: "number",
      reused: "number",
      replaced: "text",
      ms: "number",
      already: "flag",
    },
    when:
      "a file has arrived whole; `from` tells how many bytes came from whom, `resumed` how many an earlier try had fetched, `reused` how many were copied from files here, `replaced` where its earlier version lies now, `already` that the file was there before",
    says: ({ peer, file, number, time }) => {
      const size = number("size");
      const amount = size === undefined ? "" : `, ${formatBytes(size)} in ${time("ms")}`;
      return `${peer} has downloaded ${file}${amount}`;
    },
    level: "detail",
    tone: "good",
    story: true,
  },
  "download.failed": {
    fields: { ...DOWNLOAD, error: "object" },
    when: "a download ended without the file",
    says: ({ peer, file, text }) => `${peer} could not download ${file}${because(text("error"))}`,
    level: "detail",
    tone: "bad",
  },
  "download.holder_lost": {
    fields: { ...DOWNLOAD, holder: "peer", why: "text", banned: "flag" },
    when: "a holder failed; others are asked",
  },
};

type TypeOf<T> = T extends number ? "number"
  : T extends boolean ? "flag"
  : T extends string ? "peer" | "text"
  : T extends readonly unknown[] ? "list"
  : "object";

/** A row for each event of the election's pure core, with just the fields that its type has. */
type StepRows = {
  readonly [E in TraceEvent as `election.${E["kind"]}`]: EventRow<
    { readonly [F in Exclude<keyof E, "kind"> & string]: TypeOf<Exclude<E[F], undefined>> }
  >;
};

/** Voters that are named in one sentence. */
const MOST_NAMED = 7;

const ELECTION_STEPS: StepRows = {
  "election.boot": {
    fields: { epoch: "number", incarnation: "number" },
    when: "it takes part from now on, with the epoch that its disk knows",
  },
  "election.prevote": {
    fields: { epoch: "number", fails: "number" },
    when:
      "it asks the others whether they would vote for it; no epoch begins yet. `fails`: how often it has asked in vain",
    says: ({ peer, inEpoch }) => `${peer} would stand${inEpoch}`,
    story: true,
  },
  "election.prevote_grant": {
    fields: { epoch: "number", candidate: "peer" },
    when: "it would vote for that candidate",
  },
  "election.yield": {
    fields: { epoch: "number", to: "peer" },
    when: "it asks no longer, since a peer goes first that is before it in the order",
  },
  "election.candidate": {
    fields: { epoch: "number", write: "number" },
    when: "it begins a new epoch, votes for itself and asks all others for their votes",
    says: ({ peer, inEpoch }) => `${peer} asks for votes${inEpoch}`,
    level: "headline",
    story: true,
  },
  "election.grant": {
    fields: { epoch: "number", candidate: "peer", write: "number", again: "flag" },
    when: "it votes for that candidate; `again` if it had said so before",
    says: ({ peer, inEpoch, text, data }) =>
      data["again"] === true ? undefined : `${peer} votes for ${text("candidate")}${inEpoch}`,
    story: true,
  },
  "election.deny": {
    fields: { request: "text", epoch: "number", candidate: "peer", why: "text" },
    when: "it refuses a pre-vote or a vote; `why` tells the reason",
  },
  "election.cede": {
    fields: { epoch: "number", to: "peer" },
    when: "a candidate gives its own vote to one that goes first",
    says: ({ peer, inEpoch, text }) =>
      `${peer} gives its vote to ${text("to") ?? "another candidate"}${inEpoch}`,
    level: "detail",
    story: true,
  },
  "election.count": {
    fields: { epoch: "number", from: "peer", votes: "number", needed: "number" },
    when: "a candidate got the vote of `from`",
  },
  "election.win": {
    fields: { epoch: "number", tally: "list", quorum: "number" },
    when: "a candidate has the votes of a quorum: it is the tracker",
    says: ({ peer, ofEpoch, list, number }) => {
      const tally = list("tally");
      const names = tally.length > MOST_NAMED ? "" : ` (${tally.join(" ")})`;
      return `${peer} is elected tracker${ofEpoch}: ${counted(tally.length, "vote")}${names}, ` +
        `${number("quorum") ?? "a quorum"} needed`;
    },
    level: "detail",
    tone: "good",
    story: true,
  },
  "election.stepdown": {
    fields: { epoch: "number", role: "text", why: "text" },
    when:
      "it is candidate or tracker no longer: `higher_epoch` (there is a later election), `timeout` (too few votes came), `tracker_found`, `lease_lost`, `resign`, `violation` or `config` (the voters changed)",
    says: ({ peer, role, inEpoch, why }) =>
      `${peer} ${role === "tracker" ? "steps down" : "is no longer a candidate"}${inEpoch}${
        because(why)
      }`,
    level: ofTrackers,
    story: true,
  },
  "election.lease_gained": {
    fields: { epoch: "number", until: "number" },
    when: "a quorum answers the tracker: it may serve until then, ms on its own clock",
  },
  "election.lease_lost": {
    fields: { epoch: "number", until: "number" },
    when:
      "no quorum answered the tracker in time, so it steps down: others may have elected another by now. Voters are down or cut off, or the machine is too busy for the timers (`troupe doctor` measures that)",
  },
  "election.slept": {
    fields: { epoch: "number", ms: "number" },
    when:
      "a tracker finds the time of day `ms` ahead of its own clock, as after its machine slept: it has no lease until a quorum answers",
    says: ({ peer, time }) =>
      `${peer} finds the time of day ${time("ms")} ahead, as after a sleep: ` +
      "it serves again once a quorum answers",
    level: "headline",
  },
  "election.lag": {
    fields: { ms: "number", deadline: "number" },
    when:
      "its event loop is late by about `ms`, so it waits that much longer for its tracker; 0 when it is in time again. Where many peers tell it the machine is too busy",
  },
  "election.adopt": {
    fields: { epoch: "number", before: "number", why: "text" },
    when: "it heard of a later epoch, and takes it over",
  },
  "election.follow": {
    fields: { epoch: "number", tracker: "peer" },
    when: "it follows that tracker",
  },
  "election.forget": {
    fields: { epoch: "number", tracker: "peer", why: "text" },
    when:
      "it follows that tracker no longer: `timeout` (it was silent), `resigned`, `down` (its thread ended), `campaign` (it stands itself)",
  },
  "election.resign": {
    fields: { epoch: "number" },
    when: "a tracker leaves its office, since it was asked to or stops",
  },
  "election.persist": {
    fields: { write: "number", epoch: "number", votedFor: "peer" },
    when: "its epoch and vote are being written to disk, as write number `write`",
  },
  "election.persisted": { fields: { write: "number" }, when: "write number `write` is done" },
  "election.persist_failed": {
    fields: { write: "number", why: "text" },
    when: "write number `write` failed",
  },
  "election.register": {
    fields: { epoch: "number" },
    when: "a tracker asks the name server for its name",
  },
  "election.unregister": {
    fields: { epoch: "number" },
    when: "a former tracker gives its name back",
  },
  "election.learner": {
    fields: { why: "text", detail: "text" },
    when:
      "it may not vote: its record is `missing`, `torn`, `foreign` or `newer`, or it is `not_in_electorate` or `removed`",
    says: ({ peer, trouble, why }) => trouble ?? `${peer} may not vote${because(why)}`,
    level: "headline",
    tone: "bad",
    story: true,
  },
  "election.voter": {
    fields: { epoch: "number" },
    when: "it may vote from now on",
    // All are voters before the first epoch, which is no news.
    says: ({ peer, number }) => number("epoch") ? `${peer} may vote` : undefined,
    tone: "good",
    story: true,
  },
  "election.voters_missing": {
    fields: { epoch: "number", missing: "list", spare: "number" },
    when:
      "other voters than before have answered the tracker nothing for three seconds; `spare` more may be lost until there can be no tracker",
    says: ({ peer, list, number }) => {
      const missing = list("missing");
      if (missing.length === 0) return `all voters answer ${peer}`;
      const risk = (number("spare") ?? 1) > 0
        ? ""
        : ": one more voter lost, and no tracker can be elected";
      return `${missing.join(", ")} ${
        missing.length === 1 ? "does" : "do"
      } not answer ${peer}${risk}`;
    },
    level: ({ list, number }) =>
      list("missing").length > 0 && (number("spare") ?? 1) <= 0 ? "headline" : "detail",
    tone: ({ list }) => list("missing").length > 0 ? "bad" : "plain",
  },
  "election.config": {
    fields: { epoch: "number", version: "number", voters: "list", before: "list" },
    when: "it takes over another electorate",
  },
  "election.config_agreed": {
    fields: { epoch: "number", version: "number", voters: "list" },
    when: "a quorum holds that electorate",
    says: ({ list }) => `voters: ${list("voters").map(peerOf).join(" ")}`,
    story: true,
  },
  "election.config_kept": {
    fields: { kept: "list", asked: "list" },
    when: "the electorate on its disk is not the one of the options, and stays",
  },
  "election.config_refused": {
    fields: { change: "object", why: "text", missing: "list" },
    when: "a change of the electorate was refused",
  },
  "election.config_dropped": {
    fields: { change: "object" },
    when: "the tracker left its office before it had made that change",
  },
  "election.config_forced": {
    fields: { epoch: "number", version: "number", voters: "list", before: "list" },
    when: "`cluster.forceVoters` gave the peer another electorate",
    says: ({ peer, inEpoch, list }) =>
      `${peer} was given other voters by force${inEpoch}: ${list("voters").join(", ")}`,
    level: "headline",
    tone: "bad",
  },
  "election.violation": {
    fields: { invariant: "text", epoch: "number", peers: "list" },
    when: "two trackers in one epoch, or another thing that the rules exclude",
    says: ({ inEpoch, list }) => `TWO TRACKERS${inEpoch}: ${list("peers").join(", ") || "unknown"}`,
    level: "headline",
    tone: "bad",
    story: true,
  },
  "election.stop": { fields: {}, when: "it takes part no longer" },
};

/** Those of the core, and what the peer around it adds. */
const ELECTIONS: Rows = {
  ...ELECTION_STEPS,
  "election.disk": {
    fields: { error: "text", ms: "number" },
    when:
      "its record cannot be written, or a vote takes longer than the shortest timeout to write; without either, the disk is well again",
    says: ({ peer, trouble }) => trouble ?? `${peer} writes its votes as it should again`,
    level: "headline",
    tone: ({ trouble }) => trouble === undefined ? "good" : "bad",
  },
  "election.stored": {
    fields: { epoch: "number", votedFor: "peer" },
    when: "its record is safe on disk; what depends on it is sent next",
  },
  "election.served": {
    fields: { epoch: "number", until: "number", lapsed: "number" },
    when:
      "a tracker serves no longer: it left its office, too few answered, or a new electorate has yet to; it served until `until` on its own clock, `lapsed` ms before `at`",
  },
  "election.refused": {
    fields: { from: "peer" },
    when: "a message came that is none of an election",
  },
  "election.warning": {
    fields: { text: "text" },
    when: "its options allow something that is seldom wanted",
  },
};

const MESSAGES: Rows = {
  "message.sent": {
    fields: { to: "peer", message: "text", epoch: "number", mid: "text" },
    when:
      "`message` is `prevote`, `vote`, `heartbeat`, each with its `_reply`, `resign`, `config`, `announce` or `chunk`; `epoch` is that of a message of an election",
  },
  "message.received": { fields: { from: "peer", mid: "text" }, when: "a message is handled" },
  "message.dropped": {
    fields: { to: "peer", mid: "text", why: "text" },
    when:
      "a fault lost a message: `blocked`, `shut_out` (by the receiver's end, which was blocked meanwhile), `lost`",
  },
};

const FAULT: Fields = { id: "number", peers: "list", by: "text" };
const LASTING = verbsThat(({ lasts }) => lasts !== undefined);

/** The row of the event that tells of a fault; none where the election's own events do. */
function faultRow(verb: FaultVerb): [kind: string, EventRow][] {
  const told = toldOf(verb);
  if (told === undefined) return [];
  return [[`fault.${verb}`, {
    fields: { ...FAULT, ...told },
    when: FAULT_ROWS[verb].says,
    says: ({ data, list, text }) => {
      const details = Object.fromEntries(Object.keys(told).map((name) => [name, data[name]]));
      const peers = list("peers" in data ? "peers" : "peer");
      return faultText(verb, peers, details) +
        (text("by") === undefined ? "" : `, by ${text("by")}`);
    },
    // What lasts explains what peers do meanwhile; of the rest, what follows from it is told.
    level: ({ text }) =>
      LASTING.has(verb) || verb === "crash" || text("by") !== undefined ? "headline" : undefined,
    tone: verb === "restart" ? "plain" : "bad",
    story: true,
  }]];
}

const FAULTS: Rows = {
  ...Object.fromEntries(FAULT_VERBS.flatMap(faultRow)),
  "fault.undone": {
    fields: { id: "number", peers: "list", verb: "text" },
    when: "The fault `id`, which lasted, is over: it was undone, or its peer ended.",
    says: ({ fault, text, list }) =>
      text("verb") === "registry"
        ? "the name server is back"
        : `${fault ?? faultText(text("verb") ?? "a fault", list("peers"), {})} is over`,
    // Of a peer that was held down it is told that it is up.
    level: ({ text }) => LASTING.has(text("verb")) ? "headline" : undefined,
    story: true,
  },
};

const LAB: Rows = {
  "lab.fault": {
    fields: {
      id: "text",
      planned: "text",
      verb: "text",
      peers: "list",
      with: "object",
      for: "number",
    },
    when: "a fault was carried out, with the peers that it struck",
    says: ({ data, list, text, number }) => {
      const [verb = "", peers, details] = [text("verb"), list("peers"), detailsIn(data["with"])];
      // Where nobody could be struck, that is told next.
      if (peers.length + Object.keys(details).length === 0 && verb !== "registry") return undefined;
      return faultText(verb, peers, details) + forText(number("for"));
    },
    tone: "bad",
    story: true,
  },
  "lab.undone": {
    fields: { id: "text" },
    when: "that fault was undone",
    says: ({ fault, text }) => `${fault ?? text("id")} is over`,
    story: true,
  },
  "lab.failed": {
    fields: { id: "text", why: "text" },
    when: "a fault could not be carried out",
    says: ({ fault, text }) => `${fault ?? text("id")} could not be done${because(text("why"))}`,
    tone: "bad",
    story: true,
  },
  "lab.work_failed": {
    fields: { id: "text", work: "text", peer: "peer", why: "text" },
    when: "what a peer was asked to do it could not",
  },
};

/** The headings of docs/events.md. */
export type EventGroup =
  | "Runtime"
  | "Machines"
  | "Peers"
  | "Elections"
  | "Messages"
  | "Faults"
  | "The lab";

/** The rows under each. */
export const EVENT_GROUPS: Readonly<Record<EventGroup, Rows>> = {
  "Runtime": RUNTIME,
  "Machines": MACHINES,
  "Peers": PEERS,
  "Elections": ELECTIONS,
  "Messages": MESSAGES,
  "Faults": FAULTS,
  "The lab": LAB,
};

/** Every kind of event. */
export const EVENTS: ReadonlyMap<string, EventRow> = new Map(
  Object.values(EVENT_GROUPS).flatMap((rows) => Object.entries(rows)),
);

/** The kind that a person calls `word`: those of elections may leave `election.` out. */
export function kindCalled(word: string): string | undefined {
  return [word, `election.${word}`].find((kind) => EVENTS.has(kind));
}
