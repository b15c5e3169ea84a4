// The start of one actor on this node: its module, its cell, its name, its `init` and its timeout.

import { ActorCell, type CellOptions } from "../cell/actor_cell.ts";
import { HandlerWatchdog } from "../cell/handler_watchdog.ts";
import { INTERNAL_ACTORS } from "../cell/internal_actors.ts";
import { KeyActivity } from "../cell/key_activity.ts";
import { type Abortable, StopSignal } from "../cell/lifetime.ts";
import { type Clock, withTimeout } from "../clock.ts";
import { decode } from "../codec/decode.ts";
import type { Encoded } from "../codec/encode.ts";
import type { ActorDefinition, ModuleSource } from "../definition.ts";
import { DiskError } from "../disk.ts";
import {
  AlreadyRegisteredError,
  AskTimeoutError,
  Refusal,
  StartFailedError,
  StartIgnoredError,
  SystemClosedError,
} from "../errors.ts";
import { errorReason, type ExitReason, NORMAL, toError } from "../exit_reason.ts";
import type { ParentLinks, SupervisedSpawnOptions } from "../host.ts";
import { type ActorId, labelOf } from "../ids.ts";
import type { KeyedSpawnOptions } from "../key_protocol/routing.ts";
import type { LeasedSpawnOptions } from "../lease.ts";
import { POOL_WORKER_NAMES } from "../meter.ts";
import { DEFAULT_START_TIMEOUT } from "../options.ts";
import type { Protocol } from "../protocol.ts";
import { untilAdopted } from "../util/awaiting_frames.ts";
import { makeContext } from "./context_impl.ts";
import { findKeyFeatures, getKeyFeatures, loadKeyFeatures } from "./features.ts";
import type { ActorNode } from "./node.ts";

const RESOLVED = Promise.resolve();

type Definition = ActorDefinition<never, Protocol>;

/** What to start, and who learns of the outcome. Exactly one of the two methods is called. */
export interface StartOrder<T> {
  readonly definition: Definition;
  readonly options: SupervisedSpawnOptions & LeasedSpawnOptions & KeyedSpawnOptions;
  readonly parentLinks: ParentLinks;
  /** The milliseconds of `startTimeout` that have already elapsed. */
  readonly spent: number;
  /** Cancels the start. */
  readonly signal: Abortable | undefined;
  /** Called after `init`, before the actor handles a message. */
  onStarted(id: ActorId): T | Promise<T>;
  /** Called after the exit of the actor, if there was one. */
  onFailed(error: unknown): T;
}

/** Starts one actor. A start that has nothing to wait for takes one microtask. */
export class LocalStart<T> {
  readonly #node: ActorNode;
  readonly #id: ActorId;
  readonly #order: StartOrder<T>;
  #cell: ActorCell | undefined;
  #startLimit: StartLimit | undefined;

  constructor(node: ActorNode, id: ActorId, order: StartOrder<T>) {
    this.#node = node;
    this.#id = id;
    this.#order = order;
  }

  /** Settles like the call of `onStarted` or `onFailed`. */
  run(args: Pick<Encoded, "value" | "coded">): Promise<T> {
    const { definition } = this.#order;
    const mustWait = definition.source !== undefined || this.#needsKeyFeatures || this.#needsName;
    return mustWait ? this.#prepareAndInit(args) : this.#init(definition, args);
  }

  get #needsKeyFeatures(): boolean {
    return this.#order.options.keyed !== undefined && findKeyFeatures() === undefined;
  }

  get #needsName(): boolean {
    const { name, keyed } = this.#order.options;
    return name !== undefined && keyed === undefined;
  }

  get #module(): string | undefined {
    const { definition, options } = this.#order;
    return options.name === undefined ? moduleLabel(definition.source) : undefined;
  }

  /** Identifies the actor in errors. */
  get #what(): string {
    return this.#order.options.name ?? labelOf(this.#id, this.#module);
  }

  get #limit(): StartLimit {
    const { deadlines } = this.#node.base;
    const { options: { startTimeout = DEFAULT_START_TIMEOUT }, spent, signal } = this.#order;
    const begun = (this.#cell?.startedAt ?? deadlines.now()) - spent;
    return this.#startLimit ??= new StartLimit(deadlines, this.#what, startTimeout, begun, signal);
  }

  async #prepareAndInit(args: Pick<Encoded, "value" | "coded">): Promise<T> {
    const { names } = this.#node;
    const { options: { name, meta = {} } } = this.#order;
    let { definition } = this.#order;
    const limit = this.#limit;
    try {
      if (definition.source !== undefined) definition = await this.#load(definition.source, limit);
      if (this.#needsKeyFeatures) await loadKeyFeatures();
      if (this.#needsName) {
        this.#cell = this.#createCell(definition);
        await limit.race(names.claim(name!, this.#id, meta));
      }
    } catch (error) {
      return await this.#fail(error);
    }
    return await this.#init(definition, args);
  }

  #load(source: ModuleSource, limit: StartLimit): Promise<Definition> {
    return limit.race(this.#node.host.load(source), LOAD_TIMEOUT_TEXT).catch((error) => {
      throw startError(this.#what, error);
    });
  }

  #init(definition: Definition, args: Pick<Encoded, "value" | "coded">): Promise<T> {
    const { chain } = this.#order.options;
    try {
      const cell = this.#cell ??= this.#createCell(definition);
      if (chain !== undefined) cell.work.startFor(chain);
      const result = cell.init(
        definition,
        decode(args, cell.sender),
        makeContext(cell, this.#node),
      );
      if (result instanceof Promise) return this.#openWhenSettled(result);
      // The caller can still abort the start, or listen for its event.
      return RESOLVED.then(() => this.#open(result));
    } catch (error) {
      return this.#fail(error);
    }
  }

  /** On Bun, the stack of an error follows only `await`, and not `then()`. */
  async #openWhenSettled(init: Promise<unknown>): Promise<T> {
    let result: unknown;
    try {
      result = await this.#limit.race(init);
    } catch (error) {
      return await this.#fail(error);
    }
    return this.#open(result);
  }

  #open(result: unknown): T | Promise<T> {
    const cell = this.#cell!;
    try {
      const outcome = cell.install(result);
      if (outcome === "ignored") throw new StartIgnoredError(this.#what);
      if (outcome === "killed") throw this.#exitedError(cell);
    } catch (error) {
      return this.#fail(error);
    }
    this.#reportStart(cell);
    const started = this.#order.onStarted(cell.id);
    cell.open();
    return started;
  }

  async #fail(error: unknown): Promise<T> {
    const cell = this.#cell;
    if (cell === undefined) return this.#order.onFailed(error);
    if (error instanceof StopSignal) {
      cell.kill(error.reason);
      cell.install(undefined);
      error = this.#exitedError(cell);
    }
    const isIgnored = error instanceof StartIgnoredError;
    if (cell.state !== "dead") {
      cell.exit.declined = this.#order.signal?.aborted === true || isRefusedStart(error);
    }
    cell.kill(isIgnored ? NORMAL : errorReason(error));
    await cell.ended;
    await untilAdopted();
    const isSpecific = isIgnored || error instanceof AlreadyRegisteredError;
    return this.#order.onFailed(isSpecific ? error : startError(this.#what, error));
  }

  #exitedError({ reason }: ActorCell): StartFailedError {
    return new StartFailedError(this.#what, reasonError(reason));
  }

  /** Registers the new cell, with its parent's link and monitor. Does not run `init`. */
  #createCell(definition: Definition): ActorCell {
    const node = this.#node;
    // The node may have closed while the module was loading.
    checkOpen(node);
    const { options, parentLinks: { parent, link, monitor, ancestorThreads } } = this.#order;
    const { name, mailbox, lease, isInstance, keyed, route, home, shutdownMs } = options;
    const ownsThread = options.placement === "thread";
    const module = this.#module;
    const own: CellOptions = {
      mailbox,
      parent,
      ownsThread,
      module,
      lease,
      isInstance,
      keyed,
      shutdownMs,
    };
    const cell = new ActorCell(node, this.#id, definition, name, own);
    cell.ancestorThreads = ancestorThreads;
    if (options.hasBackoffAbove) cell.hasBackoffAbove = true;
    if (options.handlerTimeoutMs !== undefined) {
      cell.watchdog = new HandlerWatchdog(node, cell, options.handlerTimeoutMs);
    }
    if (cell.key !== undefined) {
      cell.key.activity = route && new KeyActivity(node, cell, route);
      cell.key.durability = home && getKeyFeatures().createDurability(node, cell, home);
    }
    node.base.cells.set(cell.id, cell);
    node.host.onActorCountChanged?.(node.base.cells.size - 1);
    node.host.meter?.onCreated(cell, definition);
    if (parent !== undefined && link) node.linking.linkToParent(cell, parent);
    if (parent !== undefined) cell.parentMonitor = monitor;
    return cell;
  }

  #reportStart(cell: ActorCell): void {
    const { kind, module, key } = cell;
    const poolWorker = POOL_WORKER_NAMES.get(cell);
    this.#node.base.event("actor.started", cell, {
      kind,
      ...(module !== undefined && { module }),
      ...(key !== undefined && { keyed: key.keyed }),
      ...(poolWorker !== undefined && { poolWorker }),
      ...(INTERNAL_ACTORS.has(cell) && { internal: true }),
    });
  }
}

/** @throws SystemClosedError if `node` has shut down */
export function checkOpen(node: ActorNode): void {
  if (!node.base.closed) return;
  throw new SystemClosedError("Cannot start an actor because the system has shut down");
}

/**
 * Describes an unnamed actor by its module, as in `module resize`. The extension is left out,
 * because it depends on whether the program was compiled. Undefined if the actor has no module file.
 */
export function moduleLabel(source: ModuleSource | undefined): string | undefined {
  if (source === undefined) return undefined;
  const file = /^(?:file|https?):[^?#]*\/([^/?#]+?)(?:\.[cm]?[jt]sx?)?(?:[?#]|$)/.exec(
    source.url,
  );
  return file === null ? undefined : `module ${file[1]}`;
}

/**
 * Returns whether an actor's `init` failed on purpose, by throwing a `Refusal` (an expected error).
 * A `DiskError` is not considered deliberate. If a supervisor failed because a child could not
 * start, the child's error is checked instead.
 */
function isRefusedStart(error: unknown): boolean {
  if (!(error instanceof Refusal) || error instanceof DiskError) return false;
  return error.code !== "start_failed" || isRefusedStart(error.cause);
}

function startError(what: string, error: unknown): StartFailedError {
  return error instanceof StartFailedError ? error : new StartFailedError(what, error);
}

/** Returns the error inside an exit reason, or a new Error that names the reason. */
function reasonError(reason: ExitReason | undefined): Error {
  if (reason?.kind === "error") return reason.error;
  return new Error(`it exited with reason ${reason?.kind ?? "unknown"}`);
}

/** The parts of a start timeout message: the step that took too long, and a hint for fixing it. */
type TimeoutText = readonly [state: string, hint: string];

const INIT_TIMEOUT_TEXT: TimeoutText = [
  "it was not ready",
  ". Shorten init, or raise startTimeout",
];
const LOAD_TIMEOUT_TEXT: TimeoutText = [
  "its module was not loaded",
  ". Check that the module does not await the start of its own actor at its top level, or raise startTimeout",
];

/** Enforces one timeout and one abort signal across all steps of an actor's start. */
class StartLimit {
  readonly #clock: Clock;
  readonly #what: string;
  readonly #ms: number;
  readonly #begun: number;
  readonly #signal: Abortable | undefined;

  /**
   * @param what the actor's name in error messages
   * @param ms the total timeout in milliseconds, or Infinity
   * @param begun the clock time at which the start began
   */
  constructor(
    clock: Clock,
    what: string,
    ms: number,
    begun: number,
    signal: Abortable | undefined,
  ) {
    this.#clock = clock;
    this.#what = what;
    this.#ms = ms;
    this.#begun = begun;
    this.#signal = signal;
  }

  /**
   * Settles like `step`, unless the start times out or is aborted first.
   *
   * @throws StartFailedError on timeout. The message states the total limit.
   */
  race<T>(step: Promise<T>, [state, hint]: TimeoutText = INIT_TIMEOUT_TEXT): Promise<T> {
    const ms = this.#ms;
    const spent = this.#clock.now() - this.#begun;
    const left = Math.max(1, ms - spent);
    const late = (): Error => {
      const rest = spent < 1 ? "" : ` (${Math.round(left)} ms remained for this step)`;
      const why = `${state} within ${ms} ms${rest}${hint}`;
      return new StartFailedError(
        this.#what,
        new AskTimeoutError(this.#what, "init", ms, "no", why),
      );
    };
    return withTimeout(this.#clock, step, {
      ms: ms === Infinity ? ms : left,
      timeoutError: late,
      signal: this.#signal,
      abortError: toError,
    });
  }
}
