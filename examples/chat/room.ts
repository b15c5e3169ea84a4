/** One chat room. It numbers and stores its messages, and runs a job for each reply of the bot. */
import { actor, type ActorContext, type ActorDefinition, type JobQueue } from "troupe";
import { generate } from "./model.ts";

export const PAGE_SIZE = 50;

export type Message = { id: number; author: string; text: string; replyTo: number | null };
/** A piece of an unfinished reply. The index starts at 0 again if the bot has to start over. */
export type Token = { replyTo: number; index: number; token: string };

export interface Room {
  post(author: string, text: string, replyTo?: number | null): void;
  /** Ends the reply to a question, unless that reply is complete. */
  stop(replyTo: number): Promise<void>;
  /** Returns a page of messages, newest first. */
  history(before?: number): Promise<Message[]>;
  /** Streams everything after a message. A reader that is far behind gets a page, and asks again. */
  watch(after: number): Promise<AsyncIterable<Message | Token> | Message[]>;
}

/** @param model the queue that limits the replies of all rooms */
export function createRoom(model: JobQueue): ActorDefinition<string, Room> {
  return actor((ctx, _name: string) => startRoom(ctx, model));
}

async function startRoom(ctx: ActorContext, model: JobQueue): Promise<Room> {
  const count = await ctx.state(0);
  const messages = ctx.entries<Message, number>("messages");
  const updates = ctx.channel<Message | Token>();
  /** The text of the latest attempt. It is not stored, because a retry starts over. */
  let draft = { replyTo: 0, text: "" };

  const reply = ctx.job("reply", {
    queue: model,
    concurrency: 1, // a room answers its questions in order
    async run({ id, text }: Message, { signal }) {
      const own = { replyTo: id, text: "" };
      draft = own;
      let index = 0;
      for await (const token of generate(text, signal)) {
        own.text += token;
        updates.publish({ replyTo: id, index: index++, token });
      }
      return own.text;
    },
    done: (text, { id }) => post("bot", text, id),
    failed: (_error, { id }) => post("bot", "Sorry, I cannot answer right now.", id),
    maxAttempts: 3,
  });

  function post(author: string, text: string, replyTo: number | null = null): void {
    const message = { id: ++count.value, author, text, replyTo };
    messages.set(message.id, message);
    updates.publish(message);
    if (replyTo === null && text.startsWith("@bot")) reply.start(message, { id: message.id });
  }

  return {
    post,
    async stop(replyTo) {
      if (!await reply.cancel(replyTo, { abort: true })) return;
      post("bot", draft.replyTo === replyTo ? `${draft.text} (stopped)` : "(stopped)", replyTo);
    },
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
}
