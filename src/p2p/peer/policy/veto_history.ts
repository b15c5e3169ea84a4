// Remembers vetoed candidates, to report each veto once and to explain why there is no tracker.

import type { SystemEvent } from "../../../actors/mod.ts";
import { compareNatural } from "../../../actors/util/text.ts";

const MAX_NAMED_CANDIDATES = 5;

export class VetoHistory {
  /** For each candidate, the highest epoch for which it was vetoed. */
  readonly #epochs = new Map<string, number>();
  #trackerEpoch = 0;
  /** The error of a hook since the last successful election. A failed `supports` acts as a veto. */
  #failure: string | undefined;

  /** Returns whether the veto is new. A vetoed candidate keeps asking for the same epoch. */
  add(candidate: string, epoch: number): boolean {
    if (epoch <= (this.#epochs.get(candidate) ?? 0)) return false;
    this.#epochs.set(candidate, epoch);
    return true;
  }

  /** Records that `epoch` has a tracker, despite any vetoes. */
  noteTracker(epoch: number): void {
    this.#trackerEpoch = Math.max(this.#trackerEpoch, epoch);
  }

  /** Follows the vetoes of a whole cluster's policy through the cluster's events. */
  observe({ kind, data }: Pick<SystemEvent, "kind" | "data">): void {
    if (kind === "peer.veto" && data["why"] === "policy") {
      this.add(data["candidate"] as string, data["epoch"] as number);
    } else if (kind === "peer.role" && data["role"] === "tracker") {
      this.noteTracker(data["epoch"] as number);
      this.#failure = undefined;
    } else if (kind === "policy.failed") {
      this.#failure = data["why"] as string;
    }
  }

  /** Returns whether `candidate` was vetoed in the last successful election, or since then. */
  wasVetoedLately(candidate: string): boolean {
    return (this.#epochs.get(candidate) ?? -1) >= this.#trackerEpoch;
  }

  /** Names a failed hook or the candidates that were vetoed since the last successful election, if any. */
  describe(): string | undefined {
    if (this.#failure !== undefined) return this.#failure;
    const vetoed = [...this.#epochs].filter(([, epoch]) => epoch > this.#trackerEpoch)
      .map(([candidate]) => candidate).sort(compareNatural);
    if (vetoed.length === 0) return undefined;
    const names = vetoed.length > MAX_NAMED_CANDIDATES
      ? `${vetoed.length} candidates`
      : vetoed.join(", ");
    return `the policy's supports() has vetoed ${names} in the current election`;
  }
}
