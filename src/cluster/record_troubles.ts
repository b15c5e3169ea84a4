// What can be wrong with the record of a peer's votes, a row each: status, logs and errors tell it in these words.
import type { SystemEvent } from "../actor/mod.ts";
import type { VoteDisk } from "../peer/reports.ts";

/** A peer whose record is `lost`, stays `unwritten`, or is `slow` to write. */
export interface RecordTrouble {
  readonly peer: string;
  readonly why: "lost" | "unwritten" | "slow";
  /** The error of the disk; milliseconds of a slow one. */
  readonly detail?: string | number;
}

type Words = (trouble: RecordTrouble) => string;

const TROUBLES: Readonly<Record<RecordTrouble["why"], { reason: Words; remedy: Words }>> = {
  lost: {
    reason: () => "lost its votes",
    remedy: ({ peer }) => `troupe voters add ${peer} lets it vote again`,
  },
  unwritten: {
    reason: ({ detail }) => `cannot write its votes${detail === undefined ? "" : ` (${detail})`}`,
    remedy: () => "make room on its disk, or mend it; it tries again by itself",
  },
  slow: {
    reason: ({ detail }) => `needs ${Math.round(Number(detail))} ms or more to write a vote`,
    remedy: () => "elections wait for that; a quicker disk for .troupe shortens them",
  },
};

/** Why a learner is one, where its record is the reason. */
const LOST: readonly unknown[] = ["missing", "torn", "foreign", "newer"];

/** `cannot write its votes (EIO)` */
export function reasonOf(trouble: RecordTrouble): string {
  return TROUBLES[trouble.why].reason(trouble);
}

/** What helps. */
export function remedyOf(trouble: RecordTrouble): string {
  return TROUBLES[trouble.why].remedy(trouble);
}

/** One sentence with the peer, the reason and the remedy. */
export function troubleText(trouble: RecordTrouble): string {
  return `${trouble.peer} ${reasonOf(trouble)}: ${remedyOf(trouble)}`;
}

/** What a peer says of its disk, as a trouble. */
export function diskTrouble(peer: string, disk: VoteDisk = {}): RecordTrouble | undefined {
  if (disk.error !== undefined) return { peer, why: "unwritten", detail: disk.error };
  return disk.ms === undefined ? undefined : { peer, why: "slow", detail: disk.ms };
}

/** The trouble that an event tells of, if any. */
export function troubleIn(
  { kind, data }: Pick<SystemEvent, "kind" | "data">,
): RecordTrouble | undefined {
  if (kind === "election.disk") return diskTrouble(String(data["peer"]), data);
  const isLost = kind === "election.learner" && LOST.includes(data["why"]);
  return isLost ? { peer: String(data["peer"]), why: "lost" } : undefined;
}

/** After these a peer has the trouble that they tell of, or none. */
const DECIDING: readonly string[] = ["election.disk", "election.voter", "peer.down"];

/** Keeps `troubles`, by peer, as an event leaves them. */
export function noteTrouble(troubles: Map<string, RecordTrouble>, event: SystemEvent): void {
  const trouble = troubleIn(event);
  if (trouble !== undefined) troubles.set(trouble.peer, trouble);
  else if (DECIDING.includes(event.kind)) troubles.delete(String(event.data["peer"]));
}
