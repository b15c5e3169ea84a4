// Withholds a peer's support from candidates, for a policy or for a chosen tracker. A veto only
// drops messages. The election tolerates any message loss, so no veto can break its safety.

import type { ActorContext } from "../../../actors/mod.ts";
import type { Message } from "../../../distributed/election/mod.ts";
import { peerOf } from "../args.ts";
import type { PeerEvents } from "../events.ts";
import type { HookRunner } from "./hook_runner.ts";
import { VetoHistory } from "./veto_history.ts";

/** The method of a peer with which its own cluster chooses the tracker. */
export type VetoProtocol = {
  /** Vetoes all other candidates for `ms` milliseconds. `undefined` lifts that veto. */
  favor(candidate: string | undefined, ms: number): void;
};

type Veto = PeerEvents["peer.veto"];

export class Vetoes {
  readonly #ctx: ActorContext;
  readonly #self: string;
  /** Undefined unless the policy has the hook `supports`. */
  readonly #policy: HookRunner | undefined;
  readonly #listRunningVoters: () => string[];
  readonly #history = { policy: new VetoHistory(), choice: new VetoHistory() };
  #favorite: { readonly candidate: string; readonly until: number } | undefined;
  #heartbeatAt: number;

  constructor(
    ctx: ActorContext,
    self: string,
    policy: HookRunner | undefined,
    listRunningVoters: () => string[],
  ) {
    this.#ctx = ctx;
    this.#self = self;
    this.#policy = policy?.has("supports") ? policy : undefined;
    this.#listRunningVoters = listRunningVoters;
    this.#heartbeatAt = ctx.clock.now();
  }

  favor(candidate: string | undefined, ms: number): void {
    const until = this.#ctx.clock.now() + ms;
    this.#favorite = candidate === undefined ? undefined : { candidate, until };
  }

  /** Returns whether to drop an election message that this peer sends or receives. */
  drops(from: string, to: string, message: Message): boolean {
    if (this.#policy === undefined && this.#favorite === undefined) return false;
    const { kind, epoch } = message;
    if (kind === "HB") {
      this.#heartbeatAt = this.#ctx.clock.now();
      this.#history.policy.noteTracker(epoch);
    }
    const candidate = findBeneficiary(from, to, message);
    if (candidate === undefined) return false;
    const why = this.#findObjection(candidate);
    if (why === undefined) return false;
    if (this.#history[why].add(candidate, epoch)) {
      this.#ctx.emit<string>("peer.veto", { peer: this.#self, candidate, epoch, why });
    }
    return true;
  }

  /** Names the candidates that the policy has vetoed since the last election, if any. */
  describe(): string | undefined {
    return this.#history.policy.describe();
  }

  #findObjection(candidate: string): Veto["why"] | undefined {
    const now = this.#ctx.clock.now();
    if (this.#favorite !== undefined && now >= this.#favorite.until) this.#favorite = undefined;
    if (this.#favorite !== undefined && this.#favorite.candidate !== candidate) return "choice";
    if (this.#policy === undefined) return undefined;
    const choice = {
      candidate,
      running: this.#listRunningVoters(),
      silentMs: now - this.#heartbeatAt,
    };
    return this.#policy.call("supports", choice, [false, true]) ? undefined : "policy";
  }
}

/** Returns the peer for which `message` requests or offers support, if any. */
function findBeneficiary(from: string, to: string, message: Message): string | undefined {
  if (message.kind === "PREVOTE" || message.kind === "VOTE") return peerOf(from);
  // The designated successor receives pre-votes without a request.
  return message.kind === "PREVOTE_R" && message.granted ? peerOf(to) : undefined;
}
