// Lets console commands wait for a tracker, for a complete file index, or for an event.

import { highestIn } from "../../p2p/cluster/events/view.ts";
import type { CliCluster } from "../control/cli_cluster.ts";
import { pause, unlessAborted } from "../waiting.ts";
import { ConsoleError, errorText } from "../errors.ts";
import { formatDuration } from "../../actors/util/units.ts";
import type { ConsoleSession } from "./session.ts";
import type { SystemEvent } from "../../actors/mod.ts";

/** How long peers may take to announce their files to a new tracker. */
const ANNOUNCE_TIMEOUT_MS = 3_000;
const POLL_INTERVAL_MS = 20;

/**
 * Waits until the tracker has indexed the files of every running peer, so that the next line of a
 * script sees them all. Gives up silently after 3 seconds in which no peer reports hashing
 * progress, because one stuck peer must not block the script.
 */
export async function waitForCatalogue(
  { cluster, note }: Pick<ConsoleSession, "cluster" | "note">,
  signal: AbortSignal,
): Promise<void> {
  const startedAt = performance.now();
  let from = startedAt;
  let isReported = false;
  using _hashing = cluster.on("files.hashing", () => void (from = performance.now()));
  while (performance.now() - from < ANNOUNCE_TIMEOUT_MS) {
    if ((await unannouncedPeers(cluster, signal))?.length === 0) return;
    if (!isReported && performance.now() - startedAt >= ANNOUNCE_TIMEOUT_MS) {
      isReported = true;
      note("waiting for peers to finish hashing their files");
    }
    await pause(POLL_INTERVAL_MS, signal);
  }
}

/**
 * Returns the running peers that have not yet announced all their files to the tracker, or
 * `undefined` if no tracker responds.
 */
async function unannouncedPeers(
  cluster: CliCluster,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  const up = cluster.view().filter((view) => view.up).map(({ id }) => id);
  const tracker = highestIn("tracker", cluster.view());
  if (tracker === undefined) return undefined;
  try {
    const { catalogue } = await unlessAborted(cluster.peer(tracker.id).status(), signal);
    return catalogue && up.filter((id) => !catalogue.peers.includes(id));
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}

/** How long a console waits for a new tracker before it reports that there is none. */
export const NEW_TRACKER_TIMEOUT_MS = 10_000;

/**
 * Waits for a tracker with an epoch above `epoch`, and prints the tracker and the elapsed time.
 *
 * @param startedAt the start of the elapsed time
 * @throws ConsoleError if no tracker is elected in time, for example because too few peers are up
 */
export async function reportNextTracker(
  session: ConsoleSession,
  epoch: number,
  startedAt: number,
  signal: AbortSignal,
): Promise<void> {
  const { cluster } = session;
  try {
    const next = await cluster.tracker({ above: epoch, timeout: NEW_TRACKER_TIMEOUT_MS, signal });
    session.print(
      `tracker is ${next.tracker}, epoch ${next.epoch}, all agree after ` +
        formatDuration(performance.now() - startedAt),
    );
  } catch (error) {
    signal.throwIfAborted();
    const up = cluster.view().filter((view) => view.up).length;
    throw new ConsoleError(
      `No new tracker: ${errorText(error)}; ${up} of ${cluster.peers.length} peers are up`,
      { cause: error },
    );
  }
  if (!session.background) await waitForCatalogue(session, signal);
}

/** A listener for an expected event. Create it before the action that causes the event. */
interface ExpectedEvent extends Disposable {
  /** Returns whether the event has occurred or occurs within `ms` milliseconds. */
  within(ms: number): Promise<boolean>;
}

export function expectEvent(
  cluster: CliCluster,
  matches: (event: SystemEvent) => boolean,
): ExpectedEvent {
  let onEvent: () => void = () => {};
  const timers = new Set<ReturnType<typeof setTimeout>>();
  const occurred = new Promise<true>((resolve) => onEvent = () => resolve(true));
  const subscription = cluster.on("*", (event) => matches(event) && onEvent());
  return {
    within(ms) {
      const timedOut = new Promise<false>((resolve) =>
        void timers.add(setTimeout(() => resolve(false), ms))
      );
      return Promise.race([occurred, timedOut]);
    },
    [Symbol.dispose]() {
      subscription[Symbol.dispose]();
      // Clear the remaining timers, so that they do not keep the process alive.
      for (const timer of timers) clearTimeout(timer);
    },
  };
}
