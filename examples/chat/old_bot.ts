/** Forwards the questions that an earlier version of the chat has stored for its `bot` keys. */
import { actor, type ActorDefinition } from "troupe";
import type { Message, Room } from "./room.ts";

export const oldBot: ActorDefinition<string, Pick<Room, "answer">> = actor((ctx, name) => ({
  answer: (question: Message) => ctx.registry.via<Room>(`room/${name}`).send.answer(question),
}));
