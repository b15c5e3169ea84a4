/** One chat room. It numbers and stores its messages, and passes questions to the bot. */
import { actor, type ActorDefinition } from "troupe";
import type { Bot } from "./bot.ts";

export const PAGE_SIZE = 50;

export type Message = { id: number; author: string; text: string; replyTo: number | null };
/** A piece of an unfinished reply. The index starts at 0 again if the bot has to start over. */
export type Token = { replyTo: number; index: number; token: string };

export interface Room {
  post(author: string, text: string, replyTo?: number | null): void;
  showToken(token: Token): void;
  /** Returns a page of messages, newest first. */
  history(before?: number): Promise<Message[]>;
  /** Streams everything after a message. A reader that is far behind gets a page, and asks again. */
  watch(after: number): Promise<AsyncIterable<Message | Token> | Message[]>;
}

export const room: ActorDefinition<string, Room> = actor(async (ctx, name) => {
  const count = await ctx.state(0);
  const messages = ctx.entries<Message, number>("messages");
  const updates = ctx.channel<Message | Token>();
  const bot = ctx.registry.via<Bot>(`bot/${name}`);
  return {
    post(author, text, replyTo = null) {
      const message = { id: ++count.value, author, text, replyTo };
      messages.set(message.id, message);
      updates.publish(message);
      if (replyTo === null && text.startsWith("@bot")) bot.send.answer(message);
    },
    showToken: (token) => updates.publish(token),
    async history(before) {
      const page = await messages.list({ before, reverse: true, limit: PAGE_SIZE });
      return page.map(([, message]) => message);
    },
    async watch(after) {
      const page = await messages.list({ after, limit: PAGE_SIZE });
      const missed = page.map(([, message]) => message);
      return missed.length < PAGE_SIZE ? updates.subscribe(missed) : missed;
    },
  };
});
