// Serves the observer page of an actor system, and samples the system while a page is open.

import { randomBytes } from "node:crypto";
import { errorText, hintOf } from "../../actors/control/errors.ts";
import { toError } from "../../actors/mod.ts";
import type {
  KeysReply,
  KeysRequest,
  ObserverUpdate,
  Snapshot,
} from "../../actors/observer/protocol.ts";
import { LivenessProbe } from "./liveness_probe.ts";
import { type HttpReply, type PageServer, servePage } from "./server.ts";

/** The operations of an observed system that its page needs. */
interface ObservedSystem {
  ping(): Promise<unknown>;
  /** @param find the members of groups that match one of these searches are listed */
  snapshot(find: readonly string[]): Promise<Snapshot>;
  /** Crashes the actor with the given name or ID. Rejects if the system is read-only. */
  crash(actor: string): Promise<unknown>;
  keys(request: KeysRequest): Promise<KeysReply>;
}

const MAX_MATCHING_KEYS = 20;
const MIN_SAMPLE_INTERVAL_MS = 1_000;
/**
 * The interval between snapshots grows by this many milliseconds per row and per actor, because a
 * snapshot of a large system takes more time.
 */
const SAMPLE_INTERVAL_PER_ROW_MS = 0.5;
const SAMPLE_INTERVAL_PER_ACTOR_MS = 0.02;
/** Snapshots include the matches of a search for this long after a page has last sent it. */
const SEARCH_TTL_MS = 2_000;

/**
 * Serves the page on 127.0.0.1 under a secret path.
 *
 * @param options.port the port, or 0 for any free port
 */
export async function openObserverPage(
  system: ObservedSystem,
  { html, port }: { readonly html: string; readonly port: number },
): Promise<PageServer> {
  const probe = new LivenessProbe(() => system.ping());
  const sampler = new Sampler((find) => system.snapshot(find));
  return await servePage(
    {
      get(path, query) {
        if (path === "") return { status: 200, type: "text/html", text: html };
        if (path === "keys") return readKeys(system, query);
        if (path !== "update") return undefined;
        const responding = probe.check();
        const { sequence, snapshot } = sampler.poll(query.getAll("find"));
        const isNew = snapshot !== undefined && query.get("after") !== String(sequence);
        return json({ responding, sequence, ...isNew && { snapshot } } satisfies ObserverUpdate);
      },
      async post(path, actor) {
        if (path !== "crash") return undefined;
        try {
          await system.crash(actor);
          sampler.expire();
          return json({});
        } catch (error) {
          return json({ error: toError(error).message });
        }
      },
    },
    { port, secret: randomBytes(16).toString("base64url") },
  );
}

/** The page can only read, even if the program allows changes. */
function readKeys(system: ObservedSystem, query: URLSearchParams): Promise<HttpReply> {
  const { child = "", key, prefix } = Object.fromEntries(query);
  return system.keys(
    key === undefined
      ? { action: "list", child, prefix, limit: MAX_MATCHING_KEYS }
      : { action: "get", child, key },
  ).then(json, (error) => json({ error: `${errorText(error)}. ${hintOf(error) ?? ""}` }));
}

function json(value: unknown): HttpReply {
  return { status: 200, type: "application/json", text: JSON.stringify(value) };
}

/**
 * Takes snapshots of the actor system on demand. All open browser tabs share the snapshots. A poll
 * returns the latest snapshot immediately and never waits for a new snapshot.
 */
class Sampler {
  readonly #take: ObservedSystem["snapshot"];
  #latest: { sequence: number; snapshot: Snapshot | undefined } = {
    sequence: 0,
    snapshot: undefined,
  };
  /** The searches of all pages, each with the time at which it was last sent. */
  readonly #searches = new Map<string, number>();
  #isSampling = false;
  #requestedAt = -Infinity;

  constructor(take: ObservedSystem["snapshot"]) {
    this.#take = take;
  }

  /** Returns the latest snapshot, and requests the next one if it is due or a search is new. */
  poll(
    searches: readonly string[],
  ): { readonly sequence: number; readonly snapshot: Snapshot | undefined } {
    for (const [search, sentAt] of this.#searches) {
      if (performance.now() - sentAt > SEARCH_TTL_MS) this.#searches.delete(search);
    }
    for (const search of searches) {
      if (!this.#searches.delete(search)) this.expire();
      this.#searches.set(search, performance.now());
    }
    const { actors: rows = [], threads = [] } = this.#latest.snapshot ?? {};
    const intervalMs = Math.max(
      MIN_SAMPLE_INTERVAL_MS,
      rows.length * SAMPLE_INTERVAL_PER_ROW_MS,
      threads.reduce((sum, { actors }) => sum + actors, 0) * SAMPLE_INTERVAL_PER_ACTOR_MS,
    );
    const isDue = performance.now() - this.#requestedAt >= intervalMs;
    if (isDue && !this.#isSampling) void this.#sample();
    return this.#latest;
  }

  /** Makes the next poll request a snapshot. */
  expire(): void {
    this.#requestedAt = -Infinity;
  }

  /** Keeps the previous snapshot on failure. */
  async #sample(): Promise<void> {
    this.#requestedAt = performance.now();
    this.#isSampling = true;
    try {
      const snapshot = await this.#take([...this.#searches.keys()].reverse());
      this.#latest = { sequence: this.#latest.sequence + 1, snapshot };
    } catch {
      // The system is overloaded or shutting down. A later poll tries again.
    } finally {
      this.#isSampling = false;
    }
  }
}
