import { createSystem, dynamicSupervisor, type Placement } from "../../../src/mod.ts";
import { BLOCKING_CLEANUP as start } from "./fixtures/blocking_cleanup.ts";

/** Shuts down children whose cleanups together take far longer than their `shutdown` option. */
export async function countCleanups(children: number, placement: Placement): Promise<number> {
  const cleanups = new Int32Array(new SharedArrayBuffer(4));
  await using system = await createSystem({ onCrash: false, threads: { shared: { size: 1 } } });
  const { ask } = await system.spawn(dynamicSupervisor({}, { start, placement, shutdown: 500 }));
  for (let i = 0; i < children; i++) await ask.startChild(cleanups);
  await system.shutdown({ timeout: 60_000 });
  return Atomics.load(cleanups, 0);
}
