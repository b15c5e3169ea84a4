// Describes a row in the words that both the observer page and `troupe tree` use.

import { printable } from "../util/text.ts";
import { formatBytes, formatCount, formatDuration } from "../util/units.ts";
import type { ActorRow, ProgramInfo, ThreadRow } from "./protocol.ts";
import { attempt } from "../util/attempt.ts";

const EXACT = new Intl.NumberFormat("en");
/** The slowest method of an actor is mentioned in its row if a call took at least this long. */
const NOTABLE_CALL_MS = 20;

/** Formats a count with its noun, such as `10,000 actors`. */
export function formatQuantity(count: number, noun: string, plural: string = `${noun}s`): string {
  return `${EXACT.format(count)} ${count === 1 ? noun : plural}`;
}

/** Returns a sentence that names the threads that did not reply, if there are any. */
export function describeStaleThreads(threads: readonly ThreadRow[]): string | undefined {
  const ids = threads.flatMap(({ id, isStale }) => isStale ? id : []);
  if (ids.length === 0) return undefined;
  const subject = ids.length === 1 ? `Thread ${ids[0]} does` : `Threads ${ids.join(", ")} do`;
  return `${subject} not reply, so actors may be missing from this list.`;
}

/** Returns the running method and its duration, or else the state of the actor or group. */
export function describeActivity(row: ActorRow): string {
  const { state, current, kind, pool, group, singleton, replica } = row;
  if (replica !== undefined) {
    return replica.ready ? formatQuantity(replica.members.length, "replica") : "not ready";
  }
  if (row.durable !== undefined) return formatQuantity(row.durable.storage.commits, "commit");
  if (pool !== undefined) return `${pool.running} of ${pool.size} busy`;
  if (group !== undefined) return formatQuantity(group.running, "actor");
  if (singleton !== undefined) {
    return singleton.leader === undefined
      ? "no leader"
      : `${printable(singleton.leader.machine)} leads`;
  }
  if (current !== undefined && kind === "worker") {
    return describeCall(current.method, current.sinceMs);
  }
  return kind === "supervisor" && (state === "idle" || state === "busy") ? "supervising" : state;
}

/** Returns the most important fact that {@linkcode describeActivity} omits, if there is one. */
export function describeNote(row: ActorRow): string | undefined {
  const { state, kind, group, singleton, slowestMs } = row;
  if (state === "unresponsive") return "stale: its thread does not reply";
  if (singleton?.leader !== undefined) return `epoch ${singleton.leader.epoch}`;
  if (row.replica !== undefined) return describeReplica(row.replica);
  if (row.durable !== undefined) return describeStorage(row.durable);
  const hot = row.hotShare && `hot: ${Math.round(100 * row.hotShare)}% of messages`;
  const wait = row.waitingFor && describeWait(row.waitingFor);
  if (hot || wait) return [hot, wait].filter(Boolean).join("; ");
  if (group !== undefined) {
    return `${formatCount(group.running + group.exited)} started, ${
      formatCount(group.exited)
    } exited`;
  }
  return kind === "worker" && slowestMs >= NOTABLE_CALL_MS
    ? `slowest ${describeSlowest(row)}`
    : undefined;
}

function describeStorage({ storage }: NonNullable<ActorRow["durable"]>): string | undefined {
  const { problem, commits, bytes, commitMs } = storage;
  if (problem !== undefined) return printable(problem);
  if (commits === 0) return undefined;
  return `${formatBytes(bytes)}, ${(commitMs / commits).toFixed(1)} ms per commit`;
}

function describeReplica(replica: NonNullable<ActorRow["replica"]>): string {
  const { cause, waiting } = replica;
  return [
    cause && printable(cause),
    waiting > 0 && `${formatQuantity(waiting, "call")} waiting for an owner`,
    listShards(replica).map(([machine, shards]) => `${shards} on ${machine}`).join(", "),
  ].filter(Boolean).join("; ");
}

/** Returns a pair such as `web-1 (here)` and `32 shards` for each replica. */
export function listShards({ members }: NonNullable<ActorRow["replica"]>): string[][] {
  return members.map((
    { machine, isLocal, shards },
  ) => [printable(machine) + (isLocal ? " (here)" : ""), formatQuantity(shards, "shard")]);
}

/** Returns a text such as `waiting for ledger.post()`. */
export function describeWait(
  { target, method, others }: NonNullable<ActorRow["waitingFor"]>,
): string {
  const call = method === undefined ? target : `${target}.${method}()`;
  return `waiting for ${printable(call)}${others > 0 ? ` and ${formatCount(others)} more` : ""}`;
}

/** Returns the method of the longest call and its duration, such as `reprice() 61 ms`. */
export function describeSlowest({ slowestMethod, slowestMs }: ActorRow): string {
  return describeCall(slowestMethod, slowestMs);
}

function describeCall(method: string, ms: number): string {
  return `${printable(method)}() ${formatDuration(ms)}`;
}

/** Returns the lost messages, such as `12 dropped` and `3 timed out`. */
export function listLosses(
  { dropped, rejected, timeouts }: Pick<ActorRow, "dropped" | "rejected" | "timeouts">,
): string[] {
  const losses = [[dropped, "dropped"], [rejected, "rejected"], [timeouts, "timed out"]] as const;
  return losses.flatMap(([count, word]) => count > 0 ? `${formatCount(count)} ${word}` : []);
}

/** Returns what viewers may change in a program. `faults` is the text for fault injection. */
export function describeAccess(info: ProgramInfo, faults: string): string {
  const changes = [info.faults && faults, info.storedKeys === "write" && "key repairs"];
  return changes.filter(Boolean).join(", ") || "read-only";
}

/** Decodes the file URLs in a stack trace, and removes the program's folder from its paths. */
export function shortenPaths(trace: string, folder: string): string {
  const stack = trace.replace(/file:\/\/\S+/g, (url) => {
    // An error's message can contain any text.
    return attempt(() => decodeURIComponent(url)) ?? url;
  });
  const path = folder.replaceAll("\\", "/").replace(/^\/|\/$/g, "");
  return path === "" ? stack : stack.replaceAll(`file:///${path}/`, "").replaceAll(`/${path}/`, "");
}
