// Holds a node's calls by name until the name has an owner: after a lookup, or after a restart.
//
// Each name has one line. When the last lookup of a line ends, all of its calls leave in one
// synchronous step, in the order in which they were first made, and each in its own async context.

import { type AsyncContext, leaveScope } from "../cell/async_context.ts";
import type { TellOrigin } from "../cell/cell_node.ts";
import { costOf, MAX_HELD_CREDITS } from "../cell/credits.ts";
import type { Abortable } from "../cell/lifetime.ts";
import { Request } from "../cell/request.ts";
import { LedgerState } from "../cell/tell_ledger.ts";
import type { TellEnvelope } from "../codec/envelope.ts";
import { NO_BUFFERS } from "../codec/transfer.ts";
import { ActorError, AskAbortedError, StashFullError } from "../errors.ts";
import type { ActorId } from "../ids.ts";
import { numberCall } from "../refs/call_sequence.ts";
import {
  mergeCallOptions,
  type Sender,
  type UnsentTell,
  type WaitOptions,
} from "../refs/make_ref.ts";
import { addKey, placeholderId } from "../refs/name_refs.ts";
import { waitWithin } from "../refs/wait_within.ts";
import type { MessagesOut } from "./messages_out.ts";
import type { NodeBase } from "./node_base.ts";

/** A call that has never had a receiver, or an ask that has come back. */
interface UnsentCall {
  /** The call's position among the calls that its thread has made to names. */
  readonly sequence: number;
  readonly context: AsyncContext;
  readonly method: string;
  /** The credits that count toward the limit of the line. Asks have a limit of their own. */
  readonly cost: number;
  send(owner: ActorId, hasWaited: boolean): void;
}

/** Each crash returns all tells in a mailbox, so a returned tell needs no closure. */
interface ReturnedTell extends Omit<UnsentCall, "send"> {
  readonly envelope: TellEnvelope;
  readonly transfer: readonly ArrayBuffer[];
}

type WaitingCall = UnsentCall | ReturnedTell;

/** Where the calls of a batch come from. */
interface Source {
  /** Tells can share a batch only if they have the same lane. An ask has none. */
  readonly lane?: string;
  /** The sending actor, whose exit waits for the tells. */
  readonly by?: ActorId | undefined;
  /** The owner that has exited without beginning the calls. */
  readonly previous?: ActorId | undefined;
  /** The actor for which the tells are meant. Any other owner gets them only as its successor. */
  readonly meantFor?: ActorId | undefined;
  /** The `why` of the dead letters if the name gets no owner. */
  readonly why?: string;
}

/** The calls that share one lookup: an ask, or any number of tells. */
interface Batch extends Source {
  readonly line: Line;
  readonly calls: WaitingCall[];
  /** Resolves when the calls have left or failed. For an ask, it rejects with the failure. */
  readonly ended: PromiseWithResolvers<ActorId | undefined>;
  /** Whether the code that began the lookup is still running. */
  isNew: boolean;
  /** Whether the tells have waited for a restart, or have come back during a shutdown. */
  awaitsRestart: boolean;
}

interface Line {
  readonly name: string;
  readonly batches: Set<Batch>;
  /** The latest batch of each lane. */
  readonly latest: Map<string, Batch>;
  /** The number of lookups, and of other reasons for which the calls cannot leave yet. */
  pending: number;
  /** The most recent result. An earlier lookup may have found an actor that was stopping. */
  owner: ActorId | undefined;
  expectsAsks: boolean;
  credits: number;
}

export class WaitingCalls {
  readonly #base: NodeBase;
  readonly #out: Pick<MessagesOut, "tell" | "postTell">;
  readonly #closing: Abortable;
  readonly #lines = new Map<string, Line>();
  readonly #tellsBySender = new Map<ActorId | undefined, Set<Batch>>();
  #lastReturned: Source & { readonly sender: Sender | undefined } | undefined;

  /** @param closing aborted when the node closes */
  constructor(base: NodeBase, out: Pick<MessagesOut, "tell" | "postTell">, closing: Abortable) {
    this.#base = base;
    this.#out = out;
    this.#closing = closing;
  }

  /** Returns the cached owner of `name`, unless a call to it would overtake a waiting call. */
  findCached(name: string): ActorId | undefined {
    return this.#lines.size > 0 && this.#lines.has(name) ? undefined : this.#base.names.known(name);
  }

  /** Implements `Sender.resolve()` for a sender whose exit aborts `life`. */
  resolve(
    name: string,
    previous: ActorId | undefined,
    options: WaitOptions | undefined,
    life: Abortable,
  ): Promise<ActorId | undefined> {
    const { names, contexts, deadlines } = this.#base;
    const lookup = names.resolve(name, previous, options, life);
    if (options?.ask === undefined) return lookup;
    const batch = this.#open(name, { previous });
    const { method, ask: { sequence, send } } = options;
    batch.calls.push({ sequence, context: contexts.current(), method, cost: 0, send });
    this.#follow(batch, lookup, () => {
      waitWithin(deadlines, name, options, batch.ended.promise)
        .catch((error) => this.#fail(batch, error));
    });
    return batch.ended.promise;
  }

  /**
   * Called when an ask to `name` fails because its receiver has exited. The ask returns through
   * promises, so later calls wait for it until the next iteration of the event loop.
   */
  expectAsk(name: string): void {
    const line = this.#lineOf(name);
    if (line.expectsAsks) return;
    line.expectsAsks = true;
    line.pending++;
    this.#base.host.yield(() => {
      line.expectsAsks = false;
      this.#advance(line);
    });
  }

  /**
   * Sends `tell` once `name` has an owner, even if the actor `by` exits during the lookup.
   *
   * @throws StashFullError if too many tells wait for the name
   */
  addTell(
    sender: Sender,
    by: TellOrigin | undefined,
    name: string,
    { method, args, options }: UnsentTell,
    meantFor?: ActorId,
  ): void {
    const base = this.#base;
    const line = this.#lines.get(name);
    if (line !== undefined && isFull(line)) {
      throw new StashFullError(name, method, countTells(line));
    }
    const sequence = numberCall();
    const send = (owner: ActorId, hasWaited: boolean): void => {
      let routed = base.names.isKeyed(name) ? addKey(name, options) : options;
      if (hasWaited) routed = mergeCallOptions(routed, { hasWaited });
      try {
        if (by === undefined) sender.tell(owner, method, args, routed, sequence);
        else this.#out.tell(by, owner, method, args, routed, sequence);
      } catch {
        base.deadLetter(owner, method, "not_cloneable");
      }
    };
    const source = { lane: `${by?.id} ${meantFor}`, by: by?.id, meantFor };
    const [context, cost] = [base.contexts.current(), costOf(args.encoded.bytes)];
    this.#enqueue(name, source, sender, { sequence, context, method, cost, send });
  }

  /**
   * Takes back a tell whose receiver has exited without beginning it. A tell by name waits for the
   * next owner, and any other becomes a dead letter with `why`.
   *
   * @param state the state in which the receiver has left its ledger
   */
  takeBack(
    tell: TellEnvelope,
    why: string,
    state: LedgerState,
    transfer: readonly ArrayBuffer[] = NO_BUFFERS,
    context: AsyncContext = this.#base.contexts.empty(),
  ): void {
    const base = this.#base;
    const { to, method, name, sequence, from, cost } = tell;
    if (name === undefined || base.closed || state === LedgerState.discarded) {
      return base.deadLetter(to, method, why, { isOwed: tell.hasWaited, indirect: tell.indirect });
    }
    const envelope = copyForSuccessor(tell, state === LedgerState.exited);
    // The sending actor may have exited. In a simulation, time advances for a call of the test.
    const sender = from === undefined ? base.outside : undefined;
    const returned = { sequence: sequence!, context, method, cost, envelope, transfer };
    this.#enqueue(name, this.#sourceOfReturned(to, why, sender), sender, returned);
  }

  /** Reuses the previous result if it fits, because a new lane would have to be hashed. */
  #sourceOfReturned(to: ActorId, why: string, sender: Sender | undefined): Source {
    const last = this.#lastReturned;
    if (last?.previous === to && last.why === why && last.sender === sender) return last;
    const lane = `${why} ${to} ${sender !== undefined}`;
    this.#lastReturned = { lane, previous: to, meantFor: to, why, sender };
    return this.#lastReturned;
  }

  #resend({ envelope, transfer, context }: ReturnedTell, owner: ActorId, hasWaited: boolean): void {
    const { id, cells, host } = this.#base;
    envelope.to = owner;
    if (hasWaited) envelope.hasWaited = true;
    const cell = cells.get(owner);
    if (cell === undefined) {
      return context.runInAsyncScope(() => this.#out.postTell(envelope, transfer, undefined));
    }
    host.onPosting?.(id, envelope, undefined);
    cell.offer(Request.unpack(envelope, id, Infinity, context));
  }

  /**
   * Returns a promise that resolves when the waiting tells of `by` have left, or undefined if there
   * are none. Without `by`, it covers the tells that have come back and those from outside actors.
   */
  whenSent(by: ActorId | undefined): Promise<unknown> | undefined {
    const batches = this.#tellsBySender.get(by);
    return batches && Promise.all([...batches].map(({ ended }) => ended.promise));
  }

  hasTellsOf(by: ActorId): boolean {
    return this.#tellsBySender.has(by);
  }

  /** Turns the tells that {@linkcode whenSent} covers into dead letters. */
  dropTells(by: ActorId | undefined): void {
    for (const batch of this.#tellsBySender.get(by) ?? []) this.#drop(batch, "stopped", true);
  }

  dropAllTells(): void {
    for (const by of this.#tellsBySender.keys()) this.dropTells(by);
  }

  /** Removes the tells that have come back, and returns each with the `why` of its dead letter. */
  takeReturnedTells(): { readonly tell: TellEnvelope; readonly why: string }[] {
    return [...this.#tellsBySender.get(undefined) ?? []].flatMap((batch) => {
      const { why } = batch;
      return why === undefined
        ? []
        : this.#close(batch).map((call) => ({ tell: (call as ReturnedTell).envelope, why }));
    });
  }

  /** Rejects the waiting asks, because this thread is about to exit. */
  abortAsks(reason: Error): void {
    for (const { name, batches } of this.#lines.values()) {
      for (const batch of batches) {
        if (batch.lane !== undefined) continue;
        this.#fail(batch, new AskAbortedError(name, batch.calls[0]!.method, reason, "no"));
      }
    }
  }

  #lineOf(name: string): Line {
    return this.#lines.getOrInsertComputed(name, () => ({
      name,
      batches: new Set(),
      latest: new Map(),
      pending: 0,
      owner: undefined,
      expectsAsks: false,
      credits: 0,
    }));
  }

  #open(name: string, source: Source): Batch {
    const line = this.#lineOf(name);
    const ended = Promise.withResolvers<ActorId | undefined>();
    const awaitsRestart = source.previous !== undefined && this.#base.shutdownSequence < Infinity;
    const batch: Batch = { line, calls: [], ended, isNew: true, awaitsRestart, ...source };
    line.batches.add(batch);
    return batch;
  }

  /** @param sender looks up the name. Default: the node itself. */
  #enqueue(name: string, source: Source, sender: Sender | undefined, tell: WaitingCall): void {
    const { names } = this.#base;
    let batch = this.#lines.get(name)?.latest.get(source.lane!);
    // The answer to an earlier lookup may predate an owner that the sender knows about.
    if (batch === undefined || !(batch.isNew || names.awaitsOwner(name))) {
      const opened = batch = this.#open(name, source);
      opened.line.latest.set(source.lane!, opened);
      this.#tellsBySender.getOrInsertComputed(source.by, () => new Set()).add(opened);
      void Promise.resolve().then(() => opened.isNew = false);
      const onWait = (): void => void (opened.awaitsRestart = true);
      const { method } = tell;
      const options = {
        method,
        timeout: Infinity,
        signal: undefined,
        kind: "tell",
        onWait,
      } as const;
      this.#follow(
        opened,
        sender?.resolve(name, source.previous, options) ??
          names.resolve(name, source.previous, options, this.#closing),
      );
    }
    batch.calls.push(tell);
    batch.line.credits += tell.cost;
  }

  /** @param onDelayed called if `lookup` has found an owner, but other lookups are still running */
  #follow(batch: Batch, lookup: Promise<ActorId | undefined>, onDelayed?: () => void): void {
    const { line } = batch;
    line.pending++;
    lookup.then((owner) => {
      // A call without a receiver has no order to keep, and such lookups may overlap endlessly.
      if (owner === undefined) this.#fail(batch);
      else {
        line.owner = owner;
        if (line.pending > 1) onDelayed?.();
      }
      this.#advance(line);
    }, (error) => {
      this.#fail(batch, error);
      this.#advance(line);
    });
  }

  /** Records the end of one wait. After the last one, sends the calls of `line`. */
  #advance(line: Line): void {
    if (--line.pending > 0) return;
    const { names, contexts, shutdownSequence } = this.#base;
    const { name, owner } = line;
    const leaving: { readonly call: WaitingCall; readonly batch: Batch }[] = [];
    const missing: Batch[] = [];
    for (const batch of line.batches) {
      const { previous, meantFor = owner } = batch;
      if (owner === previous || owner !== meantFor && !names.wasAwaited(name)) missing.push(batch);
      else for (const call of this.#close(batch, owner)) leaving.push({ call, batch });
    }
    this.#lines.delete(name);
    // Calls do not come back in the order in which they were made.
    leaving.sort((a, b) => a.call.sequence - b.call.sequence);
    leaveScope(contexts.scopes, () => {
      for (const { call, batch } of leaving) {
        const hasWaited = (batch.awaitsRestart || batch.previous !== undefined) &&
          call.sequence < shutdownSequence;
        if ("envelope" in call) this.#resend(call, owner!, hasWaited);
        else call.context.runInAsyncScope(call.send, undefined, owner!, hasWaited);
      }
    });
    for (const batch of missing) this.#fail(batch);
  }

  /** @param error the failure of the lookup. Without it, the name has no owner for the calls. */
  #fail(batch: Batch, error?: unknown): void {
    if (batch.lane !== undefined) {
      return this.#drop(batch, error instanceof ActorError ? error.code : batch.why ?? "noproc");
    }
    if (error !== undefined) batch.ended.reject(error);
    this.#close(batch);
  }

  /** @param isCutShort whether the wait has not ended, so that an owner could still have come */
  #drop(batch: Batch, why: string, isCutShort: boolean = false): void {
    const base = this.#base;
    const to = batch.previous ?? placeholderId(batch.line.name);
    for (const { method, sequence } of this.#close(batch)) {
      const isOwed = (batch.awaitsRestart || isCutShort) && sequence < base.shutdownSequence;
      base.deadLetter(to, method, why, { isOwed });
    }
  }

  /** Removes `batch` from its line, and returns its calls unless it has been closed before. */
  #close(batch: Batch, receiver?: ActorId): WaitingCall[] {
    const { line, lane, by } = batch;
    if (!line.batches.delete(batch)) return [];
    batch.ended.resolve(receiver);
    if (lane !== undefined) {
      if (line.latest.get(lane) === batch) line.latest.delete(lane);
      const own = this.#tellsBySender.get(by)!;
      own.delete(batch);
      if (own.size === 0) this.#tellsBySender.delete(by);
    }
    const calls = batch.calls.splice(0);
    for (const { cost } of calls) line.credits -= cost;
    return calls;
  }
}

/** A single loop has no limit, because the owner may turn out to run in this thread. */
function isFull({ credits, batches }: Line): boolean {
  return credits >= MAX_HELD_CREDITS &&
    !batches.values().find(({ lane }) => lane !== undefined)!.isNew;
}

function countTells({ batches }: Line): number {
  return batches.values().reduce((sum, { lane, calls }) => sum + (lane ? calls.length : 0), 0);
}

/** Returns a copy of `tell` without its place in the ledger of its previous receiver. */
function copyForSuccessor(tell: TellEnvelope, isInherited: boolean): TellEnvelope {
  const { to, method, args, coded, cost, meta, name, sequence, from } = tell;
  const copy: TellEnvelope = {
    kind: "tell",
    to,
    method,
    args,
    coded,
    cost,
    meta,
    index: undefined,
  };
  copy.name = name!;
  copy.sequence = sequence!;
  if (from !== undefined) copy.from = from;
  if (isInherited || tell.isInherited) copy.isInherited = true;
  return copy;
}
