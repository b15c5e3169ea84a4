// Observes the calls that the main thread makes for each operation of a history.

import { AsyncLocalStorage } from "node:async_hooks";
import { DEFAULT_ASK_TIMEOUT } from "../../actors/options.ts";
import type { HostedFaults } from "../../actors/runtime/core/faults/system_faults.ts";
import { provesNoEffect } from "../../simulation/testing/history.ts";

/** The calls of one operation so far. */
export interface CallTally {
  readonly client: string;
  count: number;
  /** The tells, and the asks that are pending or have ended in a way that allows an effect. */
  possibleEffects: number;
}

interface TimedAsk {
  readonly client: string;
  readonly sentAt: number;
}

/** The error that ends an operation describes only its last call, although a client can retry. */
export class OperationCalls implements Disposable {
  readonly #current = new AsyncLocalStorage<CallTally>();
  /** The pending asks that have a timeout. */
  readonly #timedAsks = new Set<TimedAsk>();

  constructor(faults: HostedFaults, now: () => number) {
    const sender = faults.outside;
    const [ask, tell] = [sender.ask.bind(sender), sender.tell.bind(sender)];
    const tellAfterLookup = sender.tellAfterLookup.bind(sender);
    sender.tell = (...args) => {
      this.#countCall();
      tell(...args);
    };
    sender.tellAfterLookup = (...args) => {
      this.#countCall();
      tellAfterLookup(...args);
    };
    sender.ask = (...args) => {
      const [to, , , { name, timeout = DEFAULT_ASK_TIMEOUT }] = args;
      // The runtime's own calls, such as the lookup of a name, change none of the user's actors.
      const isInternal = name === undefined && faults.findRunning(to) === undefined;
      const tally = isInternal ? undefined : this.#countCall();
      if (tally === undefined) return ask(...args);
      const pending = { client: tally.client, sentAt: now() };
      if (timeout < Infinity) this.#timedAsks.add(pending);
      return ask(...args).then((reply) => {
        this.#timedAsks.delete(pending);
        return reply;
      }, (error) => {
        this.#timedAsks.delete(pending);
        if (provesNoEffect(error)) tally.possibleEffects--;
        throw error;
      });
    };
  }

  #countCall(): CallTally | undefined {
    const tally = this.#current.getStore();
    if (tally === undefined) return undefined;
    tally.count++;
    tally.possibleEffects++;
    return tally;
  }

  /** Runs `work`, and counts its calls in `tally`. */
  watch<T>(tally: CallTally, work: () => T): T {
    return this.#current.run(tally, work);
  }

  /** Returns whether `client` still waits for the timeout of an ask that it sent before `time`. */
  awaitsTimeout(client: string, time: number): boolean {
    return [...this.#timedAsks].some((ask) => ask.client === client && ask.sentAt < time);
  }

  [Symbol.dispose](): void {
    this.#current.disable();
  }
}
