// Collects the types of the events that a cluster emits.

import type { StrictEventOf } from "../../../actors/mod.ts";
import type { SystemEventMap } from "../../../actors/runtime/core/events/event_map.ts";
import type { ElectionSteps, PeerId } from "../../../distributed/election/mod.ts";
import type { VoterEvents } from "../../../distributed/voter/events.ts";
import type { MessageEvents, PeerEvents } from "../../peer/events.ts";
import type { ClusterFaultEvents } from "./fault_events.ts";

type PeerFields = {
  /** The ID of the peer that the event is about. */
  readonly peer: PeerId;
  /** The peer's voter ID, in election events of a peer whose voter ID differs from `peer`. */
  readonly voter?: PeerId;
  /** The peer's machine, if it is not this machine. */
  readonly machine?: string;
  /** In a network, the generation of elections that an election event belongs to. */
  readonly generation?: string;
  /** While messages are traced, the `mid` of the message that triggered the event, or `timer`. */
  readonly cause?: string;
};

type FromPeer<M> = { [K in keyof M]: M[K] & PeerFields };

/** The events that are about one peer. */
export interface EventsOfPeers
  extends FromPeer<PeerEvents & ElectionSteps & VoterEvents & MessageEvents> {}

/** The `data` of each event kind of a cluster, including those of its actor system. */
export interface ClusterEventMap extends SystemEventMap, EventsOfPeers, ClusterFaultEvents {}

/** A live event of a cluster, as troupe's own readers see it. */
export type ClusterEvent<K extends keyof ClusterEventMap = keyof ClusterEventMap> = StrictEventOf<
  ClusterEventMap,
  K
>;
