// Holds a node's tells by name until the name has an owner: after a lookup, or after a restart.

import type { TellOrigin } from "../cell/cell_node.ts";
import { bytesOf, costOf, MAX_HELD_CREDITS } from "../cell/credits.ts";
import { LedgerState } from "../cell/tell_ledger.ts";
import { EncodedArgs } from "../codec/encode.ts";
import type { TellEnvelope } from "../codec/envelope.ts";
import { NO_BUFFERS } from "../codec/transfer.ts";
import { ActorError, StashFullError } from "../errors.ts";
import type { ActorId } from "../ids.ts";
import { followsWithoutAsk, numberTell } from "../refs/call_sequence.ts";
import {
  mergeCallOptions,
  type NamedCallOptions,
  type Sender,
  type UnsentTell,
} from "../refs/make_ref.ts";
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
  /** The actor for which the tells are meant. Any other owner gets them only as its successor. */
  readonly meantFor?: ActorId | undefined;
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
  /** Whether the tells have waited for a restart, or have come back during a shutdown. */
  readonly restart: { isAwaited: boolean };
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
  add(
    resolver: Resolver,
    by: TellOrigin | undefined,
    name: string,
    tell: RelayedTell,
    meantFor?: ActorId,
  ): void {
    const queue = this.#queues.get(name);
    if (queue !== undefined && isFull(queue)) {
      throw new StashFullError(name, tell.method, queue.count);
    }
    const { method, args, options, relay } = tell;
    const source = { lane: `${by?.id} ${by?.state} ${meantFor}`, resolver, by, meantFor };
    this.#enqueue(name, source, { method, args, options, relay, sequence: numberTell() });
  }

  /**
   * Takes back a tell whose receiver has exited without beginning it. A tell by name waits for the
   * next owner, and any other becomes a dead letter with `why`.
   *
   * @param place where the tell was. Tells from different places do not leave together.
   * @param state the state in which the receiver has left its ledger
   */
  takeBack(
    tell: TellEnvelope,
    why: string,
    place: string,
    state: LedgerState,
    transfer: readonly ArrayBuffer[] = NO_BUFFERS,
  ): void {
    const base = this.#base;
    const { to, method, name, sequence, from, meta, args: value, coded, cost } = tell;
    if (name === undefined || base.closed || state === LedgerState.discarded) {
      return base.deadLetter(to, method, why, { isOwed: tell.hasWaited });
    }
    const args = new EncodedArgs({ value, coded, transfer, bytes: bytesOf(cost) });
    const options: NamedCallOptions = {
      name,
      isByName: true,
      ...(from && { from }),
      ...(meta && { meta }),
      ...((tell.isInherited || state === LedgerState.exited) && { isInherited: true }),
    };
    // A tell keeps its order only if it takes as many steps as its sender's asks do.
    const resolver = from === undefined ? base.outside : this.#resolver;
    const lane = `${place} ${to} ${from}`;
    const source = { lane, resolver, previous: { id: to, why }, meantFor: to };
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

  /** Turns the tells that {@linkcode whenSent} covers into dead letters. */
  drop(by: ActorId | undefined): void {
    for (const batch of [...this.#bySender.get(by) ?? []]) this.#drop(batch, "stopped", true);
  }

  dropAll(): void {
    for (const by of [...this.#bySender.keys()]) this.drop(by);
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
    const shutsDown = this.#base.shutdownSequence < Infinity;
    const restart = { isAwaited: previous !== undefined && shutsDown };
    const onWait = (): void => void (restart.isAwaited = true);
    const wait = { method, timeout: Infinity, signal: undefined, sequence, onWait };
    const ended = resolver.resolve(name, previous?.id, { ...wait, kind: "tell" }).then(
      (owner) => this.#send(batch, owner),
      (error) => this.#drop(batch, error instanceof ActorError ? error.code : "noproc"),
    );
    const batch: Batch = { name, source, tells: [], ended, isNew: true, restart };
    void Promise.resolve().then(() => batch.isNew = false);
    this.#bySender.set(by?.id, (this.#bySender.get(by?.id) ?? new Set()).add(batch));
    return batch;
  }

  #send(batch: Batch, owner: ActorId | undefined): void {
    const { names, shutdownSequence } = this.#base;
    const { name, source: { by, previous, meantFor }, restart } = batch;
    const isStranger = meantFor !== undefined && owner !== meantFor && !names.wasAwaited(name);
    if (owner === undefined || owner === previous?.id || isStranger) {
      return this.#drop(batch, previous?.why ?? "noproc");
    }
    const isKeyed = names.isKeyed(name);
    for (const { method, args, options, relay, sequence } of this.#close(batch)) {
      const send: SendTell = (args, options) => {
        try {
          this.#out.tell(by, owner, method, args, options, sequence);
        } catch {
          this.#base.deadLetter(owner, method, "not_cloneable");
        }
      };
      let routed = isKeyed ? addKey(name, options) : options;
      if ((restart.isAwaited || previous !== undefined) && sequence < shutdownSequence) {
        routed = mergeCallOptions(routed, { hasWaited: true });
      }
      if (relay === undefined) send(args, routed);
      else relay(owner, routed, send);
    }
  }

  /** @param isCutShort whether the wait has not ended, so that an owner could still have come */
  #drop(batch: Batch, why: string, isCutShort: boolean = false): void {
    const base = this.#base;
    const to = batch.source.previous?.id ?? placeholderId(batch.name);
    for (const { method, sequence } of this.#close(batch)) {
      const isOwed = (batch.restart.isAwaited || isCutShort) && sequence < base.shutdownSequence;
      base.deadLetter(to, method, why, { isOwed });
    }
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
