/** A key that streams a model's reply, and stores the complete text once. */
import { actor, type ActorDefinition } from "../../src/mod.ts";

export type Generate = (prompt: string, signal: AbortSignal) => AsyncIterable<string>;

export type Update = { draft: string } | { reply: string };

export interface Assistant {
  chat(id: string, prompt: string): void;
  stop(id: string): Promise<boolean>;
  /** Yields the stored replies, and then each draft and each new reply. */
  watch(): AsyncIterable<Update>;
}

export const createAssistant = (generate: Generate): ActorDefinition<string, Assistant> =>
  actor(async (ctx) => {
    const replies = await ctx.state<string[]>([]);
    const updates = ctx.channel<Update>();
    const answer = ctx.job("answer", {
      async run(prompt: string, { signal }) {
        let draft = "";
        for await (const token of generate(prompt, signal)) {
          updates.publish({ draft: draft += token });
        }
        return draft;
      },
      done(reply) {
        replies.value = [...replies.value, reply];
        updates.publish({ reply });
      },
    });
    return {
      chat: (id: string, prompt: string) => answer.start(prompt, { id }),
      stop: (id: string) => answer.cancel(id, { abort: true }),
      watch: () => updates.subscribe(replies.value.map((reply) => ({ reply }))),
    };
  });
