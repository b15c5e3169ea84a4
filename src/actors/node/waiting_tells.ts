// Holds a node's tells by name until the name has an owner: after a lookup, or after a restart.

import type { TellOrigin } from "../cell/cell_node.ts";
import { bytesOf, costOf, MAX_HELD_CREDITS } from "../cell/credits.ts";
import { EncodedArgs } from "../codec/encode.ts";
import type { TellEnvelope } from "../codec/envelope.ts";
import { NO_BUFFERS } from "../codec/transfer.ts";
import { ActorError, StashFullError } from "../errors.ts";
import type { ActorId } from "../ids.ts";
import { followsWithoutAsk, numberTell } from "../refs/call_sequence.ts";
import type { NamedCallOptions, Sender, UnsentTell } from "../refs/make_ref.ts";
import { addKey, placeholderId } from "../refs/name_refs.ts";
import type { MessagesOut } from "./messages_out.ts";
import type { NodeBase } from "./node_base.ts";

type Resolver = Pick<Sender, "resolve">;

/** Sends a tell whose receiver is known. */
export type SendTell = (args: UnsentTell["args"], options: NamedCallOptions) => void;

export interface RelayedTell extends UnsentTell {
  /** Decides when the tell leaves, once the name has an owner. By default, it leaves at once. */
  readonly relay?: ((to: ActorId, options: NamedCallOptions, send: SendTell) => void) | undefined;
}

interface WaitingTell extends RelayedTell {
  readonly sequence: number;
}

/** Where the tells of a batch come from. */
interface Source {
  /** Tells share a batch only if they have the same lane. */
  readonly lane: string;
  readonly resolver: Resolver;
  readonly by?: TellOrigin | undefined;
  /** The owner that has exited without beginning the tells, and the `why` of their dead letters. */
  readonly previous?: { readonly id: ActorId; readonly why: string };
}

/** Consecutive tells that share one lookup. */
interface Batch {
  readonly name: string;
  readonly source: Source;
  /** Emptied when the tells are sent or dropped. */
  readonly tells: WaitingTell[];
  /** Resolves when the lookup has ended. */
  readonly ended: Promise<void>;
  /** Whether the code that began the lookup is still running. */
  isNew: boolean;
}

/** The tells that wait for one name. */
interface NameQueue {
  readonly batches: Set<Batch>;
  /** The latest batch of each lane. */
  readonly latest: Map<string, Batch>;
  count: number;
  credits: number;
}

export class WaitingTells {
  readonly #base: NodeBase;
  readonly #out: Pick<MessagesOut, "tell">;
  readonly #resolver: Resolver;
  readonly #queues = new Map<string, NameQueue>();
  readonly #bySender = new Map<ActorId | undefined, Set<Batch>>();

  /** @param resolver finds the successor for the tell of an actor, which may have exited */
  constructor(base: NodeBase, out: Pick<MessagesOut, "tell">, resolver: Resolver) {
    this.#base = base;
    this.#out = out;
    this.#resolver = resolver;
  }

  /**
   * Sends `tell` once `name` has an owner, even if `by` exits during the lookup.
   *
   * @throws StashFullError if too many tells wait for the name
   */
  add(resolver: Resolver, by: TellOrigin | undefined, name: string, tell: RelayedTell): void {
    const queue = this.#queues.get(name);
    if (queue !== undefined && isFull(queue)) {
      throw new StashFullError(name, tell.method, queue.count);
    }
    const { method, args, options, relay } = tell;
    const source = { lane: `${by?.id} ${by?.state}`, resolver, by };
    this.#enqueue(name, source, { method, args, options, relay, sequence: numberTell() });
  }

  /**
   * Takes back a tell whose receiver has exited without beginning it. A tell by name waits for the
   * next owner, and any other becomes a dead letter with `why`.
   *
   * @param place where the tell was. Those that never left this node are newer than those that did.
   */
  takeBack(
    { to, method, name, sequence, from, meta, args: value, coded, cost }: TellEnvelope,
    why: string,
    place: "receiver" | "sender",
    transfer: readonly ArrayBuffer[] = NO_BUFFERS,
  ): void {
    if (name === undefined || this.#base.closed) return this.#base.deadLetter(to, method, why);
    const args = new EncodedArgs({ value, coded, transfer, bytes: bytesOf(cost) });
    const options: NamedCallOptions = { name, isByName: true, ...(meta && { meta }) };
    // A tell keeps its order only if it takes as many steps as its sender's asks do.
    const resolver = from === undefined ? this.#base.outside : this.#resolver;
    const source = { lane: `${place} ${to} ${from}`, resolver, previous: { id: to, why } };
    this.#enqueue(name, source, { method, args, options, sequence: sequence as number });
  }

  /**
   * Returns a promise that resolves when the waiting tells of `by` have left, or undefined if there
   * are none. Without `by`, it covers the returned tells and those from outside actors.
   */
  whenSent(by: ActorId | undefined): Promise<unknown> | undefined {
    const batches = this.#bySender.get(by);
    return batches && Promise.all([...batches].map(({ ended }) => ended));
  }

  /** Turns the tells that {@linkcode whenSent} covers into dead letters, and returns them. */
  drop(by: ActorId | undefined): { readonly to: ActorId; readonly count: number }[] {
    return [...this.#bySender.get(by) ?? []].map((batch) => ({
      to: batch.source.previous?.id ?? placeholderId(batch.name),
      count: this.#drop(batch, "stopped"),
    }));
  }

  #enqueue(name: string, source: Source, tell: WaitingTell): void {
    let queue = this.#queues.get(name);
    if (queue === undefined) {
      queue = { batches: new Set(), latest: new Map(), count: 0, credits: 0 };
      this.#queues.set(name, queue);
    }
    let batch = queue.latest.get(source.lane);
    if (batch === undefined || !this.#canJoin(batch, tell)) {
      batch = this.#open(name, source, tell);
      queue.batches.add(batch);
      queue.latest.set(source.lane, batch);
    }
    batch.tells.push(tell);
    queue.count++;
    queue.credits += creditsOf(tell);
  }

  /** The answer to an earlier lookup may predate an owner that the sender knows about. */
  #canJoin({ name, tells, isNew }: Batch, { sequence }: WaitingTell): boolean {
    return followsWithoutAsk(tells.at(-1)!.sequence, sequence) &&
      (isNew || this.#base.names.awaitsOwner(name));
  }

  #open(name: string, source: Source, { method, sequence }: WaitingTell): Batch {
    const { resolver, by, previous } = source;
    const wait = { method, timeout: Infinity, signal: undefined, sequence, kind: "tell" } as const;
    const ended = resolver.resolve(name, previous?.id, wait).then(
      (owner) => this.#send(batch, owner),
      (error) => void this.#drop(batch, error instanceof ActorError ? error.code : "noproc"),
    );
    const batch: Batch = { name, source, tells: [], ended, isNew: true };
    void Promise.resolve().then(() => batch.isNew = false);
    this.#bySender.set(by?.id, (this.#bySender.get(by?.id) ?? new Set()).add(batch));
    return batch;
  }

  #send(batch: Batch, owner: ActorId | undefined): void {
    const { name, source: { by, previous } } = batch;
    if (previous !== undefined && (owner === undefined || owner === previous.id)) {
      return void this.#drop(batch, previous.why);
    }
    const to = owner ?? placeholderId(name);
    const isKeyed = this.#base.names.isKeyed(name);
    for (const { method, args, options, relay, sequence } of this.#close(batch)) {
      const send: SendTell = (args, options) => {
        try {
          this.#out.tell(by, to, method, args, options, sequence);
        } catch {
          this.#base.deadLetter(to, method, "not_cloneable");
        }
      };
      const routed = isKeyed ? addKey(name, options) : options;
      if (relay === undefined) send(args, routed);
      else relay(to, routed, send);
    }
  }

  #drop(batch: Batch, why: string): number {
    const to = batch.source.previous?.id ?? placeholderId(batch.name);
    const tells = this.#close(batch);
    for (const { method } of tells) this.#base.deadLetter(to, method, why);
    return tells.length;
  }

  /** Removes `batch`, and returns its tells. */
  #close(batch: Batch): WaitingTell[] {
    const { name, source: { lane, by } } = batch;
    const queue = this.#queues.get(name);
    if (!queue?.batches.delete(batch)) return [];
    if (queue.batches.size === 0) this.#queues.delete(name);
    if (queue.latest.get(lane) === batch) queue.latest.delete(lane);
    const own = this.#bySender.get(by?.id)!;
    own.delete(batch);
    if (own.size === 0) this.#bySender.delete(by?.id);
    const tells = batch.tells.splice(0);
    queue.count -= tells.length;
    for (const tell of tells) queue.credits -= creditsOf(tell);
    return tells;
  }
}

/** A single loop has no limit, because the owner may turn out to run in this thread. */
function isFull({ credits, batches }: NameQueue): boolean {
  if (credits < MAX_HELD_CREDITS) return false;
  const [oldest] = batches;
  return !oldest!.isNew;
}

function creditsOf({ args }: WaitingTell): number {
  return Array.isArray(args) ? 1 : costOf(args.encoded.bytes);
}
