// What a node needs in order to run the actors of keys. The actor runtime does not import keys, so
// `keys/setup/install.ts` installs these features.

import type { ActorCell } from "../cell/actor_cell.ts";
import type { CellNode } from "../cell/cell_node.ts";
import type { Durability } from "../cell/durability.ts";
import type { LoadShedding } from "../cell/load_shedding.ts";
import type { StateHome } from "../key_protocol/storage.ts";
import type { NodeBase } from "./node_base.ts";

export interface KeyFeatures {
  createShedder(base: NodeBase): LoadShedding;
  createDurability(node: CellNode, cell: ActorCell, home: StateHome): Durability;
}

let installed: KeyFeatures | undefined;
let loader: (() => Promise<unknown>) | undefined;

/** @param load imports the module that calls {@linkcode installKeyFeatures} */
export function setKeyFeaturesLoader(load: () => Promise<unknown>): void {
  loader = load;
}

/** Call this before a system starts. It loads nothing if the program has no access to keys. */
export async function loadKeyFeatures(): Promise<void> {
  if (installed === undefined) await loader?.();
}

/** Lets all nodes of this thread run keys. */
export function installKeyFeatures(features: KeyFeatures): void {
  installed = features;
}

export function findKeyFeatures(): KeyFeatures | undefined {
  return installed;
}

/** @throws Error on a thread whose entry module runs only built-in actors */
export function getKeyFeatures(): KeyFeatures {
  if (installed !== undefined) return installed;
  throw new Error("Keys cannot run on this thread. Choose another placement.");
}
