// Combines `--set` with one combination of a matrix, so that every value of the matrix takes effect.

import { isDeepStrictEqual } from "node:util";
import { InvalidOptionError } from "../../actors/mod.ts";
import type { MatrixSettings } from "../run_folder/layout.ts";

/**
 * Returns the overrides in the order in which they must apply. A mapping or list of the matrix
 * precedes the keys inside it, which it would otherwise discard.
 *
 * @throws InvalidOptionError if two settings of the matrix assign different values to one key
 */
export async function combineOverrides(
  set: MatrixSettings,
  settings: MatrixSettings,
): Promise<MatrixSettings> {
  const keys = Object.keys(settings);
  const listOuterKeys = (key: string): string[] =>
    keys.filter((outer) => key.startsWith(`${outer}.`));
  for (const key of keys) {
    for (const outer of listOuterKeys(key)) await rejectConflict(key, outer, settings);
  }
  return Object.fromEntries([
    ...Object.entries(set).filter(([key]) => !keys.includes(key)),
    ...Object.entries(settings).sort(([a], [b]) =>
      listOuterKeys(a).length - listOuterKeys(b).length
    ),
  ]);
}

/** The table would show both values of `key`, although only one can run. */
async function rejectConflict(key: string, outer: string, settings: MatrixSettings): Promise<void> {
  const { isNode, parseDocument } = await import("yaml");
  const value = settings[outer]!;
  const document = parseDocument(value);
  const node = document.getIn(key.slice(outer.length + 1).split("."), true);
  if (!isNode(node)) return;
  if (isDeepStrictEqual(node.toJSON(), parseDocument(settings[key]!).contents?.toJSON())) return;
  throw new InvalidOptionError(outer, value, `a value without ${key}`, {
    message: `${key} is varied, but ${outer}=${value} also sets it`,
    hint: `Remove it from the values of ${outer}.`,
  });
}
