// A singleton with the default ttl, whose store a simulation replaces.

import { actor, postgresLeases, singleton, supervisor } from "../../../src/mod.ts";
import type { SystemRun } from "../../../src/lab.ts";

type Reader = { get(): number };

const lease = postgresLeases({ query: () => Promise.reject(new Error("not simulated")) });
const start = actor(() => ({ get: () => 1 }));

export const root = supervisor({}, [singleton({ name: "cron", start, lease })]);

export function work({ registry, workload }: SystemRun) {
  const clients = [registry.via<Reader>("cron").with({ timeout: 1_000 })];
  return workload<Reader>({ clients, operations: { get: () => [] }, pause: 200 });
}
