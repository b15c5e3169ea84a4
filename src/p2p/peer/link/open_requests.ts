// Lets other peers distinguish a request that takes long from a request that was lost.

import type { ActorContext } from "../../../actors/mod.ts";

/** The labels by which the sender and the receiver identify a request that may take long. */
export const REQUEST_LABELS = {
  chunk: (fileId: string, index: number): string => toLabel("chunk", fileId, index),
  bundle: (fileIds: readonly string[]): string => toLabel("bundle", fileIds?.[0]),
  owns: (names: readonly string[]): string => toLabel("owns", names?.[0]),
  catchUp: (name: string): string => toLabel("catchUp", name),
  /** A tracker holds all queries while it has no lease, so they share a label. */
  trackerQuery: "tracker query",
};

/** Never throws, because the receiver has not validated the arguments yet. */
function toLabel(...parts: readonly unknown[]): string {
  return parts.filter((part) => typeof part === "string" || typeof part === "number").join(" ");
}

/** The requests that this peer has received and has not answered yet. */
export class OpenRequests {
  readonly #ctx: ActorContext;
  readonly #open = new Set<{ readonly from: string | undefined; readonly label: string }>();

  constructor(ctx: ActorContext) {
    this.#ctx = ctx;
  }

  /** Lists the current request under `label` until `reply` settles. Returns `reply`. */
  track<T>(label: string, reply: Promise<T>): Promise<T> {
    const request = { from: this.#ctx.request?.from, label };
    const close = (): void => void this.#open.delete(request);
    this.#open.add(request);
    reply.then(close, close);
    return reply;
  }

  /** Returns the labels of the open requests from the current request's sender. */
  list(): string[] {
    const sender = this.#ctx.request?.from;
    return [...this.#open].filter(({ from }) => from === sender).map(({ label }) => label);
  }
}
