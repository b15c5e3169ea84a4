// Handles voter sets that were replaced by force. Each forced replacement starts a new generation
// of voter sets (see rule R11 in docs/internals/election.md).
//
// A forced voter set need not share a voter with the old set, so both sets may elect a tracker. A
// generation starts with one voter set on one machine, and no vote counts in another generation.
// Within each generation, an epoch therefore still has at most one tracker. A peer only moves to
// newer generations, so it never needs the votes that it cast in an older one.

import { compareGenerations, type Config, type PeerId } from "../config.ts";
import { broadcastToAll, type Draft, emit, send } from "../draft.ts";
import { adoptConfig } from "./membership.ts";
import { configMessage } from "../messages.ts";
import { adoptEpoch } from "./roles.ts";
import type { Message } from "../wire.ts";

type GenerationConfig = Config & { readonly generation: string };

/**
 * Installs and announces a voter set that the operator has forced. The set starts a new generation,
 * so votes from earlier voter sets no longer count. Does nothing unless both its generation and its
 * epoch are newer than the peer's.
 */
export function startGeneration(draft: Draft, config: GenerationConfig): void {
  const { s } = draft;
  if (compareGenerations(config.generation, s.config.generation) <= 0) return;
  if (config.epoch <= s.epoch) return;
  emit(draft, { kind: "config_forced", ...config, before: s.config.voters });
  enterGeneration(draft, config);
  broadcastToAll(draft, configMessage(s));
}

/**
 * Handles a message from a peer whose voter set has a different generation ID. This means that the
 * voter set was replaced by force, and one of the two peers has missed the replacement. If the
 * message carries the newer voter set, this peer adopts it. Otherwise, this peer replies with its
 * own voter set.
 */
export function onOtherGeneration(draft: Draft, from: PeerId, message: Message): void {
  const { s } = draft;
  const { generation, configEpoch: epoch, configVersion: version } = message;
  const isNewer = generation !== undefined &&
    compareGenerations(generation, s.config.generation) > 0;
  if (isNewer && message.kind === "CONFIG") {
    enterGeneration(draft, { epoch, version, voters: message.voters, generation });
  } else send(draft, from, configMessage(s));
}

/**
 * Switches the peer to the voter set `config`, whose generation is newer than the peer's. A new
 * generation begins whenever the voters are replaced by force. The peer also raises its epoch, so
 * that it never reuses an epoch number from the old generation.
 */
function enterGeneration(draft: Draft, config: GenerationConfig): void {
  const epoch = Math.max(draft.s.epoch + 1, config.epoch);
  emit(draft, { kind: "generation", generation: config.generation, epoch });
  adoptEpoch(draft, epoch, "config");
  adoptConfig(draft, config);
}
