import type { ActorContext, AnyRef, RegistryEvent } from "../actor/mod.ts";
import type { Message, News, Offered } from "./messages.ts";
import { LONGEST_NAME } from "./messages.ts";
import type { Offer } from "./offer.ts";
import { Ways } from "./ways.ts";

/** How kinds of events begin that say how an actor is, and not only what it did. */
const STATE = "peer.";

/** The actors of this machine that others may call, and what was told of them. */
export class OwnActors {
  /** How their messages travel while faults of links last. */
  readonly ways: Ways;
  readonly #node: string;
  readonly #machine: string;
  readonly #offer: Offer;
  readonly #tell: (message: Message) => void;
  /** By id, as are their names. */
  readonly #refs = new Map<string, AnyRef>();
  readonly #names = new Map<string, readonly [first: string, ...others: string[]]>();
  /** The last news of each kind, by the actor that it is about. */
  readonly #news = new Map<string, Map<string, News["data"]>>();

  /**
   * @param machine what this machine is called
   * @param tell tells all others
   */
  constructor(ctx: ActorContext, machine: string, offer: Offer, tell: (message: Message) => void) {
    this.ways = new Ways(ctx);
    this.#node = ctx.self.node;
    this.#machine = machine;
    this.#offer = offer;
    this.#tell = tell;
    ctx.registry.watch({ prefix: offer.prefix }, (event) => this.#named(event));
  }

  /** The actor that has the id. */
  get(id: string): AnyRef | undefined {
    return this.#refs.get(id);
  }

  /** The name of the actor that has the id. */
  nameOf(id: string | undefined): string | undefined {
    return id === undefined ? undefined : this.#names.get(id)?.[0];
  }

  /** All of them. */
  get offers(): readonly Offered[] {
    return [...this.#names].map(([id, [name]]) => ({ id, name }));
  }

  /** How they are. */
  get present(): readonly News[] {
    return [...this.#news.values()].flatMap((last) =>
      [...last].map(([kind, data]) => ({ kind, data }))
    );
  }

  /** Tells what happened to the actor `about`. */
  news(about: string, kind: string, data: News["data"]): void {
    if (kind.startsWith(STATE)) {
      const last = this.#news.get(about) ?? new Map();
      last.delete(kind);
      this.#news.set(about, last.set(kind, data));
    }
    this.#tell({ k: "news", kind, data });
  }

  #named(event: RegistryEvent): void {
    if (event.type === "synced") return;
    const { name, ref } = event.entry;
    // Stand-ins live on this very thread, and are offered by their own machines.
    if (ref.node === this.#node) return;
    if (!this.#offer.owns(this.#machine, name) || name.length > LONGEST_NAME) return;
    const { id } = ref;
    const names = this.#names.get(id);
    if (event.type === "registered") {
      this.#refs.set(id, ref);
      this.#names.set(id, names === undefined ? [name] : [...names, name]);
      if (names === undefined) this.#tell({ k: "here", id, name });
      return;
    }
    // Elsewhere it has the first of its names.
    const [next, ...others] = names?.filter((each) => each !== name) ?? [];
    if (next === undefined) {
      this.#refs.delete(id);
      this.#names.delete(id);
    } else this.#names.set(id, [next, ...others]);
    if (name !== names?.[0]) return;
    this.#tell({ k: "gone", id });
    if (next !== undefined) this.#tell({ k: "here", id, name: next });
  }
}
