// The calls from keys to their queues. The attempts that begin or end together on one thread share a
// request, even if they belong to different keys.

import { leaveScope } from "../../cell/async_context.ts";
import type { CellHost } from "../../cell/cell_host.ts";
import {
  OFFER_MS,
  QUEUE_KEY,
  type QueueProtocol,
  type Release,
} from "../../key_protocol/queues.ts";
import { makeNameRef } from "../../refs/name_refs.ts";

type Method = "acquire" | "release";
type Item = Pick<Release, "place" | "idempotencyKey">;

interface Batch {
  readonly items: Item[];
  /** Resolves with undefined if the call fails. */
  readonly reply: Promise<boolean[] | void>;
}

/** Keeps an acquisition within the limits of a transaction. */
const MAX_ITEMS = 1_000;

/** For each thread, the batches that have not been sent, by method and queue. */
const OPEN_BATCHES = new WeakMap<CellHost, Map<string, Batch>>();

/** Resolves with whether the attempt may begin. Never rejects. */
export function sendAcquisition(node: CellHost, queue: string, offer: Item): Promise<boolean> {
  const { items, reply } = openBatch(node, queue, "acquire");
  const index = items.push(offer) - 1;
  return reply.then((granted) => granted?.[index] === true);
}

/** If the release is lost, the queue's next check frees the place. */
export function sendRelease(node: CellHost, queue: string, release: Release): void {
  openBatch(node, queue, "release").items.push(release);
}

function openBatch(node: CellHost, queue: string, method: Method): Batch {
  const batches = OPEN_BATCHES.get(node) ?? new Map<string, Batch>();
  OPEN_BATCHES.set(node, batches);
  const name = `${method} ${queue}`;
  const open = batches.get(name);
  if (open !== undefined && open.items.length < MAX_ITEMS) return open;
  const send = (): Promise<boolean[] | void> => {
    if (batches.get(name) === batch) batches.delete(name);
    return askQueue(node, queue, method, batch.items);
  };
  // One commit ends many attempts at once, so a microtask is enough to collect their releases. Keys
  // begin their attempts one after the other, so acquisitions wait for the next event loop turn.
  const gather = (): Promise<void> =>
    method === "release" ? Promise.resolve() : new Promise((resolve) => node.host.yield(resolve));
  const reply = leaveScope(node.base.contexts.scopes, () => gather().then(send).catch(() => {}));
  const batch: Batch = { items: [], reply };
  batches.set(name, batch);
  return batch;
}

function askQueue(
  { base }: CellHost,
  queue: string,
  method: Method,
  items: readonly Item[],
): Promise<boolean[] | void> {
  const options = { timeout: OFFER_MS, background: true };
  // If a key made the call, its exit would cancel the call for all keys.
  const { ask } = makeNameRef<QueueProtocol>(base.kernelSender, `${queue}/${QUEUE_KEY}`, options);
  return ask[method](items as never);
}
