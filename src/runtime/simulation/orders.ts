// How much a search has seen: the different orders in which actors heard their messages, and whether new ones still come.
import { counted } from "../../actor/counted.ts";

/** Orders that are told apart at most; each beyond counts as a new one. */
const MOST = 1_000_000;

/** What the worlds of a search have come to. */
export interface Seen {
  readonly worlds: number;
  /** Different orders of messages and timers, as each actor and the test heard them. */
  readonly orders: number;
  /** The chance that one more world has a new order, 0 to 1: the part of the worlds whose order came once (Good and Turing). */
  readonly unseen: number;
}

/** Counts the orders of worlds. */
export class Orders {
  readonly #times = new Map<number, number>();
  #worlds = 0;
  #orders = 0;
  #once = 0;

  /** One more world, with the hash of its order. */
  add(order: number): void {
    const times = (this.#times.get(order) ?? 0) + 1;
    if (times > 1 || this.#times.size < MOST) this.#times.set(order, times);
    this.#worlds++;
    if (times === 1) [this.#orders, this.#once] = [this.#orders + 1, this.#once + 1];
    if (times === 2) this.#once--;
  }

  get seen(): Seen {
    const worlds = this.#worlds;
    return { worlds, orders: this.#orders, unseen: worlds === 0 ? 1 : this.#once / worlds };
  }

  /** Whether one world in `of` at most has a new order. It takes three times as many to see what is that rare. */
  areRare(of: number): boolean {
    return this.#worlds >= 3 * of && this.#once * of <= this.#worlds;
  }
}

/** `36 different orders of messages; 1 world in 50 has a new one` */
export function ordersText({ worlds, orders, unseen }: Seen): string {
  const rest = unseen === 0
    ? "each came more than once"
    : unseen > 0.5
    ? "most worlds have a new one"
    : `1 world in ${Math.round(1 / unseen)} has a new one`;
  return `${counted(orders, "different order")} of messages${worlds > 1 ? `; ${rest}` : ""}`;
}
