// Answers the calls about jobs that a key no longer has, without starting the key.
//
// Queues and the keeper still remember the jobs of a deleted key. A start would run `init`, which
// can store the key again.

import {
  CLAIMS_METHOD,
  type Offer,
  OFFER_METHOD,
  type Release,
} from "../../actors/key_protocol/queues.ts";
import { isJobMethod } from "../../actors/key_protocol/storage.ts";
import { toError } from "../../actors/mod.ts";
import type { KeyQueue, Message } from "./key_queue.ts";

/** Returns whether messages wait, and all of them are the runtime's calls about jobs. */
export function hasOnlyJobCalls(messages: KeyQueue): boolean {
  for (const { item: { request: { method } } } of messages) {
    if (method !== OFFER_METHOD && method !== CLAIMS_METHOD && !isJobMethod(method)) return false;
  }
  return messages.size > 0;
}

/**
 * Settles the calls that wait now, unless the key has jobs, and returns whether it did. The key must
 * have neither an actor nor a running repair during the call. Never rejects.
 */
export async function settleObsoleteCalls(
  messages: KeyQueue,
  hasJobs: Promise<boolean>,
): Promise<boolean> {
  const calls = new Set(messages);
  let error: Error | undefined;
  try {
    if (await hasJobs) return false;
  } catch (thrown) {
    error = toError(thrown);
  }
  for (const entry of [...messages]) {
    if (calls.has(entry)) messages.settle(entry, replyWithoutJobs(entry.item), error);
  }
  return true;
}

function replyWithoutJobs({ request, args }: Message): Release[] | null {
  if (isJobMethod(request.method)) return null;
  if (request.method === CLAIMS_METHOD) return [];
  // Offers are plain data, which encoding does not change.
  const [, offers] = args as [string, Offer[]];
  return offers.map(({ place, idempotencyKey }) => ({ place, idempotencyKey, next: "never" }));
}
