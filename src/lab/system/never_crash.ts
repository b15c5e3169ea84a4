// Checks the names in a module's option `neverCrash`.

import { hasName } from "../../actors/runtime/core/faults/actor_directory.ts";
import type { FaultTarget } from "../../actors/runtime/mod.ts";
import { printable } from "../../actors/util/text.ts";
import { suggestAlternatives } from "../core/schedule/problem.ts";
import type { SystemModuleOptions } from "./api.ts";

/** Describes the first name in `neverCrash` that none of the `actors` of a finished run has. */
export function describeUnknownSpared(
  actors: readonly FaultTarget[],
  { neverCrash = [] }: SystemModuleOptions,
): string | undefined {
  const unknown = neverCrash.find((name) => !actors.some((actor) => hasName(actor, name)));
  if (unknown === undefined) return undefined;
  const advice = suggestAlternatives(unknown, actors.map(({ name }) => name));
  return printable(`options.neverCrash names the unknown actor "${unknown}"${advice}`);
}
