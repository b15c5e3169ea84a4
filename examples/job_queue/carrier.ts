/**
 * Delivers letters. Some deliveries succeed on the second attempt, and one always crashes the
 * thread.
 */
import type { ActorDefinition } from "../../src/mod.ts";
import { actor, refuse } from "../../src/mod.ts";

export type Carrier = { carry(letter: string, attempt: number): string };

const carrier: ActorDefinition<void, Carrier> = actor((): Carrier => ({
  carry(letter, attempt) {
    if (letter === "a bomb") process.exit(1);
    if (letter.length > 7 && attempt < 2) refuse("The recipient is not at home");
    return `${letter} arrived on attempt ${attempt}`;
  },
}));

export default carrier;
