// The features that a node uses only through its own interfaces.

import type { ActorCell } from "../cell/actor_cell.ts";
import type { CellHost } from "../cell/cell_host.ts";
import type { Durability } from "../cell/durability.ts";
import type { LoadShedding } from "../cell/load_shedding.ts";
import type { StateHome } from "../key_protocol/storage.ts";
import type { NodeBase } from "./node_base.ts";

export interface NodeFeatures {
  createShedder(base: NodeBase): LoadShedding;
  createDurability(node: CellHost, cell: ActorCell, home: StateHome): Durability;
}
