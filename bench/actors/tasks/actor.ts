import type { ActorDefinition } from "../../../src/actor.ts";
import { actor, transfer } from "../../../src/actor.ts";
import type { Item } from "./work.ts";
import { large, objects, small } from "./work.ts";

export type Work = {
  small(n: number): number;
  objects(count: number): Item[];
  large(bytes: ArrayBuffer): { bytes: ArrayBuffer };
};

const work: ActorDefinition<void, Work> = actor((): Work => ({
  small,
  objects,
  large: (bytes) => transfer({ bytes: large(bytes) }, [bytes]),
}));

export default work;
