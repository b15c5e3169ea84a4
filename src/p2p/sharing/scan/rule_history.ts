// Keeps the previous ignore rules in force while a `.troupeignore` file is being saved.

import { sleep } from "../../../actors/clock.ts";
import { ignoreDiskError } from "../../../actors/disk.ts";
import type { Clock, Disk } from "../../../actors/mod.ts";
import { MAX_QUIET_MS, MIN_QUIET_MS } from "./index_entry.ts";

/** Without this margin, a timer that fires slightly early would cause a second wait. */
const TIMER_MARGIN_MS = 20;

/** The state of one `.troupeignore` file. */
interface RulesState {
  /** The patterns from the last time that the file counted as completely saved. */
  readonly accepted: readonly string[];
  /** A change that may not be completely saved yet, with the time when it was first seen. */
  pending?: { readonly fingerprint: string; readonly since: number };
}

/** The previous patterns of a changed rules file, which temporarily apply with the new ones. */
interface HeldRules {
  readonly patterns: readonly string[];
  /** The delay before the `.troupeignore` file must be read again, in milliseconds. */
  readonly waitMs: number;
}

/**
 * Remembers the rules files of a peer's shares between scans. A rules file can be empty, incomplete
 * or absent in the middle of a save. Stricter rules therefore apply at once, but the previous rules
 * also apply until the file has stayed unchanged for {@linkcode MIN_QUIET_MS}.
 */
export class RuleHistory {
  /** Set after the first scan, when this history knows every rules file that has patterns. */
  isPrimed = false;
  readonly #disk: Disk;
  readonly #clock: Clock;
  /** The state of each rules file, by its path. */
  readonly #files = new Map<string, RulesState>();

  constructor(ports: { readonly disk: Disk; readonly clock: Clock }) {
    this.#disk = ports.disk;
    this.#clock = ports.clock;
  }

  /**
   * Pauses the first scan briefly if the `.troupeignore` file at `path` is empty and was just
   * modified. An editor may be in the middle of saving it, and there are no earlier patterns to
   * fall back on yet.
   */
  async waitIfEmptied(path: string): Promise<void> {
    const stat = this.isPrimed ? undefined : await this.#disk.stat(path).catch(ignoreDiskError);
    if (stat?.size !== 0) return;
    const age = Math.abs(this.#clock.wall() - stat.mtime);
    if (age < MIN_QUIET_MS) {
      await sleep(this.#clock, MIN_QUIET_MS - age, new AbortController().signal);
    }
  }

  /**
   * Records the patterns that a scan has read, and returns the previous patterns if they still apply.
   *
   * @param patterns empty if the file does not exist
   */
  async update(path: string, patterns: readonly string[]): Promise<HeldRules | undefined> {
    const state = this.#files.get(path);
    if (state !== undefined && !onlyAddsExclusions(state.accepted, patterns)) {
      const waitMs = await this.#remainingWait(path, state, patterns);
      if (waitMs > 0) return { patterns: state.accepted, waitMs: waitMs + TIMER_MARGIN_MS };
    }
    if (patterns.length === 0) this.#files.delete(path);
    else this.#files.set(path, { accepted: patterns });
    return undefined;
  }

  /** Returns how long the previous patterns still apply, in ms. 0 or less accepts the change. */
  async #remainingWait(
    path: string,
    state: RulesState,
    patterns: readonly string[],
  ): Promise<number> {
    const stat = await this.#disk.stat(path).catch(ignoreDiskError);
    const fingerprint = JSON.stringify([patterns, stat?.mtime, stat?.ctime]);
    const now = this.#clock.now();
    // Measure the quiet time locally, because a network drive's timestamps come from another clock.
    if (state.pending?.fingerprint !== fingerprint) state.pending = { fingerprint, since: now };
    const quietMs = now - state.pending.since;
    if (quietMs < MIN_QUIET_MS || quietMs >= MAX_QUIET_MS) return MIN_QUIET_MS - quietMs;
    // Keep waiting while a program has the file open for writing. A slow command whose output is
    // redirected to the file can leave it empty for a long time.
    const folder = path.replace(/[^/\\]*$/, "");
    const open = await this.#disk.openForWriting?.([folder]).catch(ignoreDiskError);
    return open?.has(path) === true ? MIN_QUIET_MS : 0;
  }
}

/** A pattern that starts with `!` is not an exclusion. */
function onlyAddsExclusions(before: readonly string[], after: readonly string[]): boolean {
  return before.every((pattern, i) => pattern === after[i]) &&
    after.slice(before.length).every((pattern) => !pattern.startsWith("!"));
}
