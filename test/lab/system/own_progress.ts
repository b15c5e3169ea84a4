// The fragile counter with its own check `progress`, which fails only for a limited stock.

import type { SystemRun } from "../../../src/lab.ts";

export { options, root, work } from "./fragile.ts";

export const checks = { progress: ({ params }: SystemRun) => params["stock"] === undefined };
