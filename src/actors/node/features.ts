// Holds the code of keys, which `keys/setup/install.ts` installs. The actor runtime does not import
// keys, and a program without keys does not load them.

import type { ActorCell } from "../cell/actor_cell.ts";
import type { CellNode } from "../cell/cell_node.ts";
import type { Durability } from "../cell/durability.ts";
import type { LoadShedding } from "../cell/cell_node.ts";
import type { StateHome } from "../key_protocol/storage.ts";
import type { NodeBase } from "./node_base.ts";

/** What a node needs in order to run the actors of keys. Higher layers declare further parts. */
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

/** Call this before a key starts, or before a simulation, which cannot wait for an import. */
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
export function getKeyFeatures<Part = KeyFeatures>(): Part {
  if (installed !== undefined) return installed as Part;
  throw new Error("Keys cannot run on this thread. Choose another placement.");
}
