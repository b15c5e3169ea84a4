// Implements `world.calm()`: ends all faults, and waits until the actors have recovered.

import { RECOVERY_CHECKS } from "../../actors/cell/recovery.ts";
import type { SystemFaults } from "../../actors/runtime/core/faults/api.ts";
import { NotReachedError, StalledError } from "../errors.ts";
import type { SharedResources } from "../shared_resources.ts";
import type { ThreadLoop, WorldEvent } from "../thread_loop.ts";
import { Arrival } from "../network/network.ts";
import type { Nemesis } from "./nemesis.ts";

/** In virtual time. It is reached if actors are never idle or keep failing to start. */
const RECOVERY_TIMEOUT_MS = 30_000;
/** The time that a restart may take in addition to its backoff delay. */
const RESTART_MS = 1_000;

/** Timers and checks for unresponsive threads (`look`) occur even while all actors are idle. */
const TIMER_EVENT = /^(timer|look)/;

/** Resolves when all faults have ended and the actors are idle, or after a time limit. */
export async function calm(
  resources: SharedResources,
  faults: SystemFaults,
  nemesis: Nemesis | undefined,
): Promise<void> {
  const { world } = resources;
  await nemesis?.stop();
  await faults.undoAll();
  resources.endFaults();
  const deadline = world.now + RECOVERY_TIMEOUT_MS;
  const waitFor = (holds: () => boolean, ms: number = Infinity): Promise<void> =>
    world.until("the actors to recover", holds, Math.max(0, Math.min(ms, deadline - world.now)))
      .catch((error) => {
        if (!(error instanceof NotReachedError || error instanceof StalledError)) throw error;
      });
  const isIdle = (): boolean => !world.hasEvent(isWork) && resources.loops.every(isThreadIdle);
  const areUp = (): boolean => faults.actors().every(({ up, supervised }) => up || !supervised);
  await waitFor(isIdle);
  // Wait for crashed actors to restart. A supervisor may decide not to restart an actor, so limit
  // each wait to about the longest restart delay seen so far. Wait again only if a supervisor has
  // begun another restart in the meantime.
  let awaited: SharedResources["lastRestart"];
  while (!areUp() && resources.lastRestart !== awaited && world.now < deadline) {
    awaited = resources.lastRestart!;
    await waitFor(areUp, awaited.longestDelay + RESTART_MS);
    await waitFor(isIdle);
  }
  nemesis?.markRecovered();
}

function isWork(event: WorldEvent): boolean {
  return event instanceof Arrival || !TIMER_EVENT.test(event.describe());
}

/** Whether the thread has started, and no actor is busy, has messages or awaits a reply. */
function isThreadIdle({ actors }: ThreadLoop): boolean {
  if (actors === undefined) return false;
  for (const { by } of actors.out.asks.waiting) if (by !== undefined) return false;
  return actors.cells.every((cell) =>
    cell.state === "running" && !cell.work.busy && cell.inbox.state.size === 0 &&
    RECOVERY_CHECKS.get(cell)?.() !== false
  );
}
