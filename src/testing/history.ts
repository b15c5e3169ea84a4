import { ActorError, type AnyRef, type Ask, type Methods, Refusal } from "../actor/mod.ts";
import { asSent } from "./value_text.ts";

/** A question of a client, its times, and its answer. */
export interface Operation {
  readonly client: string;
  /** The method that was called. */
  readonly name: string;
  readonly args: readonly unknown[];
  /** Milliseconds. Operations overlap where one begins no later than the other ends. */
  readonly begin: number;
  /** Infinity where no answer came: the operation may have happened or not, at any time since. */
  readonly end: number;
  /** Undefined where none came. */
  readonly answer: unknown;
}

interface Recorded extends Operation {
  end: number;
  answer: unknown;
}

/** The smallest difference between two moments of a history, in milliseconds. */
const TICK = 1e-6;

/**
 * The questions and answers of clients, with beginnings and ends, for {@linkcode assertLinearizable}. Works in a simulated world and on
 * threads alike.
 *
 * @example
 * ```ts
 * import { actor, createSystem } from "troupe/actor";
 * import { assertLinearizable, counter, History } from "troupe/testing";
 * await using system = await createSystem();
 * const ref = await system.spawn(actor(() => {
 *   let n = 0;
 *   return { add: (by: number) => n += by };
 * }), undefined);
 * const history = new History();
 * await Promise.all([history.client("Ada", ref).add(1), history.client("Bob", ref).add(2)]);
 * assertLinearizable(history.operations, counter());
 * ```
 */
export class History {
  readonly #operations: Recorded[] = [];
  readonly #now: () => number;
  #last = -Infinity;

  /** @param clock what tells the time: a simulated world, else the real clock */
  constructor(clock: { readonly now: number } | (() => number) = () => performance.now()) {
    this.#now = typeof clock === "function" ? clock : () => clock.now;
  }

  /** In the order of their beginnings. Those under way have no answer yet. */
  get operations(): readonly Operation[] {
    return this.#operations.map((operation) => ({ ...operation }));
  }

  /** Gives an object by which `client` asks an actor, and writes each ask down. It may ask several things at once. */
  client<P extends Methods<P>>(
    client: string,
    of: Pick<AnyRef, "name"> & { readonly ask: Ask<P> },
  ): Ask<P> {
    return new Proxy(of.ask, {
      get: (ask, name, receiver) => {
        const method = Reflect.get(ask, name, receiver) as (...args: unknown[]) => Promise<unknown>;
        if (typeof name !== "string" || typeof method !== "function") return method;
        return (...args: unknown[]) => this.record(client, name, args, () => method(...args));
      },
    });
  }

  /**
   * Writes down what `work` does as one operation, with copies of arguments and answer as they are then. It gives what `work` gives, and throws what it throws. After a
   * `Refusal`, or a request that was not delivered, nothing has happened, and the operation is left out; after any other error it has no
   * answer.
   */
  async record<T>(
    client: string,
    name: string,
    args: readonly unknown[],
    work: () => Promise<T>,
  ): Promise<T> {
    const operations = this.#operations;
    const operation: Recorded = {
      client,
      name,
      args: asSent(args),
      begin: this.#tick(),
      end: Infinity,
      answer: undefined,
    };
    operations.push(operation);
    try {
      const answer = await work();
      Object.assign(operation, { end: this.#tick(), answer: asSent(answer) });
      return answer;
    } catch (error) {
      if (error instanceof Refusal || (error instanceof ActorError && error.delivered === "no")) {
        operations.splice(operations.indexOf(operation), 1);
      }
      throw error;
    }
  }

  /** Events of one moment of the clock are still in order. */
  #tick(): number {
    return this.#last = Math.max(this.#now(), this.#last + TICK);
  }
}
