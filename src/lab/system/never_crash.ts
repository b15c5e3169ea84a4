// Checks the names in a module's option `neverCrash`.

import { hasName } from "../../actors/runtime/core/faults/actor_directory.ts";
import { ROOT_NAME } from "../../actors/root_name.ts";
import type { FaultTarget } from "../../actors/runtime/mod.ts";
import { printable } from "../../actors/util/text.ts";
import { suggestAlternatives } from "../core/schedule/problem.ts";
import type { SystemModuleOptions } from "./api.ts";

/** Describes the first name in `neverCrash` that none of the `actors` of a finished run has. */
export function describeUnknownSpared(
  actors: readonly FaultTarget[],
  { neverCrash = [] }: SystemModuleOptions,
): string | undefined {
  const unknown = neverCrash.find((name) => !isKnown(name, actors));
  if (unknown === undefined) return undefined;
  const advice = suggestAlternatives(unknown, actors.map(({ name }) => name));
  return printable(`options.neverCrash names the unknown actor "${unknown}"${advice}`);
}

/**
 * The members of a group such as `cart/*` can depend on the seed, so only its parent must exist.
 * The root is no fault target, and an unnamed supervisor's group is `supervisor/*`.
 */
function isKnown(name: string, actors: readonly FaultTarget[]): boolean {
  const exists = (wanted: string): boolean => actors.some((actor) => hasName(actor, wanted));
  if (!name.endsWith("/*")) return exists(name);
  const parent = name.replace(/(\/\*)+$/, "");
  return parent === "supervisor" || parent === ROOT_NAME || exists(parent);
}
