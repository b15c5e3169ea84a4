// A system whose own check has the name of a built-in check.

import type { SystemModule } from "../../../src/lab.ts";

export { root } from "./idle.ts";

export const checks: SystemModule["checks"] = { "no-errors": () => false };
