// Imports and validates the module that a scenario names with `system`.

// This import must come first, so that libraries in the user's module capture the simulated clock
// and random source.
import "../../actors/testing/virtual/install.ts";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { isDefinition, toError } from "../../actors/mod.ts";
import { checkKeys, checkNumber } from "../../actors/validate.ts";
import { importModule } from "../../actors/runtime/core/import_module.ts";
import { NoScenarioError } from "../code/scenario.ts";
import { BUILT_IN_CHECKS } from "../scenario/check_system.ts";
import type { SystemModule } from "./api.ts";

const OPTIONS: readonly (keyof NonNullable<SystemModule["options"]>)[] = [
  "threads",
  "liveness",
  "latency",
  "startLatency",
  "disk",
  "sharedFolders",
  "freshModules",
  "beginTogether",
  "quorum",
];

/**
 * Imports the module at `given`, which may be relative to `folder`.
 *
 * @throws NoScenarioError if the module is missing, fails to load or has invalid exports
 */
export async function loadSystemModule(
  given: string,
  folder: string = ".",
): Promise<{ readonly path: string; readonly module: SystemModule }> {
  const path = resolve(folder, given);
  if (!existsSync(path)) throw new NoScenarioError(`${path} does not exist`);
  try {
    const imported = await importModule(pathToFileURL(path).href);
    // The exports of a module that was compiled to CommonJS may be only in its default export.
    const module = "root" in imported ? imported : Object(imported["default"]);
    checkExports(module);
    return { path, module: module as unknown as SystemModule };
  } catch (cause) {
    throw new NoScenarioError(`cannot use ${given}: ${toError(cause).message}`, { cause });
  }
}

function checkExports(module: Readonly<Record<string, unknown>>): void {
  const { root, work, checks = {}, options = {} } = module;
  if (!isDefinition(root) && typeof root !== "function") {
    throw new TypeError('it must export "root". Add: export const root = supervisor({}, [...]).');
  }
  if (work !== undefined && typeof work !== "function") {
    throw new TypeError('the export "work" must be a function');
  }
  if (typeof checks !== "object" || checks === null || Array.isArray(checks)) {
    throw new TypeError('the export "checks" must be an object of functions');
  }
  for (const [name, check] of Object.entries(checks)) {
    if (typeof check !== "function") throw new TypeError(`checks.${name} must be a function`);
    if ([...BUILT_IN_CHECKS, "faults-fired", "stat"].includes(name) || /\s/.test(name)) {
      throw new TypeError(`the check name "${name}" is reserved or contains a space. Rename it.`);
    }
  }
  checkKeys(options, OPTIONS);
  const { beginTogether = false, quorum } = options as Readonly<Record<string, unknown>>;
  if (typeof beginTogether !== "boolean") {
    throw new TypeError("options.beginTogether must be true or false");
  }
  if (typeof quorum !== "function") checkQuorum(quorum);
}

/** @throws InvalidOptionError unless `quorum` is a positive integer or undefined */
export function checkQuorum(quorum: unknown): number | undefined {
  if (quorum !== undefined) checkNumber(quorum, "options.quorum", { whole: true, from: 1 });
  return quorum;
}
