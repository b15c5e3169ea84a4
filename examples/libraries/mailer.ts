/** An actor that is unaware of the simulation. It uses npm libraries, `Date` and `Math.random`. */
import { setTimeout as sleep } from "node:timers/promises";
import { LRUCache } from "lru-cache";
import PQueue from "p-queue";
import pRetry from "p-retry";
import { v7 as uuid } from "uuid";
import type { ActorDefinition } from "../../src/mod.ts";
import { actor } from "../../src/mod.ts";

interface Mailer {
  send(to: string): Promise<void>;
  sent(): string[];
}

/** A fake email client that is slow and sometimes fails. */
async function post(): Promise<void> {
  await sleep(20 + Math.random() * 200);
  if (Math.random() < 0.3) throw new Error("503");
}

/**
 * Sends at most one email per minute to each address. Deliberately broken unless `careful` is set:
 * it records an email only after sending it.
 */
export const mailer: ActorDefinition<boolean, Mailer> = actor((_ctx, careful: boolean) => {
  const recent = new LRUCache<string, true>({ max: 1_000, ttl: 60_000 });
  const queue = new PQueue({ concurrency: 2, interval: 100, intervalCap: 1 });
  const sent: string[] = [];
  return {
    send: (to: string) =>
      queue.add(async () => {
        if (recent.has(to)) return;
        if (careful) recent.set(to, true);
        await pRetry(post, { minTimeout: 50, maxTimeout: 200, randomize: true });
        recent.set(to, true);
        sent.push(`${uuid()} to ${to} at ${new Date().toISOString()}`);
      }),
    sent: () => sent,
  };
}, { interleaving: ["send"] });
