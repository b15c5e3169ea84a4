// Connects the actor core to load shedding and durable keys, which the core does not import.

import { DurableKey } from "../../durable/durable_key.ts";
import type { NodeFeatures } from "../../node/features.ts";
import { Shedder } from "../../overload/shedder.ts";

export const NODE_FEATURES: NodeFeatures = {
  createShedder: (base) => new Shedder(base),
  createDurability: (node, cell, home) => new DurableKey(node, cell, home),
};
