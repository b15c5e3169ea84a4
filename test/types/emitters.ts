// Makes `npm run check` compare the calls of `ctx.emit()` in troupe's own actors with the types of
// the events. Programs are not checked in this way, because their own kinds may have the same names.

import type { MachineEvents } from "../../src/actors/runtime/core/events/machine_events.ts";
import type { RuntimeEvents } from "../../src/actors/runtime_events.ts";
import type { EventsOfPeers } from "../../src/p2p/cluster/events/event_map.ts";

declare module "../../src/actors/event_types.ts" {
  interface CustomEventMap extends RuntimeEvents, MachineEvents, EventsOfPeers {}
}
