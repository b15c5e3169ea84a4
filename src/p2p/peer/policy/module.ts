// Imports a policy module, and checks the hooks that it returns.

import { InvalidOptionError, type Random } from "../../../actors/mod.ts";
import { importModule, type ModuleExports } from "../../../actors/runtime/core/import_module.ts";
import { describeChoices } from "../../../actors/validate.ts";
import type { Policy, PolicyHooks } from "./api.ts";

export type HookName = keyof PolicyHooks;

export const HOOK_NAMES: readonly HookName[] = ["chooseChunk", "chooseUpload", "supports"];

/** A policy that the cluster has checked, in the form that its peers receive. */
export interface LoadedPolicy {
  readonly url: string;
  /** The module's file name, for messages. */
  readonly name: string;
  readonly params: Readonly<Record<string, unknown>>;
  /** The hooks that at least one peer has. A hook also needs the cooperation of the other peers. */
  readonly hooksInCluster: readonly HookName[];
}

/** A simulated peer finds its module here, because an import would take real time. */
const imported = new Map<string, Policy>();

/** @throws TypeError if the module exports no policy; the errors of the import */
export async function importPolicy(url: string): Promise<Policy> {
  const policy = imported.get(url) ?? defaultExportOf(await importModule(url));
  if (typeof policy !== "function") {
    throw new TypeError(
      "its default export must be a function, as in: export default () => ({ chooseChunk })",
    );
  }
  imported.set(url, policy as Policy);
  return policy as Policy;
}

/** The default export of a module that was compiled to CommonJS is its whole `exports` object. */
function defaultExportOf({ default: whole }: ModuleExports): unknown {
  return (whole as ModuleExports | null | undefined)?.["default"] ?? whole;
}

/** @throws InvalidOptionError unless `policy` returns valid hooks; the errors of `policy` */
export function createHooks(
  policy: Policy,
  id: string,
  params: LoadedPolicy["params"],
  random: Random,
  now: () => number,
): PolicyHooks {
  const hooks = policy({ id, params: structuredClone(params), random: () => random.next(), now });
  rejectPromise(hooks);
  // A misspelled method of a class would go unnoticed.
  if (hooks?.constructor?.name !== "Object") {
    throw new InvalidOptionError("its result", hooks, "a plain object of hooks");
  }
  for (const [name, hook] of Object.entries(hooks)) {
    if (!HOOK_NAMES.includes(name as HookName)) {
      throw new InvalidOptionError("a hook's name", name, describeChoices(HOOK_NAMES, name));
    }
    if (hook !== undefined && typeof hook !== "function") {
      throw new InvalidOptionError(name, hook, "a function");
    }
  }
  return hooks;
}

/** @throws TypeError if `result` is a promise, whose own rejection is then ignored */
export function rejectPromise(result: unknown): void {
  if (!(result instanceof Promise)) return;
  result.catch(() => {});
  throw new TypeError('it returned a promise, but must be synchronous. Remove "async"');
}

/** @throws InvalidOptionError if `chooseUpload` would make the limit `uploads` ineffective */
export function checkUploadSlots(uploads: number | undefined, policyName: string): void {
  if (uploads === undefined || uploads === Infinity) return;
  throw new InvalidOptionError("limits.uploads", uploads, "no limit", {
    message: `limits.uploads has no effect, because chooseUpload() of ${policyName} decides ` +
      "which peers are served. Remove the limit.",
  });
}
