/** A room's bot. It has its own key, so its slow replies do not hold up the room. */
import { actor, type ActorDefinition } from "troupe";
import { generate } from "./model.ts";
import type { Message, Room } from "./room.ts";

export type Bot = { answer(question: Message): Promise<void> };

export const bot: ActorDefinition<string, Bot> = actor((ctx, name) => ({
  async answer({ id, text }) {
    const room = ctx.registry.via<Room>(`room/${name}`);
    const tokens: string[] = [];
    for await (const token of generate(text, ctx.request!.signal)) {
      room.tell.showToken({ replyTo: id, index: tokens.length, token }); // immediate, not stored
      tokens.push(token);
    }
    room.send.post("bot", tokens.join(""), id); // stored once, even if this method runs again
  },
}));
