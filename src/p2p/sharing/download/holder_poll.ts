// Polls for new holders and their chunks, and decides when a download without a source gives up.

import { HOLDER_SAMPLE_SIZE } from "../limits.ts";
import type { SwarmOptions } from "./options.ts";

export const POLL_INTERVAL_MS = 500;

/**
 * The number of fruitless polls after which a stuck download gives up. A known holder may be
 * restarting or may still be downloading, so the download waits longer for it.
 */
const MAX_SEARCHES = { withHolders: 20, withoutHolders: 10 };

interface PolledSwarm {
  /** Aborted when the download ends. */
  readonly signal: AbortSignal;
  /** Adds the holders. Returns whether any of them is new. */
  addAll(holders: readonly string[]): boolean;
  /** Asks up to `max` holders for their chunks. Returns whether any of them has gained chunks. */
  refresh(max: number, isStuck: boolean): Promise<boolean>;
  /** Returns whether any member or any of `named` may still deliver. */
  hasCandidates(named: readonly string[]): boolean;
  wake(): void;
}

/** The only place where a running download looks for holders. */
export class HolderPoll {
  /** The error of the last failed lookup. */
  error: unknown;
  readonly #options: SwarmOptions;
  readonly #swarm: PolledSwarm;
  #timer: Disposable | undefined;
  #isLookingUp = false;
  #isStuck = false;
  #searches = 0;
  #hasFailed = false;

  constructor(options: SwarmOptions, swarm: PolledSwarm) {
    this.#options = options;
    this.#swarm = swarm;
    this.#schedule();
  }

  /** Call this method while no holder can take a request. Returns false if it is time to give up. */
  search(): boolean {
    if (!this.#isStuck) {
      this.#isStuck = true;
      this.#poll();
    }
    return !this.#hasFailed;
  }

  /** Call this method when a request is sent. */
  endSearch(): void {
    this.#isStuck = this.#hasFailed = false;
    this.#searches = 0;
  }

  stop(): void {
    this.#timer?.[Symbol.dispose]();
  }

  #schedule(): void {
    this.stop();
    this.#timer = this.#options.clock.setTimeout(() => this.#poll(), POLL_INTERVAL_MS);
  }

  #poll(): void {
    this.#schedule();
    if (!this.#isStuck) void this.#swarm.refresh(HOLDER_SAMPLE_SIZE, false);
    if (this.#isLookingUp || this.#hasFailed) return;
    this.#isLookingUp = true;
    void (this.#isStuck ? this.#searchOnce() : this.#addCurrentHolders()).finally(() => {
      this.#isLookingUp = false;
      this.#swarm.wake();
    });
  }

  async #addCurrentHolders(): Promise<void> {
    this.#swarm.addAll(await this.#options.currentHolders?.() ?? []);
  }

  async #searchOnce(): Promise<void> {
    const swarm = this.#swarm;
    let named: string[] | undefined;
    try {
      const more = await this.#options.moreHolders?.(swarm.signal);
      named = more && [...more];
    } catch (error) {
      this.error = error;
    }
    const hasAdded = swarm.addAll(named ?? []);
    // The sample doubles each time, so that a download asks every holder before it fails.
    const hasGained = await swarm.refresh(HOLDER_SAMPLE_SIZE * 2 ** this.#searches, true);
    if (!this.#isStuck) return;
    this.#searches = hasAdded || hasGained ? 0 : this.#searches + 1;
    const { withHolders, withoutHolders } = MAX_SEARCHES;
    const max = swarm.hasCandidates(named ?? []) ? withHolders : named ? withoutHolders : 1;
    this.#hasFailed = this.#searches >= max;
  }
}
