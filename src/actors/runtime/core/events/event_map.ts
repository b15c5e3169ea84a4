// Collects the types of the events that an actor system emits.

import type { CustomEventMap, StrictEventOf } from "../../../event_types.ts";
import type { RuntimeEvents } from "../../../runtime_events.ts";
import type { SystemFaultEvents } from "./fault_events.ts";
import type { MachineEvents } from "./machine_events.ts";

/** The `data` of each event kind of an actor system, including your own declared kinds. */
export interface SystemEventMap
  extends RuntimeEvents, MachineEvents, SystemFaultEvents, CustomEventMap {}

/**
 * A live event, as troupe's own readers see it. Actors also emit kinds that the union lacks, so a
 * reader must ignore the kinds that it does not test for.
 */
export type LiveEvent<K extends keyof SystemEventMap = keyof SystemEventMap> = StrictEventOf<
  SystemEventMap,
  K
>;
