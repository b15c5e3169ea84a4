// Tracks the requests to add or remove a voter that the tracker (leader) has not completed yet.

import type { ChangeRefusal, Config, TraceEvent, VoterSetChange } from "../election/mod.ts";
import { ElectorateError } from "./errors.ts";

const REFUSAL_MESSAGES: Readonly<Record<ChangeRefusal, string>> = {
  not_tracker: "it is not the tracker",
  busy: "another change is in progress",
  resign_first: "a tracker cannot remove itself; make it resign first",
  no_quorum: "too few of the resulting voters respond to form a quorum",
};

type Refused = Extract<TraceEvent, { kind: "config_refused" }>;

interface PendingVoterChange {
  readonly change: VoterSetChange;
  resolve(config: Config): void;
  reject(error: Error): void;
}

/**
 * The pending `reconfigure()` calls on a tracker, which settle when the election reports the
 * result.
 */
export class PendingVoterChanges {
  #waiting: readonly PendingVoterChange[] = [];

  /**
   * Resolves with the voter set when a quorum has stored `change`. Rejects if the change is
   * rejected or the tracker steps down first.
   */
  wait(change: VoterSetChange): Promise<Config> {
    return new Promise((resolve, reject) => {
      this.#waiting = [...this.#waiting, { change, resolve, reject }];
    });
  }

  /** Call this method when a quorum has stored `config`. Resolves the changes that it reflects. */
  agreed(config: Config): void {
    this.#settle(
      ({ change }) => "add" in change === config.voters.includes(changedVoter(change)),
      (waiting) => waiting.resolve(config),
    );
  }

  refused(peer: string, { change, why, missing = [] }: Refused): void {
    const error = new ElectorateError(peer, change, REFUSAL_MESSAGES[why], {
      refusal: why,
      missing,
    });
    this.#settle((waiting) => waiting.change === change, ({ reject }) => reject(error));
  }

  /** The tracker has stepped down. Its successor may still complete a change that has started. */
  rejectAll(peer: string): void {
    this.#settle(
      () => true,
      ({ change, reject }) =>
        reject(new ElectorateError(peer, change, "it is no longer the tracker")),
    );
  }

  #settle(
    matches: (waiting: PendingVoterChange) => boolean,
    settle: (waiting: PendingVoterChange) => void,
  ): void {
    const before = this.#waiting;
    this.#waiting = before.filter((waiting) => !matches(waiting));
    before.filter(matches).forEach(settle);
  }
}

function changedVoter(change: VoterSetChange): string {
  return "add" in change ? change.add : change.remove;
}
