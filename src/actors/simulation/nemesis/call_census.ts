// Counts the calls between worker threads in a run without faults, by method.

import type { NetworkMessage, ThreadName } from "../network/network.ts";

/** A method counts as broadcast if an event that calls it makes this many calls on average. */
const MIN_CALLS_PER_BROADCAST = 1.5;

interface MethodCalls {
  /** The number of messages with such a call. */
  messages: number;
  /** The numbers of the events that have sent those messages. */
  readonly events: Set<number | undefined>;
  readonly receivers: Set<ThreadName>;
}

export class CallCensus {
  readonly #calls = new Map<string, MethodCalls>();

  add({ envelopes, sentIn }: NetworkMessage, receiver: ThreadName): void {
    for (const method of new Set(envelopes.flatMap((one) => "method" in one ? one.method : []))) {
      const calls = this.#calls.get(method) ??
        { messages: 0, events: new Set(), receivers: new Set() };
      this.#calls.set(method, calls);
      calls.messages++;
      calls.events.add(sentIn);
      calls.receivers.add(receiver);
    }
  }

  get methods(): string[] {
    return [...this.#calls.keys()];
  }

  /** The methods that are usually called on several threads at once, each with those threads. */
  get broadcasts(): [method: string, receivers: ThreadName[]][] {
    return [...this.#calls]
      .filter(([, { messages, events, receivers }]) =>
        receivers.size > 1 && messages >= MIN_CALLS_PER_BROADCAST * events.size
      )
      .map(([method, { receivers }]) => [method, [...receivers]]);
  }
}
