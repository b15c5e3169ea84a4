// Delivers a tell to the successor of its receiver, as a network delivers a datagram to whichever
// process has the address.

import type { TellEnvelope } from "../../actors/codec/envelope.ts";
import type { NodeId } from "../../actors/ids.ts";
import { CallbackEvent, type ThreadLoop } from "../thread_loop.ts";
import type { World } from "../world.ts";
import { Arrival, type NetworkMessage } from "./network.ts";

interface Flight {
  /** The virtual time of the arrival. */
  readonly at: number;
  readonly message: NetworkMessage;
}

/** Follows the tells by name that are on their way when the thread of their receiver exits. */
export class OldMessages {
  readonly #world: World;
  readonly #findSuccessor: (node: NodeId) => ThreadLoop | undefined;
  readonly #receive: (message: NetworkMessage) => void;
  readonly #flights = new Map<NodeId, Flight[]>();

  /** @param findSuccessor returns the running thread that has the name of an exited thread */
  constructor(
    world: World,
    findSuccessor: (node: NodeId) => ThreadLoop | undefined,
    receive: (message: NetworkMessage) => void,
  ) {
    this.#world = world;
    this.#findSuccessor = findSuccessor;
    this.#receive = receive;
  }

  /** Records that `message` will arrive at a running thread at the time `at`. */
  follow(at: number, message: NetworkMessage): void {
    if (listNamedTells(message).length === 0) return;
    this.#flights.set(message.to, [...this.#listFlights(message.to), { at, message }]);
  }

  threadExited(node: NodeId): void {
    for (const { at, message } of this.#listFlights(node)) this.redirect(at, message);
    this.#flights.delete(node);
  }

  /** Delivers the tells of a message for an exited thread, if a successor runs at the time `at`. */
  redirect(at: number, message: NetworkMessage): void {
    const tells = listNamedTells(message);
    if (tells.length === 0) return;
    const deliver = (): void => {
      const loop = this.#findSuccessor(message.to);
      if (loop === undefined) return;
      const envelopes = tells.flatMap((tell) => readdress(tell, loop) ?? []);
      if (envelopes.length === 0) return;
      const old = { envelopes, from: message.from, to: loop.node };
      this.#world.at(at, new Arrival(loop, old, this.#receive));
    };
    this.#world.at(at, new CallbackEvent(undefined, "an old message arrives", deliver));
  }

  #listFlights(node: NodeId): Flight[] {
    return this.#flights.get(node)?.filter(({ at }) => at > this.#world.now) ?? [];
  }
}

function listNamedTells({ envelopes }: NetworkMessage): TellEnvelope[] {
  return envelopes.filter((each): each is TellEnvelope =>
    each.kind === "tell" && each.name !== undefined
  );
}

/** The sender has given up the tell, so the copy has no ledger, uses no credits and never returns. */
function readdress(tell: TellEnvelope, loop: ThreadLoop): TellEnvelope | undefined {
  const { name, method, args, coded, meta } = tell;
  const cell = loop.actors?.cells.find((each) => each.name === name);
  return cell && { kind: "tell", to: cell.id, method, args, coded, meta, cost: 0 };
}
