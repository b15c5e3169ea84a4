// A peer actor whose election has a deliberate bug.

import type { ActorDefinition } from "../../../actors/mod.ts";
import type { Protocol } from "../../../distributed/election/mod.ts";
import { type PeerArgs, type PeerProtocol, peerWith } from "../../../p2p/peer/mod.ts";
import { stepWith } from "./mutants.ts";

/**
 * Returns a peer definition with the bug `mutant`, for `createCluster({ runtime: "simulation", peer
 * })`.
 *
 * @throws InvalidOptionError if the mutant is unknown. The message lists the valid names.
 */
export function mutantPeer(
  mutant: string,
  protocol?: Protocol,
): ActorDefinition<PeerArgs, PeerProtocol> {
  return peerWith(stepWith(mutant, protocol));
}
