import type { TraceEvent } from "../../election/mod.ts";

/** The type of an event's field. Lists and objects are the same as nothing that a file can say. */
export type FieldType = "peer" | "text" | "number" | "flag" | "list" | "object";

/** The fields of a kind of event. */
export type Fields = Readonly<Record<string, FieldType>>;

type TypeOf<T> = T extends number ? "number"
  : T extends boolean ? "flag"
  : T extends string ? "peer" | "text"
  : T extends readonly unknown[] ? "list"
  : "object";

type ElectionFields = {
  readonly [K in TraceEvent["kind"]]: {
    readonly [F in Exclude<keyof Extract<TraceEvent, { readonly kind: K }>, "kind">]-?: TypeOf<
      Exclude<Extract<TraceEvent, { readonly kind: K }>[F], undefined>
    >;
  };
};

/** The fields of each event of an election, besides `peer` and `cause`. */
const ELECTION: ElectionFields = {
  boot: { epoch: "number", incarnation: "number" },
  learner: { why: "text", detail: "text" },
  config_kept: { kept: "list", asked: "list" },
  voter: { epoch: "number" },
  config: { epoch: "number", version: "number", voters: "list", before: "list" },
  config_agreed: { epoch: "number", version: "number", voters: "list" },
  config_refused: { change: "object", why: "text", missing: "list" },
  config_dropped: { change: "object" },
  config_forced: { epoch: "number", version: "number", voters: "list", before: "list" },
  voters_missing: { epoch: "number", missing: "list", spare: "number" },
  prevote: { epoch: "number", fails: "number" },
  prevote_grant: { epoch: "number", candidate: "peer" },
  yield: { epoch: "number", to: "peer" },
  candidate: { epoch: "number", write: "number" },
  grant: { epoch: "number", candidate: "peer", write: "number", again: "flag" },
  deny: { request: "text", epoch: "number", candidate: "peer", why: "text" },
  cede: { epoch: "number", to: "peer" },
  count: { epoch: "number", from: "peer", votes: "number", needed: "number" },
  win: { epoch: "number", tally: "list", quorum: "number" },
  stepdown: { epoch: "number", role: "text", why: "text" },
  adopt: { epoch: "number", before: "number", why: "text" },
  follow: { epoch: "number", tracker: "peer" },
  forget: { epoch: "number", tracker: "peer", why: "text" },
  persist: { write: "number", epoch: "number", votedFor: "peer" },
  persisted: { write: "number" },
  persist_failed: { write: "number", why: "text" },
  register: { epoch: "number" },
  unregister: { epoch: "number" },
  lease_gained: { epoch: "number", until: "number" },
  lease_lost: { epoch: "number", until: "number" },
  slept: { epoch: "number", ms: "number" },
  resign: { epoch: "number" },
  violation: { invariant: "text", epoch: "number", peers: "list" },
  lag: { ms: "number", deadline: "number" },
  stop: {},
};

const FILES: Fields = { files: "number", added: "number", removed: "number", refused: "number" };
const DOWNLOAD: Fields = { id: "text", name: "text", fileId: "text" };
const DONE: Fields = { size: "number", done: "number", rate: "number" };
const FAULT: Fields = { id: "number", peers: "list" };

/** The fields of the other events. */
const OTHERS: Readonly<Record<string, Fields>> = {
  "election.stored": { epoch: "number", votedFor: "peer" },
  "election.served": { epoch: "number", until: "number", lapsed: "number" },
  "election.disk": { error: "text", ms: "number" },
  "election.refused": { from: "peer" },
  "election.warning": { text: "text" },
  "peer.up": { incarnation: "number" },
  "peer.down": { reason: "object" },
  "peer.role": { role: "text", epoch: "number", tracker: "peer" },
  "tracker.registered": { epoch: "number", highest: "number" },
  "tracker.unregistered": { epoch: "number", error: "object" },
  "catalogue.complete": { epoch: "number", files: "number" },
  "catalogue.removed": { epoch: "number", gone: "peer" },
  "files.scanned": FILES,
  "files.failed": { error: "object" },
  "files.unwatched": { folder: "text", error: "object" },
  "files.too_many": { files: "number", limit: "number" },
  "files.hashing": {
    name: "text",
    done: "number",
    size: "number",
    file: "number",
    files: "number",
  },
  "file.refused": { name: "text", why: "text" },
  "file.withdrawn": { name: "text", why: "text" },
  "folder.updated": { folder: "text", files: "number", deleted: "number" },
  "file.left_out": { name: "text", why: "text" },
  "file.completed": { name: "text", size: "number" },
  "file.outdated": { name: "text", size: "number" },
  "announce.failed": { error: "object" },
  "download.progress": {
    ...DOWNLOAD,
    ...DONE,
    holders: "list",
    sources: "list",
    secondsLeft: "number",
    note: "text",
  },
  "download.done": {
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
  "download.failed": { ...DOWNLOAD, error: "object" },
  "download.holder_lost": { ...DOWNLOAD, holder: "peer", why: "text", banned: "flag" },
  "message.sent": { to: "peer", message: "text", epoch: "number", mid: "text" },
  "message.received": { from: "peer", mid: "text" },
  "message.dropped": { to: "peer", mid: "text", why: "text" },
  "fault.crash": { ...FAULT, how: "text" },
  "fault.restart": FAULT,
  "fault.registry": FAULT,
  "fault.partition": { ...FAULT, groups: "list", oneWay: "flag" },
  "fault.link": {
    ...FAULT,
    from: "list",
    to: "list",
    delay: "number",
    jitter: "number",
    loss: "number",
    duplication: "number",
    reordering: "number",
    blocked: "flag",
    held: "flag",
  },
  "fault.pause": { ...FAULT, asleep: "flag" },
  "fault.slow": { ...FAULT, ms: "number" },
  "fault.disk": { ...FAULT, slow: "number", failing: "flag", full: "flag", stalled: "flag" },
  "fault.clock": { ...FAULT, rate: "number", jump: "number", skew: "number" },
  "fault.tear": FAULT,
  "fault.wipe": FAULT,
  "fault.timers": { ...FAULT, how: "text" },
  "fault.resign": FAULT,
  "fault.undone": { ...FAULT, verb: "text" },
  "actor.started": { kind: "text" },
  "actor.exited": { reason: "object" },
  "node.down": { reason: "object" },
  "node.unresponsive": {
    phi: "number",
    sinceMs: "number",
    method: "text",
    methodSinceMs: "number",
  },
  "node.responsive": { silentMs: "number" },
  "thread.stuck": { sinceMs: "number" },
  "thread.gone": { afterMs: "number" },
  "name.lost": { name: "text", meta: "object" },
  "deadletter": { to: "text", method: "text", why: "text" },
  "tell.refused": { method: "text", error: "object" },
  "ask.late_reply": { to: "text", method: "text", lateBy: "number" },
  "ask.expired": { method: "text" },
  "link.refused": { from: "text", message: "text" },
  "link.dropped": { from: "text", to: "text", method: "text", mid: "text", why: "text" },
  "supervisor.restart": { id: "text", attempt: "number", delay: "number", reason: "object" },
  "supervisor.gave_up": { id: "text", why: "text", intensity: "number", periodMs: "number" },
  "supervisor.child_failed": { id: "text", reason: "object" },
  "supervisor.start_failed": { id: "text", error: "object" },
  "supervisor.shutdown_error": { id: "text", reason: "object" },
  "supervisor.auto_shutdown": { id: "text" },
  "supervisor.warning": { text: "text" },
  "supervisor.foreign_exit": { actor: "text", reason: "object" },
};

const SHORT = "election.";

/** Fields that events of any kind may have: the peer, its voter id, and the cause. */
const COMMON: Fields = { peer: "peer", voter: "peer", cause: "text" };

/** The fields that events of each kind have; what the run itself notes (`lab.*`) sets nothing off. */
export const EVENT_FIELDS: ReadonlyMap<string, Fields> = new Map<string, Fields>([
  ...Object.entries(ELECTION).map((
    [kind, fields],
  ): [string, Fields] => [SHORT + kind, { ...COMMON, ...fields }]),
  ...Object.entries(OTHERS).map((
    [kind, fields],
  ): [string, Fields] => [kind, { ...COMMON, ...fields }]),
]);

/** The fields of the events that a file calls `word`: those of elections may leave `election.` out. */
export function fieldsOf(word: string): Fields | undefined {
  return EVENT_FIELDS.get(word) ?? EVENT_FIELDS.get(SHORT + word);
}

/** All that a file may call an event. */
export function eventWords(): string[] {
  return [...EVENT_FIELDS.keys()].flatMap((kind) =>
    kind.startsWith(SHORT) ? [kind, kind.slice(SHORT.length)] : [kind]
  );
}
