// Polls for new holders and their chunks, and decides when a download without a source gives up.

import { HOLDER_SAMPLE_SIZE } from "../limits.ts";
import type { Swarm } from "./swarm.ts";

export const POLL_INTERVAL_MS = 500;

/**
 * The number of fruitless polls after which a stuck download gives up. A known holder may be
 * restarting or may still be downloading, so the download waits longer for it.
 */
const MAX_SEARCHES = { withHolders: 20, withoutHolders: 10 };

/** The only place where a running download looks for holders. */
export class HolderPoll {
  readonly #swarm: Swarm;
  #timer: Disposable | undefined;
  #lookup: Promise<unknown> | undefined;
  #search: Promise<void> | undefined;
  #isStuck = false;
  #searches = 0;
  #hasFailed = false;

  constructor(swarm: Swarm) {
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
    this.#timer = this.#swarm.options.clock.setTimeout(() => this.#poll(), POLL_INTERVAL_MS);
  }

  #poll(): void {
    this.#schedule();
    if (this.#hasFailed) return;
    if (this.#isStuck && this.#search === undefined) {
      this.#search = this.#searchOnce().finally(() => this.#search = undefined);
      return;
    }
    void this.#swarm.refresh(HOLDER_SAMPLE_SIZE, ({ isPartial }) => isPartial);
    this.#lookup ??= this.#swarm.options.currentHolders?.()
      .then((ids) => ids.forEach((id) => this.#swarm.add(id)))
      .finally(() => this.#lookup = undefined);
  }

  /** May wait long for a tracker or a disconnected holder, while the ordinary polls continue. */
  async #searchOnce(): Promise<void> {
    const swarm = this.#swarm;
    const named = await swarm.options.moreHolders?.(swarm.signal)
      .catch((error: unknown) => void (swarm.lastLoss = error));
    const added = named?.filter((id) => swarm.add(id)) ?? [];
    // The sample doubles each time, so that a download asks every holder before it fails.
    const hasGained = await swarm.refresh(HOLDER_SAMPLE_SIZE * 2 ** this.#searches, () => true);
    if (!this.#isStuck) return;
    this.#searches = added.length > 0 || hasGained ? 0 : this.#searches + 1;
    const { withHolders, withoutHolders } = MAX_SEARCHES;
    // With `listMissing`, the lookup names every member that has a missing chunk.
    const mayGain = swarm.options.listMissing === undefined && swarm.members().length > 0;
    const hasCandidates = mayGain || named?.some((id) => !swarm.isBanned(id));
    this.#hasFailed = this.#searches >= (hasCandidates ? withHolders : named ? withoutHolders : 1);
    swarm.wake();
  }
}
