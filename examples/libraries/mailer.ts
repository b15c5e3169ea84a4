// An actor that knows nothing of simulations: it uses its libraries, `Date` and `Math.random` as they come.
import { setTimeout as sleep } from "node:timers/promises";
import { LRUCache } from "lru-cache";
import PQueue from "p-queue";
import pRetry from "p-retry";
import { v7 as uuid } from "uuid";
import type { ActorDefinition } from "../../src/actor.ts";
import { actor } from "../../src/actor.ts";

interface Mailer {
  send(to: string): Promise<void>;
  sent(): string[];
}

/** Stands for a client of a mail service, which takes its time and fails now and then. */
async function post(): Promise<void> {
  await sleep(20 + Math.random() * 200);
  if (Math.random() < 0.3) throw new Error("503");
}

/** Sends one mail a minute to each address at most. Broken on purpose unless it is `careful`: it notes a mail only when that has gone. */
export const mailer: ActorDefinition<boolean, Mailer> = actor((_ctx, careful: boolean) => {
  const lately = new LRUCache<string, true>({ max: 1_000, ttl: 60_000 });
  const queue = new PQueue({ concurrency: 2, interval: 100, intervalCap: 1 });
  const sent: string[] = [];
  return {
    send: (to: string) =>
      queue.add(async () => {
        if (lately.has(to)) return;
        if (careful) lately.set(to, true);
        await pRetry(post, { minTimeout: 50, maxTimeout: 200, randomize: true });
        lately.set(to, true);
        sent.push(`${uuid()} to ${to} at ${new Date().toISOString()}`);
      }),
    sent: () => sent,
  };
}, { interleaving: ["send"] });
