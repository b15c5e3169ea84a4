// Calls the hooks of a user's policy in one peer, and checks their results.

import { type ActorContext, InvalidOptionError, toError } from "../../../actors/mod.ts";
import { warnOnce } from "../../../actors/validate.ts";
import type { PolicyHooks } from "./api.ts";
import {
  createHooks,
  type HookName,
  importPolicy,
  type LoadedPolicy,
  rejectPromise,
} from "./module.ts";

type ChoiceOf<Hook extends HookName> = Parameters<NonNullable<PolicyHooks[Hook]>>[0];

const EXPECTED_RESULTS: Readonly<Record<HookName, string>> = {
  chooseChunk: "an element of chunks",
  chooseUpload: "an element of waiting, or undefined",
  supports: "true or false",
};

export class HookRunner {
  readonly #ctx: ActorContext;
  readonly #id: string;
  readonly #loaded: LoadedPolicy;
  #hooks: PolicyHooks = {};
  #hasFailed = false;

  /** @throws Error if the module cannot be imported, throws or returns invalid hooks */
  static async start(ctx: ActorContext, id: string, loaded: LoadedPolicy): Promise<HookRunner> {
    const policy = new HookRunner(ctx, id, loaded);
    const random = ctx.random.stream(`policy ${id}`);
    const startedAt = ctx.clock.now();
    const now = (): number => ctx.clock.now() - startedAt;
    try {
      policy.#hooks = createHooks(await importPolicy(loaded.url), id, loaded.params, random, now);
    } catch (cause) {
      throw policy.#reportFailure("The default export", cause);
    }
    return policy;
  }

  private constructor(ctx: ActorContext, id: string, loaded: LoadedPolicy) {
    this.#ctx = ctx;
    this.#id = id;
    this.#loaded = loaded;
  }

  /** The module's file name. */
  get name(): string {
    return this.#loaded.name;
  }

  has(hook: HookName): boolean {
    return this.#hooks[hook] !== undefined;
  }

  isUsedInCluster(hook: HookName): boolean {
    return this.has(hook) || this.#loaded.hooksInCluster.includes(hook);
  }

  /**
   * Calls a hook that this peer has. A silent fallback would falsify the experiment, so an error or
   * a result outside `allowed` crashes the peer. Until the crash, the result is `allowed[0]`.
   */
  call<Hook extends HookName, T>(hook: Hook, choice: ChoiceOf<Hook>, allowed: readonly T[]): T {
    if (this.#hasFailed) return allowed[0]!;
    try {
      const result = (this.#hooks[hook] as (choice: ChoiceOf<Hook>) => unknown)(choice) as T;
      if (allowed.includes(result)) return result;
      rejectPromise(result);
      throw new InvalidOptionError("its result", result, EXPECTED_RESULTS[hook]);
    } catch (cause) {
      const error = this.#reportFailure(`${hook}()`, cause);
      this.#ctx.post(() => {
        throw error;
      });
      return allowed[0]!;
    }
  }

  #reportFailure(what: string, cause: unknown): Error {
    const why = `${what} of the policy ${this.name} failed: ${toError(cause).message}`;
    this.#hasFailed = true;
    warnOnce(why);
    this.#ctx.emit<string>("policy.failed", { peer: this.#id, why });
    return new Error(why, { cause });
  }
}
