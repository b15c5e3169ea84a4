// An actor that keeps its data in a module variable, and defines an error class.
import type { ActorDefinition, ActorRef } from "../../../../src/actor.ts";
import { actor, Refusal, reviveError } from "../../../../src/actor.ts";

class SoldOut extends Refusal {
  readonly code = "sold_out";
}
reviveError(SoldOut);

export interface Stateful {
  add(): number;
  buy(): never;
  recognizesErrorOf(other: ActorRef<Stateful>): Promise<boolean>;
}

let count = 0;

const stateful: ActorDefinition<void, Stateful> = actor(() => ({
  add: () => ++count,
  buy(): never {
    throw new SoldOut("sold out");
  },
  recognizesErrorOf: (other: ActorRef<Stateful>) =>
    other.ask.buy().catch((error) => error instanceof SoldOut),
}));
export default stateful;
