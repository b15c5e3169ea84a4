// Resolves the `observe` option, which exposes a system to commands such as `troupe ps`. Loads the
// control socket server only if the option is enabled.

import process from "node:process";
import { InvalidOptionError } from "../mod.ts";
import type { ObserveSettings, StartObserved } from "../control/system_server.ts";
import { checkSpelling } from "../validate.ts";
import { importModule } from "./core/import_module.ts";
import type { SystemOptions } from "./threads/mod.ts";
import { moduleUrl } from "./threads/portability.ts";
import { explainStartError } from "./threads/thread_entry.ts";

/**
 * Returns the settings that the `observe` option selects, or `undefined` if the system is not
 * observed. `TROUPE_OBSERVE` applies only if the option is not set.
 *
 * @throws InvalidOptionError if the option or the variable is invalid
 */
export function resolveObserve(observe: SystemOptions["observe"]): ObserveSettings | undefined {
  const choice = observe ?? readEnvironment();
  if (typeof choice === "boolean") return choice ? { name: undefined } : undefined;
  checkSpelling(choice, ["name", "storedKeys"]);
  const { name, storedKeys } = choice as ObserveSettings;
  if (storedKeys !== undefined && storedKeys !== "read" && storedKeys !== "write") {
    throw new InvalidOptionError("observe.storedKeys", storedKeys, '"read" or "write"');
  }
  const isName = typeof name === "string" && /^[a-z0-9][a-z0-9-]{0,39}$/i.test(name);
  if (isName || (name === undefined && storedKeys !== undefined)) return { name, storedKeys };
  throw new InvalidOptionError(
    "observe",
    observe,
    'true, false, or a name of up to 40 letters, digits and dashes, such as { name: "shop" }',
  );
}

function readEnvironment(): boolean {
  const value = process.env["TROUPE_OBSERVE"] ?? "";
  if (value === "1" || value === "true") return true;
  if (value === "" || value === "0" || value === "false") return false;
  throw new InvalidOptionError("TROUPE_OBSERVE", value, "1 or 0");
}

/** Imports the server by URL, so that programs without `observe` neither load nor bundle it. */
export async function loadObserver(): Promise<StartObserved> {
  const url = moduleUrl("../control/system_server.ts", import.meta.url);
  const server = await importModule(url.href).catch((error) => {
    throw explainStartError(error, "the observer");
  });
  return server["startObserved"] as StartObserved;
}
