// Streams the events of a cluster or system to one client of its control socket.

import type { Connection } from "./connection.ts";
import type { EventFeed, EventFilter, WireEvent } from "./event_wire.ts";

export interface SubscribeOptions extends EventFilter {
  /** The client chooses the ID, because events can arrive before it has read the reply. */
  readonly subscription?: number;
  /** The number of recent events to return. */
  readonly last: number;
}

/** The event subscriptions of one connection. They end when the connection closes. */
export class Subscriptions {
  readonly #feed: EventFeed;
  readonly #connection: Connection;
  readonly #active = new Map<number, Disposable>();

  constructor(feed: EventFeed, connection: Connection) {
    this.#feed = feed;
    this.#connection = connection;
    void connection.closed.then(() => {
      for (const subscription of [...this.#active.keys()]) this.unsubscribe(subscription);
    });
  }

  /**
   * Starts sending matching events to the client, replacing any subscription with the same ID.
   * Returns the ID and the `last` most recent matching events.
   */
  subscribe(
    { subscription = this.#unusedId(), last, ...filter }: SubscribeOptions,
  ): { readonly subscription: number; readonly past: readonly WireEvent[] } {
    this.unsubscribe(subscription);
    const send = (event: WireEvent) =>
      this.#connection.notifyOrDrop("event", { subscription, event });
    this.#active.set(subscription, this.#feed.subscribe(filter, send));
    return { subscription, past: this.#feed.last(last, filter) };
  }

  #unusedId(): number {
    let id = this.#active.size + 1;
    while (this.#active.has(id)) id++;
    return id;
  }

  /** Returns whether the subscription existed. */
  unsubscribe(subscription: number): boolean {
    this.#active.get(subscription)?.[Symbol.dispose]();
    return this.#active.delete(subscription);
  }
}
