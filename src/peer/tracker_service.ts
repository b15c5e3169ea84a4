import type { ActorContext, ActorRef, Monitor } from "../actor/mod.ts";
import type { Announcement, Applied, CatalogueEntry } from "../sharing/mod.ts";
import {
  BadMessageError,
  Catalogue,
  foldersOf,
  nextTurn,
  readAnnouncement,
  search,
} from "../sharing/mod.ts";
import { NotTrackerError } from "./errors.ts";
import type { FindAnswer, Found, PageAnswer, PeerProtocol } from "./protocol.ts";

/**
 * The catalogue that a peer keeps from its time as tracker for the next one: where trackers change often, as on a busy machine, none would ever
 * be told all of many files.
 */
export class TrackerMemory {
  readonly catalogue: Catalogue = new Catalogue();
  /** The lives of peers that the catalogue knows of, by the ids of their refs. */
  readonly lives: Map<string, string> = new Map();
}

/** The tracker's part of a peer: it is there only while the peer is tracker, for one epoch. */
export class TrackerService implements Disposable {
  readonly epoch: number;
  readonly #ctx: ActorContext;
  readonly #peer: string;
  readonly #catalogue: Catalogue;
  readonly #lives: Map<string, string>;
  readonly #watched = new Map<string, Monitor>();
  readonly #living: () => string[];
  /** How often peers came or went. */
  #comings = 0;
  #complete = false;
  #sweeping = false;
  #closed = false;

  /** @param living the peers that are up, this one among them */
  constructor(
    ctx: ActorContext,
    peer: string,
    epoch: number,
    living: () => string[],
    { catalogue, lives }: TrackerMemory,
  ) {
    this.#catalogue = catalogue;
    this.#lives = lives;
    this.#living = living;
    this.#ctx = ctx;
    this.#peer = peer;
    this.epoch = epoch;
    catalogue.beginAnew();
    this.#forgetDead();
  }

  /** @throws NotTrackerError if the question is for another epoch's tracker */
  check(epoch: number): void {
    if (epoch !== this.epoch) throw new NotTrackerError(this.#peer, epoch, this.epoch);
  }

  /**
   * Takes what `from` announces. Its death takes its files out again.
   *
   * @throws BadMessageError, TooManyError; nothing is changed then
   */
  announce(from: string, ref: ActorRef<PeerProtocol>, message: unknown): Applied {
    const announcement = readAnnouncement(message, from);
    // Another life of it, whose versions begin anew. A peer that lost its disk counts its lives anew, too: which one is the
    // later is known for certain only once the other has ended, and the peer tries again until then.
    if (this.#lives.get(from) !== ref.id && !this.#watched.has(from)) {
      this.#catalogue.removePeer(from);
    }
    const applied = this.#catalogue.apply(announcement);
    this.#sweep();
    if (applied.kind !== "applied") return applied;
    this.#lives.set(from, ref.id);
    this.#watch(from, ref, announcement);
    return applied;
  }

  /** The tracker's own files need no message. */
  own(announcement: Announcement): Applied {
    const applied = this.#catalogue.apply(announcement);
    this.noteComplete();
    return applied;
  }

  #watch(from: string, ref: ActorRef<PeerProtocol>, { incarnation }: Announcement): void {
    if (this.#watched.get(from)?.ref.id === ref.id) return;
    this.#watched.get(from)?.[Symbol.dispose]();
    this.#watched.set(
      from,
      this.#ctx.monitor(ref, () => {
        this.#watched.delete(from);
        if (!this.#catalogue.removePeer(from, incarnation)) return;
        this.#sweep();
        this.#ctx.emit("catalogue.removed", { peer: this.#peer, epoch: this.epoch, gone: from });
      }),
    );
  }

  /** Forgets those whose end nobody here has heard of. */
  #forgetDead(): void {
    const living = new Set(this.#living());
    for (const { peerId } of this.#catalogue.peers()) {
      if (living.has(peerId) || this.#watched.has(peerId)) continue;
      this.#catalogue.removePeer(peerId);
      this.#lives.delete(peerId);
    }
    this.#sweep();
  }

  /** Forgets what peers had that are gone, some files in each turn: votes and heartbeats come in between. */
  #sweep(): void {
    if (this.#sweeping || !this.#catalogue.sweep()) return;
    this.#sweeping = true;
    void nextTurn(this.#ctx.clock).then(() => {
      this.#sweeping = false;
      if (!this.#closed) this.#sweep();
    });
  }

  /** Whether all living peers have told all they have. */
  get #isComplete(): boolean {
    return this.#catalogue.completeness(this.#living()).missing.length === 0;
  }

  /** Peers came or went. */
  peersChanged(): void {
    this.#comings++;
    this.#forgetDead();
    this.noteComplete();
  }

  /** Tells once that it is complete. */
  noteComplete(): void {
    if (this.#complete || !this.#isComplete) return;
    this.#complete = true;
    const files = this.#catalogue.size;
    this.#ctx.emit("catalogue.complete", { peer: this.#peer, epoch: this.epoch, files });
  }

  get names(): number {
    return this.#catalogue.size;
  }

  get announced(): string[] {
    return this.#catalogue.peers().filter(({ complete }) => complete).map(({ peerId }) => peerId);
  }

  find(query: unknown): FindAnswer {
    const { by, entries } = search(this.#catalogue, query);
    return { by, found: flatten(entries), ...this.#known };
  }

  /** A page of the catalogue, by name; only names that begin with `prefix`. */
  page(after: string, prefix?: string): PageAnswer {
    const { entries, more } = this.#catalogue.list(
      textOf(after, "after"),
      undefined,
      textOf(prefix ?? "", "prefix"),
    );
    const last = entries.at(-1)?.name ?? after;
    const above = after === ""
      ? foldersOf(prefix ?? "").flatMap((name) => this.#catalogue.get(name) ?? [])
      : [];
    const folders = flatten(above).filter(({ kind }) => kind === "folder" || kind === "refused");
    return {
      found: [...folders, ...flatten(entries)],
      more,
      last,
      ...this.#known,
      changes: this.changes,
    };
  }

  get #known(): Pick<FindAnswer, "complete" | "listed"> {
    return { complete: this.#isComplete, listed: this.#catalogue.hasAllNames(this.#living()) };
  }

  get changes(): number {
    return this.#catalogue.changes + this.#comings;
  }

  holders(fileId: string): string[] {
    return this.#catalogue.holders(fileId);
  }

  [Symbol.dispose](): void {
    this.#closed = true;
    for (const monitor of this.#watched.values()) monitor[Symbol.dispose]();
    this.#watched.clear();
  }
}

function textOf(value: unknown, where: string): string {
  if (typeof value === "string") return value;
  throw new BadMessageError(where, value, "a text");
}

function flatten(entries: readonly CatalogueEntry[]): Found[] {
  return entries.flatMap(({ name, versions }) => versions.map((version) => ({ name, ...version })));
}
