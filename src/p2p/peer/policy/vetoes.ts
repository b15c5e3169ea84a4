// Applies a policy's `supports` hook to the election messages of one peer.

import type { Clock } from "../../../actors/mod.ts";
import type { Message } from "../../../distributed/election/mod.ts";
import { peerOf } from "../args.ts";
import type { PeerPolicy } from "./peer_policy.ts";

/** A veto is only message loss, which the election tolerates, so no policy can break its safety. */
export class Vetoes {
  readonly #clock: Clock;
  readonly #policy: PeerPolicy | undefined;
  readonly #listRunningVoters: () => string[];
  #heartbeatAt: number;

  constructor(clock: Clock, policy: PeerPolicy | undefined, listRunningVoters: () => string[]) {
    this.#clock = clock;
    this.#policy = policy;
    this.#listRunningVoters = listRunningVoters;
    this.#heartbeatAt = clock.now();
  }

  /** Returns whether this peer must drop an election message that it sends or receives. */
  drops(from: string, to: string, message: Message): boolean {
    if (!this.#policy?.has("supports")) return false;
    const now = this.#clock.now();
    if (message.kind === "HB") this.#heartbeatAt = now;
    const isRequest = message.kind === "PREVOTE" || message.kind === "VOTE";
    // A designated successor receives pre-votes without a request.
    const isGrant = message.kind === "PREVOTE_R" && message.granted;
    if (!isRequest && !isGrant) return false;
    const choice = {
      candidate: peerOf(isRequest ? from : to),
      running: this.#listRunningVoters(),
      silentMs: now - this.#heartbeatAt,
    };
    return !this.#policy.call("supports", choice, [false, true]);
  }
}
