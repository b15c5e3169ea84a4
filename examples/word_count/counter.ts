/** Counts the words in a text. This actor runs in a worker thread. */
import type { ActorDefinition } from "../../src/mod.ts";
import { actor } from "../../src/mod.ts";

export type CounterProtocol = {
  count(text: string): Record<string, number>;
};

const counter: ActorDefinition<void, CounterProtocol> = actor((): CounterProtocol => ({
  count(text) {
    const words = text.toLowerCase().match(/\p{L}+/gu);
    // A deliberate bug that makes the supervisor restart this actor.
    if (words === null) throw new TypeError("the text has no words");
    const counts: Record<string, number> = {};
    for (const word of words) counts[word] = (counts[word] ?? 0) + 1;
    return counts;
  },
}));

export default counter;
