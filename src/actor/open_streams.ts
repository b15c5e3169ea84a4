import type { ActorCell } from "./actor_cell.ts";
import type { NodeId } from "./ids.ts";
import { kernelId } from "./ids.ts";
import type { CellHost } from "./cell_host.ts";
import { makeRef } from "./make_ref.ts";
import type { Request } from "./request.ts";

/** A stream that somebody reads, at the end where it comes from. */
export interface OpenStream {
  /** The request that it answers. */
  readonly request: Request;
  readonly items: AsyncIterator<unknown>;
  readonly reader: Disposable;
  /** Settles when the last item that was asked for is on its way: the generator must not go on before, and change it. */
  sent: Promise<void> | undefined;
  /** Whether its reader has asked for an item. */
  begun: boolean;
}

/** Milliseconds that the end of an actor waits where only streams are left that nobody has begun to read. */
const UNREAD = 1_000;

/** The streams that one actor has given and that are not over. */
export class OpenStreams {
  readonly #node: CellHost;
  readonly #cell: ActorCell;
  readonly #open = new Map<string, OpenStream>();
  /** The waits of {@linkcode OpenStreams.whenRead}. */
  readonly #onRead: (() => void)[] = [];
  #patience: Disposable | undefined;

  constructor(node: CellHost, cell: ActorCell) {
    this.#node = node;
    this.#cell = cell;
  }

  /** `request` is answered by a stream, which ends with its reader: the asking actor, or all outside of actors on its node. */
  add(request: Request, items: AsyncIterable<unknown>): void {
    const { replyTo, ask, from } = request;
    if (replyTo === undefined || request.cancelledAt !== undefined) return;
    const reader = makeRef(this.#cell.sender, from ?? kernelId(replyTo), undefined);
    this.#open.set(keyOf(replyTo, ask), {
      request,
      sent: undefined,
      begun: false,
      items: items[Symbol.asyncIterator](),
      reader: this.#node.monitoring.monitor(
        this.#cell,
        reader,
        () => this.giveUp(replyTo, ask, new Error("the reader ended")),
      ),
    });
  }

  /** The stream that answers the ask of that number. */
  get(node: NodeId, ask: number): OpenStream | undefined {
    return this.#open.get(keyOf(node, ask));
  }

  /** It has come to its end. */
  delete({ request, reader }: OpenStream): void {
    this.#open.delete(keyOf(request.replyTo as NodeId, request.ask));
    reader[Symbol.dispose]();
    if (this.#onRead.length > 0) this.#look();
  }

  /** Calls `fn` when no stream is being read any more. */
  whenRead(fn: () => void): void {
    this.#onRead.push(fn);
    this.#look();
  }

  #look(): void {
    const tell = (): void => {
      for (const { begun } of this.#open.values()) if (begun) return;
      for (const fn of this.#onRead.splice(0)) fn();
    };
    this.#patience?.[Symbol.dispose]();
    if (this.#open.size === 0) tell();
    else this.#patience = this.#node.host.clock.setTimeout(tell, UNREAD);
  }

  /** Its reader has enough. */
  giveUp(node: NodeId, ask: number, why: unknown): void {
    const stream = this.get(node, ask);
    if (stream === undefined) return;
    this.delete(stream);
    stream.request.cancel(why, this.#node.host.clock.now());
    // An error that it still throws concerns nobody.
    stream.request.context?.runInAsyncScope(() => stream.items.return?.()?.catch(() => {}));
  }

  /** The actor has ended. */
  close(): void {
    for (const { request } of [...this.#open.values()]) {
      this.giveUp(request.replyTo as NodeId, request.ask, new Error("the actor ended"));
    }
  }
}

function keyOf(node: NodeId, ask: number): string {
  return `${node}:${ask}`;
}

/** Whether a method gave something to be read item by item. */
export function isStream(value: unknown): value is AsyncIterable<unknown> {
  return typeof value === "object" && value !== null && Symbol.asyncIterator in value;
}
