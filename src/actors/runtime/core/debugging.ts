// Detects a debugger, which can hold a thread for any time.

import process from "node:process";
import { isPermitted } from "./permissions.ts";

/** Returns whether the process listens for a debugger, such as with `--inspect`. */
export function isInspectorOpen(): boolean {
  // Node can be built without an inspector.
  if (process.features.inspector === false) return false;
  return isPermitted({ name: "sys", kind: "inspector" }) &&
    process.getBuiltinModule("node:inspector").url() !== undefined;
}
