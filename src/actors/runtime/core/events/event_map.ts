// Collects the types of the events that an actor system emits.

import type { CustomEventMap } from "../../../event_types.ts";
import type { RuntimeEvents } from "../../../runtime_events.ts";
import type { SystemFaultEvents } from "./fault_events.ts";
import type { MachineEvents } from "./machine_events.ts";

/** The `data` of each event kind of an actor system, including your own declared kinds. */
export interface SystemEventMap
  extends RuntimeEvents, MachineEvents, SystemFaultEvents, CustomEventMap {}
