// A database in a worker thread, which the clients reach only through an actor on the main thread.

import { actor, child, supervisor } from "../../../src/mod.ts";
import type { SystemRun } from "../../../src/lab.ts";

type Reader = { get(): number };

const database = actor(() => ({ get: () => 1 }));
const front = actor((ctx) => ({ get: () => ctx.registry.via<Reader>("database").ask.get() }));

export const root = supervisor({ intensity: 1_000 }, [
  child({ id: "database", name: "database", start: database, placement: "thread" }),
  child({ id: "front", name: "front", start: front }),
]);

export function work({ registry, workload }: SystemRun) {
  const clients = [registry.via<Reader>("front")];
  return workload<Reader>({ clients, operations: { get: () => [] } });
}
