// Link and disk fault rules, shared by real threads and the simulation, and a disk wrapper that
// applies them.

import { type Disk, DiskError } from "../../../mod.ts";
import { type DiskAccess, interceptDisk } from "../../../cell/intercept.ts";
import type { LinkFault } from "./api.ts";

/** The combined faults that are active on a one-way link between two threads, real or simulated. */
export interface LinkRule {
  /** The delay added to every message, in milliseconds. */
  readonly delay: number;
  /** The maximum random delay added on top of `delay`, in milliseconds. */
  readonly jitter: number;
  /** The fraction of messages that are lost, from 0 to 1. */
  readonly loss: number;
  /** The fraction of messages that arrive twice, from 0 to 1. */
  readonly duplication: number;
  /** The fraction of messages that later messages may overtake, from 0 to 1. */
  readonly reordering: number;
  /** Whether all messages are dropped. */
  readonly blocked: boolean;
  /** Whether all messages are held back until this fault is removed. */
  readonly held: boolean;
  /**
   * The faults that have `only`, which the other fields do not include.
   *
   * @internal
   */
  readonly selective?: readonly LinkFault[];
}

/** A link rule without faults. */
export const CLEAR: LinkRule = {
  delay: 0,
  jitter: 0,
  loss: 0,
  duplication: 0,
  reordering: 0,
  blocked: false,
  held: false,
};

export function isClear(rule: LinkRule): boolean {
  const { delay, jitter, loss, duplication, reordering, blocked, held } = rule;
  return delay === 0 && jitter === 0 && loss === 0 && duplication === 0 && reordering === 0 &&
    !blocked && !held && !rule.selective?.length;
}

/** The combined faults that are active on a disk, real or simulated. */
export interface DiskRule {
  /** The delay added to every operation, in milliseconds. */
  readonly slow: number;
  /** Whether operations that modify the disk fail with `EIO`. */
  readonly failing: boolean;
  /** Whether operations that need disk space fail with `ENOSPC`. */
  readonly full: boolean;
  /** Whether operations that modify the disk block until this fault is removed. */
  readonly stalled: boolean;
}

/** A disk rule without faults. */
export const SOUND: DiskRule = { slow: 0, failing: false, full: false, stalled: false };

export function hasNoDiskFaults({ slow, failing, full, stalled }: DiskRule): boolean {
  return slow === 0 && !failing && !full && !stalled;
}

interface DiskFaultSource {
  /** Returns the current faults, or `undefined` if there are none. */
  rule(): DiskRule | undefined;
  wait(ms: number): Promise<void>;
  /** Resolves the next time that the faults may have changed. */
  changed(): Promise<void>;
}

/** Without faults, the overhead is one check per operation. */
export function faultyDisk(disk: Disk, state: DiskFaultSource): Disk {
  const faulty = interceptDisk(disk, (method, { verb, access, pathOf }, file) => {
    if (access === undefined) return method;
    return (...args) => {
      if (state.rule() === undefined) return method(...args);
      const path = file ?? pathOf?.(args) ?? args[0] as string;
      return applyDiskFaults(state, access, verb, path).then(() => method(...args));
    };
  });
  return {
    ...faulty,
    async freeSpace(path) {
      const free = await faulty.freeSpace(path);
      return state.rule()?.full === true ? 0 : free;
    },
  };
}

/**
 * Delays a disk operation as the current faults require, and resolves when it may run.
 *
 * @throws DiskError if the disk is failing or full
 */
async function applyDiskFaults(
  state: DiskFaultSource,
  access: DiskAccess,
  operation: string,
  path: string,
): Promise<void> {
  const { slow = 0 } = state.rule() ?? {};
  if (slow > 0) await state.wait(slow);
  if (access === "looks") return;
  while (state.rule()?.stalled === true) await state.changed();
  if (state.rule()?.failing === true) throw new DiskError("EIO", operation, path);
  if (state.rule()?.full === true && access === "grows") {
    throw new DiskError("ENOSPC", operation, path);
  }
}
