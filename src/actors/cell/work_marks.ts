// Marks in a call chain. An actor's ID stays in a chain after the method that made the ask has
// returned, so each actor also adds a mark that identifies that one method call or callback.

import type { ActorId } from "../ids.ts";

/** No ID or name contains a control character. */
const SEPARATOR = "\t";

/** A mark has the type of an ID, so that routers and other machines pass it on unchanged. */
export function createWorkMark(actor: ActorId, workNumber: number): ActorId {
  return `${actor}${SEPARATOR}${workNumber}` as ActorId;
}

export function withoutWorkMarks(chain: readonly ActorId[]): readonly ActorId[] {
  return chain.length === 0 ? chain : chain.filter((link) => !link.includes(SEPARATOR));
}
