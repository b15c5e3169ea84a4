// Warns if a simulated worker thread depends on a module hook that the test has registered. Such a
// hook affects only the real thread that registers it, which all simulated threads share.

import { AsyncLocalStorage } from "node:async_hooks";
import type { RegisterHooksOptions } from "node:module";
import { warnOnce } from "../../../../actors/validate.ts";
import { ENVIRONMENT, type Fn, wrapFunction } from "../patch.ts";
import { nativeModule } from "./sources.ts";

const IS_FOR_WORKER = new AsyncLocalStorage<boolean>();

/** Returns a function that calls `read`, which reads modules for the current simulated thread. */
export function onBehalfOfThread<T>(read: () => T): () => T {
  const isWorker = (ENVIRONMENT.getStore()?.threadName ?? "main") !== "main";
  return () => IS_FOR_WORKER.run(isWorker, read);
}

/** @param member the member of the hook's result that shows whether the hook has had an effect */
function observeHook(hook: Fn, member: "url" | "source"): Fn {
  return (input: string, context: unknown, next: Fn) => {
    if (!IS_FOR_WORKER.getStore()) return hook(input, context, next);
    let usual: unknown;
    const result = hook(input, context, (given: string, ...rest: unknown[]) => {
      const found = next(given, ...rest);
      if (given === input) usual = Object(found)[member];
      return found;
    });
    if (Object(result)[member] !== usual) {
      warnOnce(
        "A simulated worker thread has loaded a module through a hook from registerHooks(), which " +
          "a real worker thread would not have. Register the hook in a file that you pass to --import.",
      );
    }
    return result;
  };
}

export function observeModuleHooks(): void {
  wrapFunction(nativeModule, "registerHooks", (real) => (hooks: RegisterHooksOptions) =>
    real({
      resolve: hooks.resolve && observeHook(hooks.resolve, "url"),
      load: hooks.load && observeHook(hooks.load, "source"),
    }));
}
