// Applies a module's option `mayCrash`, with which a protocol states what it must survive.

import { toError } from "../../actors/mod.ts";
import { printable } from "../../actors/util/text.ts";
import { NoScenarioError } from "../core/run_options.ts";
import type { SystemModuleOptions } from "./api.ts";

/** Decides whether a random fault may crash an actor now. */
export class CrashVeto {
  /** The number of crashes that the option has prevented. */
  prevented = 0;
  readonly #mayCrash: SystemModuleOptions["mayCrash"];
  readonly #copyStates: () => Record<string, unknown>;
  /** The actors whose crash has begun, but not ended. */
  readonly #crashing = new Set<string>();
  #misuse: NoScenarioError | undefined;

  constructor({ mayCrash }: SystemModuleOptions, copyStates: () => Record<string, unknown>) {
    this.#mayCrash = mayCrash;
    this.#copyStates = copyStates;
  }

  /** Counts the actors `names` as down until `crash` settles, although they may still be running. */
  follow(names: readonly string[], crash: Promise<unknown>): void {
    for (const name of names) this.#crashing.add(name);
    const forget = (): void => names.forEach((name) => this.#crashing.delete(name));
    crash.then(forget, forget);
  }

  isCrashing(name: string): boolean {
    return this.#crashing.has(name);
  }

  /** Asks the module, and counts a refusal. */
  allows(name: string): boolean {
    if (this.#mayCrash === undefined) return true;
    const states = this.#copyStates();
    for (const crashing of this.#crashing) delete states[crashing];
    try {
      const answer: unknown = this.#mayCrash(name, states);
      if (answer instanceof Promise) {
        answer.catch(() => {});
        throw new TypeError("it returned a promise. Make it synchronous.");
      }
      if (answer) return true;
    } catch (cause) {
      const message = `options.mayCrash("${name}") failed: ${toError(cause).message}`;
      this.#misuse ??= new NoScenarioError(printable(message), { cause });
    }
    this.prevented++;
    return false;
  }

  /** @throws NoScenarioError if the module's function has thrown */
  checkUse(): void {
    if (this.#misuse !== undefined) throw this.#misuse;
  }
}
