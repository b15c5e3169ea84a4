// Implements `WorldControls`, with which a test advances time and injects thread, link and disk
// faults.

import { type AnyRef, InvalidOptionError } from "../actors/mod.ts";
import {
  checkFunction,
  checkKeys,
  checkNumber,
  checkSpelling,
  describeChoices,
  type NumberRange,
  warnOnce,
} from "../actors/validate.ts";
import { OutOfMemoryError } from "../actors/runtime/core/errors.ts";
import { CLEAR } from "../actors/runtime/core/faults/fault_rules.ts";
import type { DiskControls, Where, WorldControls } from "./api.ts";
import type { CrashOptions } from "./disk/disk_model.ts";
import type { FaultTargetNames } from "./fault_target_names.ts";
import type { SharedResources } from "./shared_resources.ts";
import type { LinkRules } from "./network/link.ts";
import type { ThreadLoop } from "./thread_loop.ts";
import type { ThreadName } from "./network/network.ts";
import type { SimulatedDisk } from "./disk/simulated_disk.ts";
import type { DiskRules } from "./disk/disk_rules.ts";
import type { SimulatedThread } from "./simulated_thread.ts";
import type { SimulationBackend } from "./simulation_backend.ts";
import { describeWaits } from "./waits.ts";

/** The default timeout of a wait for a condition, in virtual time. */
export const DEFAULT_WITHIN_MS = 60_000;

const TIME: NumberRange = { unit: "a number of milliseconds", from: 0 };
const CRASH_OPTIONS = ["unsynced", "draw"];

const LINK_RULES = Object.keys({ ...CLEAR, latency: undefined });

export const DISK_RULES: readonly string[] = Object.keys(
  {
    latency: 1,
    slow: 1,
    failing: 1,
    full: 1,
    readOnly: 1,
    capacity: 1,
  } satisfies Record<keyof DiskRules, 1>,
);

/** Validates a test's time and fault commands, and applies them to the simulation. */
export class SimulationControls implements WorldControls {
  readonly #resources: SharedResources;
  readonly #backend: SimulationBackend;
  readonly #targetNames: FaultTargetNames;
  readonly #terminate: (loop: ThreadLoop) => void;
  readonly #traceAction: (description: string) => void;

  /**
   * @param targetNames records the names of fault targets, which may not exist yet
   * @param terminate terminates a thread as if it had crashed
   * @param traceAction called with a description of each action, for the trace
   */
  constructor(
    resources: SharedResources,
    backend: SimulationBackend,
    targetNames: FaultTargetNames,
    terminate: (loop: ThreadLoop) => void,
    traceAction: (description: string) => void,
  ) {
    this.#resources = resources;
    this.#backend = backend;
    this.#targetNames = targetNames;
    this.#terminate = terminate;
    this.#traceAction = traceAction;
  }

  get now(): number {
    return this.#resources.world.now;
  }

  get counts(): WorldControls["counts"] {
    const { eventCount, turns, scheduledCount } = this.#resources.world;
    return { events: eventCount, turns, coming: scheduledCount };
  }

  advance(ms: number): Promise<void> {
    checkNumber(ms, "ms", TIME);
    return this.#resources.world.advance(ms);
  }

  until(
    description: string,
    holds: () => boolean,
    options: { readonly within?: number } = {},
  ): Promise<void> {
    checkFunction(holds, "holds");
    const within = resolveWithin(options);
    return this.#resources.world.until(description, () => isTrue(holds()), within);
  }

  always(holds: () => boolean | void, description: string = holds?.name): Disposable {
    checkFunction(holds, "holds");
    const why = `${description || "an invariant"} does not hold`;
    return this.#resources.world.always(() => {
      const held = holds();
      return held === undefined || isTrue(held) ? undefined : why;
    });
  }

  get broken(): WorldControls["broken"] {
    return this.#resources.world.broken;
  }

  settle(options: { readonly within?: number } = {}): Promise<void> {
    return this.#resources.world.settle(resolveWithin(options));
  }

  waits(): readonly string[] {
    return describeWaits(this.#resources.loops);
  }

  places(): readonly ThreadName[] {
    return this.#resources.loops.map(({ threadName }) => threadName);
  }

  // ------------------------------------------------------------ links

  link(from: Where, to: Where, rules: Partial<LinkRules>): void {
    // Only `system.faults` sets `selective`, so an error must not suggest it.
    checkKeys(rules, rules?.selective ? [...LINK_RULES, "selective"] : LINK_RULES);
    const { network, world } = this.#resources;
    const [start, end] = [this.#threadNameOf(from), this.#threadNameOf(to)];
    this.#traceAction(`link ${start} ${end} ${Object.keys(rules)}`);
    network.change(start, end, rules, world.now);
  }

  // ------------------------------------------------------------ threads

  crash(where: Where, options: CrashOptions = {}): void {
    checkKeys(options, CRASH_OPTIONS);
    const { loop } = this.#threadToCrash(where);
    this.#traceAction(`crash ${loop.threadName}`);
    this.#terminate(loop);
    for (const { actor, path } of loop.storeWrites) {
      this.#resources.traceDisk(actor, `crashes during its write of ${path}`);
    }
    for (const disk of loop.disks) this.#resources.crashDisk(disk, options, loop);
  }

  fail(where: Where, error: Error): void {
    const thread = this.#threadToCrash(where);
    this.#traceAction(`fail ${thread.loop.threadName}`);
    thread.fail(error);
  }

  exit(where: Where, code: number = 0): void {
    const thread = this.#threadToCrash(where);
    this.#traceAction(`exit ${thread.loop.threadName} ${code}`);
    thread.exit(code);
  }

  outOfMemory(where: Where): void {
    const thread = this.#threadToCrash(where);
    thread.fail(new OutOfMemoryError(thread.node, thread.heap));
  }

  hang(where: Where, options: { readonly during?: string } = {}): void {
    checkKeys(options, ["during"]);
    const { during } = options;
    const { loop } = this.#thread(where);
    const methods = loop.actors?.cells.flatMap((cell) => cell.work.methods) ?? [];
    // Only warn, because an actor with the method `during` may start later.
    if (during !== undefined && methods.length > 0 && !methods.includes(during)) {
      warnOnce(
        `world.hang: no actor in that thread has a method "${during}"; expected ` +
          `${describeChoices(methods, during)}`,
      );
    }
    this.#traceAction(`hang ${loop.threadName}${during === undefined ? "" : ` in ${during}`}`);
    const hang = (): void => {
      loop.pause();
      this.#backend.watch();
    };
    if (during === undefined) hang();
    else loop.onMethod.set(during, hang);
  }

  resume(where: Where): void {
    const { loop } = this.#thread(where);
    this.#traceAction(`resume ${loop.threadName}`);
    loop.resume();
    this.#backend.watch();
  }

  slow(where: Where, ms: number): void {
    checkNumber(ms, "ms", TIME);
    const { loop } = this.#thread(where);
    this.#traceAction(`slow ${loop.threadName} ${ms}`);
    loop.delayEvents(ms);
  }

  clock(
    where: Where,
    change: { readonly rate?: number; readonly ahead?: number; readonly wall?: number },
  ): void {
    checkKeys(change, ["rate", "ahead", "wall"]);
    const { rate, ahead = 0, wall = 0 } = change;
    const { clock, threadName } = this.#loop(where);
    const now = rate ?? clock.rate;
    if (!(now > 0 && now < Infinity)) {
      throw new InvalidOptionError("rate", rate, "a positive number");
    }
    if (!(ahead >= 0 && ahead < Infinity)) {
      throw new InvalidOptionError(
        "ahead",
        ahead,
        "a non-negative number of milliseconds (clocks cannot go backward)",
      );
    }
    this.#traceAction(`clock ${threadName} ${now} ${ahead} ${wall}`);
    clock.set(now, ahead);
    clock.shiftWallClock(wall);
  }

  disk(name: string): DiskControls {
    const traceAction = (description: string): void =>
      this.#traceAction(`disk ${name} ${description}`);
    return createDiskControls(this.#resources, this.#resources.disk(name), traceAction, (fault) => {
      this.#targetNames.add(name, "world.disk");
      traceAction(fault);
    });
  }

  // ------------------------------------------------------------ thread names

  #threadNameOf(where: Where): ThreadName {
    if (typeof where !== "string") return this.#loop(where).threadName;
    this.#targetNames.add(where, "world.link");
    return where;
  }

  /** Throws if `where` identifies no running thread. */
  #loop(where: Where): ThreadLoop {
    const loop = typeof where === "string"
      ? this.#resources.loopAt(where)
      : this.#resources.loop((where as AnyRef).node);
    if (loop !== undefined) return loop;
    const shown = typeof where === "string" ? where : (where as AnyRef).id;
    throw new InvalidOptionError(
      "where",
      shown,
      `the name of a running thread: ${this.places().join(", ")}`,
    );
  }

  /** Returns the thread that a fault is about to terminate, and counts the crash. */
  #threadToCrash(where: Where): SimulatedThread {
    const thread = this.#thread(where);
    this.#resources.recorder?.count("crashes");
    return thread;
  }

  /** Throws for the main thread or an unknown thread. */
  #thread(where: Where): SimulatedThread {
    const loop = this.#loop(where);
    const thread = this.#backend.thread(loop.node);
    if (thread !== undefined) return thread;
    throw new InvalidOptionError(
      "where",
      loop.threadName,
      "a thread other than the main thread",
    );
  }
}

function resolveWithin(options: { readonly within?: number }): number {
  checkKeys(options, ["within"]);
  const { within = DEFAULT_WITHIN_MS } = options;
  checkNumber(within, "within", TIME);
  return within;
}

/** @throws InvalidOptionError if `held` is a promise, which would always count as true */
function isTrue(held: unknown): boolean {
  if (typeof held === "object" && held !== null && "then" in held) {
    // Suppress the promise's unhandled rejection, which would crash the process.
    Promise.resolve(held).catch(() => {});
    throw new InvalidOptionError(
      "holds",
      "async",
      "a synchronous function",
      {
        message:
          "The condition returned a promise. Pass a synchronous function that returns true or false.",
      },
    );
  }
  return Boolean(held);
}

/** `traceFault` is called for disk faults, and `traceAction` for other traced actions. */
function createDiskControls(
  resources: SharedResources,
  disk: SimulatedDisk,
  traceAction: (description: string) => void,
  traceFault: (fault: string) => void,
): DiskControls {
  return {
    direct: disk.direct(() => resources.world.now),
    change(rules) {
      checkKeys(rules, DISK_RULES);
      disk.change(rules);
      traceFault(`change ${Object.keys(rules)}`);
    },
    disturb(rule) {
      checkSpelling(rule, ["slow", "failing", "full", "stalled"]);
      traceFault(`disturb ${JSON.stringify(rule)}`);
      disk.disturb(rule);
    },
    makeDirectory(path) {
      const model = disk.at(path);
      model.makeDirectory(path);
      model.syncAll();
    },
    put(path, bytes) {
      traceAction(`put ${path} ${bytes.length}`);
      disk.at(path).put(path, bytes);
    },
    read(path) {
      const model = disk.at(path);
      return model.has(path) ? model.file("read", path).contents.toBytes() : undefined;
    },
    files: () => disk.models.flatMap((model) => model.files()).sort(),
    tear(path, bytes) {
      traceAction(`tear ${path} ${bytes}`);
      const model = disk.at(path);
      model.put(path, model.file("read", path).contents.toBytes().subarray(0, bytes));
    },
    decay(path, at) {
      traceAction(`decay ${path} ${at}`);
      disk.at(path).decay(path, at);
    },
    touch(path, mtime) {
      traceAction(`touch ${path} ${mtime}`);
      disk.at(path).touch(path, mtime);
    },
    mount(path, device) {
      traceAction(`mount ${path} ${device ?? "nothing"}`);
      disk.at(path).mount(path, device);
    },
    crash(options = {}) {
      checkKeys(options, CRASH_OPTIONS);
      traceFault("crash");
      resources.crashDisk(disk, options);
    },
    wipe() {
      traceFault("wipe");
      for (const model of disk.models) model.wipe();
    },
  };
}
