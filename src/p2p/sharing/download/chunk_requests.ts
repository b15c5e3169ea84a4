// Tracks which holders a download has asked for each chunk, and cancels the requests that lose.

import type { OutstandingRequest } from "./schedule.ts";
import type { SwarmMember } from "./swarm_member.ts";

interface ChunkRequest extends OutstandingRequest {
  readonly controller: AbortController;
  readonly done: Promise<void>;
  /** Set while the received chunk is being written to the partial file. */
  answered: boolean;
  isQueued: boolean;
}

/**
 * The open chunk requests of a download. A chunk normally has one request, and may have more near
 * the end.
 */
export class ChunkRequests {
  readonly #requests = new Set<ChunkRequest>();
  readonly #byIndex = new Map<number, Set<ChunkRequest>>();

  get size(): number {
    return this.#requests.size;
  }

  countFor(index: number): number {
    return this.#byIndex.get(index)?.size ?? 0;
  }

  /**
   * Yields the latest request for each chunk that may be requested once more. The chunk's earlier
   * requests must all wait in upload queues, because several holders can be very slow.
   */
  *duplicable(): Iterable<OutstandingRequest> {
    for (const request of this.#requests) {
      const earlier = [...this.#byIndex.get(request.index)!];
      if (request.answered || earlier.pop() !== request) continue;
      if (!earlier.every(({ isQueued, answered }) => isQueued && !answered)) continue;
      yield { ...request, earlierHolders: earlier.map(({ holder }) => holder) };
    }
  }

  /** Records that the request for chunk `index` that owns `signal` waits in an upload queue. */
  markQueued(index: number, signal: AbortSignal): void {
    for (const request of this.#byIndex.get(index) ?? []) {
      if (request.controller.signal === signal) request.isQueued = true;
    }
  }

  /**
   * Registers a request for chunk `index` and starts `work`, which must not reject.
   *
   * @param member the holder. The request is aborted if the holder is dropped.
   */
  add(
    index: number,
    member: SwarmMember,
    since: number,
    work: (signal: AbortSignal) => Promise<void>,
  ): void {
    const controller = new AbortController();
    const end = member.onEnd((why) => controller.abort(why));
    const done = Promise.resolve().then(() => work(controller.signal))
      .finally(() => end[Symbol.dispose]());
    const request: ChunkRequest = {
      index,
      holder: member.id,
      since,
      controller,
      done,
      answered: false,
      isQueued: false,
    };
    this.#requests.add(request);
    const same = this.#byIndex.get(index);
    if (same === undefined) this.#byIndex.set(index, new Set([request]));
    else same.add(request);
  }

  /** Unregisters the request for chunk `index` that owns `signal`. */
  remove(index: number, signal: AbortSignal): void {
    const same = this.#byIndex.get(index);
    for (const request of same ?? []) {
      if (request.controller.signal !== signal) continue;
      this.#requests.delete(request);
      same!.delete(request);
    }
    if (same?.size === 0) this.#byIndex.delete(index);
  }

  /** Aborts the chunk's other requests. `winner` is the abort signal of the answered request. */
  markAnswered(index: number, winner: AbortSignal, why: unknown): void {
    for (const request of this.#byIndex.get(index) ?? []) {
      if (request.controller.signal === winner) request.answered = true;
      else request.controller.abort(why);
    }
  }

  /** Resolves when all currently open requests have finished. */
  async settled(): Promise<void> {
    await Promise.all([...this.#requests].map(({ done }) => done));
  }
}
