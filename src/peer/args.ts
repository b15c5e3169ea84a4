import type { CommonRoom } from "../sharing/mod.ts";
import type { TransferLimits } from "./limits.ts";

/** How a peer's election is timed and counted; see the election's options. */
export interface ElectionSettings {
  readonly profile: "default" | "fast" | "turbo" | "seed" | "crowd" | "lan" | "wan";
  /** Milliseconds; override the profile's. */
  readonly timers?: {
    readonly heartbeat?: number;
    readonly timeoutMin?: number;
    readonly timeoutMax?: number;
  };
  /** `seed-literal` is unsafe, since votes may be given twice: for experiments. */
  readonly protocol?: "troupe" | "seed-literal";
  readonly quorum?: number;
  readonly unsafe?: boolean;
  /** Whether the end of the tracker's thread, as the runtime reports it, starts an election at once. */
  readonly downDetector?: boolean;
  /** Whether the successor of a tracker that fell silent is backed unasked; default true. */
  readonly successor?: boolean;
}

/** The arguments of a peer. Folders are absolute and exist. */
export interface PeerArgs {
  /** Stable, chosen once: who votes (docs/election.md, R1). */
  readonly id: string;
  /** The peers that may vote at first. This one is a learner if it is not among them. */
  readonly electorate: readonly string[];
  readonly shared: string;
  /** All that it shares by now, absolute; `shared` alone unless told. */
  readonly sharing?: readonly string[];
  /** Patterns of what it leaves out of that, as in `.troupeignore`. */
  readonly ignore?: readonly string[];
  readonly downloads: string;
  /** Where other peers download to the same disk. */
  readonly room?: CommonRoom;
  /** Whether its next start finds the same folder for downloads, and can put back there what a power cut took; default false. */
  readonly sameDownloads?: boolean;
  readonly state: string;
  /** The file that notes what was hashed; one in `state` unless told. */
  readonly manifests?: string;
  readonly election: ElectionSettings;
  readonly limits?: TransferLimits;
  /** Whether every message between peers is told as an event; default false. */
  readonly traceMessages?: boolean;
  /** Whether changes in the shared folder are noticed by themselves, where the disk tells of them. */
  readonly watch?: boolean;
}

/** The address that orders peers in a tie: stable, so that a restart does not change who yields to whom. */
export function uriOf(peer: string): string {
  return `troupe:${peer}`;
}
