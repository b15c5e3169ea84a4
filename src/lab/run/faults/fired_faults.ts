// Converts the faults in a run's result or in an event trace into faults that can be replayed.

import type { FaultVerb } from "../../../p2p/cluster/mod.ts";
import type { FiredFault, TraceLine } from "../../results/run_result.ts";
import type { PlannedFault, Schedule } from "../../scenario/schedule.ts";

/** `T` with all `readonly` modifiers removed, for building a result in place. */
export type Writable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * Reconstructs the injected faults from the `fault.*` events of a trace, so that faults from an
 * interactive session can be displayed and replayed. A crash followed by a manual restart becomes
 * one crash fault that lasts until the restart.
 */
export function faultsFromTrace(lines: readonly TraceLine[]): FiredFault[] {
  const fired: Writable<FiredFault>[] = [];
  const faultsByKey = new Map<string, Writable<FiredFault>>();
  /** The crash fault of each peer that has not come back up, by peer ID. */
  const down = new Map<string, Writable<FiredFault>>();
  for (const { kind, t, peer, data = {} } of lines) {
    if (kind === "peer.up" && peer !== undefined) down.delete(peer);
    if (!kind.startsWith("fault.")) continue;
    const { id, peers: targets, verb: _verb, by: _by, ...fields } = data;
    const key = String(id);
    if (kind === "fault.undone") {
      const ended = faultsByKey.get(key);
      if (ended !== undefined) Object.assign(ended, { undoneAt: t, for: t - ended.at });
      continue;
    }
    const peers = Array.isArray(targets) ? targets.map(String) : peer === undefined ? [] : [peer];
    const verb = kind.slice("fault.".length) as FaultVerb;
    const crash = down.get(peers[0] ?? "");
    if (verb === "restart" && crash !== undefined) {
      Object.assign(crash, { undoneAt: t, for: t - crash.at });
      continue;
    }
    // Skip a fault that is already recorded. In the logs of an interactive session, the same fault
    // event appears once for each affected peer.
    if (faultsByKey.has(key)) continue;
    const { from, ...details } = fields;
    const fault: Writable<FiredFault> = {
      id: `f${key}`,
      planned: `f${key}`,
      at: t,
      verb,
      peers: verb === "link" && Array.isArray(from) ? from.map(String) : peers,
      with: details,
    };
    fired.push(fault);
    faultsByKey.set(key, fault);
    if (verb === "crash" && peers[0] !== undefined) down.set(peers[0], fault);
  }
  return fired;
}

/**
 * Returns a schedule that replays the faults of a run with their actual times, targets and
 * durations. In simulation, running this schedule with the same seed reproduces the run.
 */
export function concretise(schedule: Schedule, fired: readonly FiredFault[]): Schedule {
  // Keep failed faults that had targets, because the fault may have affected some of those peers
  // before it failed.
  const faults = fired.filter(({ failed, peers }) => failed === undefined || peers.length > 0).map(
    (
      { id, at, verb, peers, with: details, for: lasts, undoneAt = Infinity, superseded },
    ): PlannedFault => {
      const span = superseded || undoneAt >= schedule.until ? lasts : undoneAt - at;
      return {
        id,
        when: { at },
        verb,
        // The event of a supervisor's crash lists its peers, but the fault takes no target.
        who: verb === "supervisor" ? [] : peers,
        with: details,
        ...(span !== undefined && { for: span }),
      };
    },
  );
  const { randomFaults: _random, ...rest } = schedule;
  return { ...rest, faults };
}
