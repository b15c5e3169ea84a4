import { InvalidOptionError, SystemClosedError } from "../actor/mod.ts";
import type { ActiveFault, ClockFault, DiskFault, FaultVerb, Undo } from "./faults.ts";
import type { LinkChange } from "./link_table.ts";
import { rulesOf } from "./link_table.ts";
import type { FaultBackend } from "./cluster_backend.ts";
import type { DiskRule, LinkRule } from "../runtime/mod.ts";
import { SOUND } from "../runtime/core/fault_rules.ts";

/** The parts of a cluster that {@linkcode LastingFaults} use. */
export interface FaultContext {
  readonly effects: FaultBackend;
  /** How messages travel from a peer of this machine to another one, wherever that is. */
  link(from: string, to: string, rule: LinkRule): void;
  /** The fault of that id is over. */
  ended(id: number): void;
  isUp(peer: string): boolean;
  /** Ms since the cluster was made. */
  now(): number;
  /** Calls `fn` at that time; at once if it is over. */
  at(time: number, fn: () => void): Disposable;
  announce(kind: string, data: Readonly<Record<string, unknown>>): void;
  /** Starts the name server, or stops it. */
  registry(up: boolean): Promise<void>;
}

/** The faults that last. Where several concern one peer, it gets what they come to together. */
export class LastingFaults {
  readonly #context: FaultContext;
  readonly #active = new Map<number, Active>();
  /** The timers that end faults by themselves, by the numbers of these. */
  readonly #ends = new Map<number, Disposable>();
  #count = 0;
  #closed = false;
  /** Whether the name server is up, and what is done about that. */
  #registryUp = true;
  #registry: Promise<void> = Promise.resolve();

  constructor(context: FaultContext) {
    this.#context = context;
  }

  /**
   * Makes known that something is done to `peers`; gives its number.
   *
   * @throws SystemClosedError
   */
  tell(
    verb: FaultVerb,
    peers: readonly string[],
    data: Readonly<Record<string, unknown>>,
  ): number {
    if (this.#closed) throw new SystemClosedError("The cluster was closed");
    const id = ++this.#count;
    const [peer] = peers;
    const one = peers.length === 1 && { peer };
    this.#context.announce(`fault.${verb}`, { ...data, id, peers, ...one });
    return id;
  }

  /** @param by the machine that does it, if that is another. @throws InvalidOptionError where this cannot be done */
  begin(
    lasting: Lasting,
    peers: readonly string[],
    data: Readonly<Record<string, unknown>>,
    by?: string,
  ): Undo {
    const { verb } = lasting;
    const why = this.#context.effects.refusal(verb);
    if (why !== undefined) throw new InvalidOptionError("fault", verb, `another one: ${why}`);
    const who = by === undefined ? {} : { by };
    const id = this.tell(verb, peers, { ...data, ...who });
    const fault: Active = { id, peers, since: this.#context.now(), ...who, ...lasting };
    this.#active.set(id, fault);
    this.#apply(fault);
    const undo = (): Promise<void> => this.#end(fault);
    return { id, undo, after: (ms) => this.#endAfter(fault, ms), [Symbol.asyncDispose]: undo };
  }

  #endAfter(fault: Active, ms: number): void {
    const { id } = fault;
    if (!(ms >= 0)) throw new InvalidOptionError("ms", ms, "milliseconds from 0");
    if (!this.#active.has(id)) return;
    this.#ends.get(id)?.[Symbol.dispose]();
    const end = (): void => {
      // A name server that does not start is told as an event.
      this.#end(fault).catch(() => {});
    };
    this.#ends.set(id, this.#context.at(this.#context.now() + ms, end));
  }

  #end(fault: Active): Promise<void> {
    const { id, verb, peers } = fault;
    this.#ends.get(id)?.[Symbol.dispose]();
    this.#ends.delete(id);
    if (this.#active.delete(id)) {
      this.#apply(fault);
      const [peer] = peers;
      const one = peers.length === 1 && { peer };
      this.#context.announce("fault.undone", { id, verb, peers, ...one });
      this.#context.ended(id);
    }
    return verb === "registry" ? this.#registry : Promise.resolve();
  }

  /** Sets all that `fault` concerns to the sum of the faults that last. */
  #apply(fault: Active): void {
    const { effects } = this.#context;
    const active = [...this.#active.values()];
    switch (fault.verb) {
      case "link":
      case "partition":
        for (const { from, to, rule } of rulesOf(linkChanges(active), fault.change.pairs)) {
          this.#context.link(from, to, rule);
        }
        return;
      case "disk":
        for (const peer of fault.peers) effects.disk(peer, diskOf(active, peer));
        return;
      case "pause":
        return this.#eachUp(fault, (peer) => {
          const pauses = pausesOf(active, peer);
          effects.pause(peer, pauses.length > 0, pauses.includes(true));
        });
      case "slow":
        return this.#eachUp(fault, (peer) => effects.slow(peer, slowness(active, peer)));
      case "clock":
        return this.#eachUp(fault, (peer) => effects.clock(peer, clockOf(active, peer)));
      case "registry":
        this.#registry = this.#registry.then(() => this.#setRegistry());
        // The caller of `undo` hears of a failure.
        return void this.#registry.catch(() => {});
    }
  }

  #eachUp({ peers }: Active, fn: (peer: string) => void): void {
    for (const peer of peers) if (this.#context.isUp(peer)) fn(peer);
  }

  async #setRegistry(): Promise<void> {
    const up = ![...this.#active.values()].some(({ verb }) => verb === "registry");
    if (up === this.#registryUp) return;
    this.#registryUp = up;
    await this.#context.registry(up);
  }

  active(): readonly ActiveFault[] {
    return [...this.#active.values()].map(({ id, verb, peers, since, by }) => ({
      id,
      verb,
      peers,
      since,
      ...(by !== undefined && { by }),
    }));
  }

  /** Ends them all, links first; gives what they were. */
  async undoAll(): Promise<readonly ActiveFault[]> {
    const undone = this.active();
    const faults = [...this.#active.values()];
    for (const fault of faults.filter((each) => "change" in each)) await this.#end(fault);
    for (const fault of faults) await this.#end(fault);
    return undone;
  }

  /** Ends them all, and takes no more. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.undoAll();
  }

  /** A peer has ended: what stopped it is over. All else meets the next one under its name. */
  gone(peer: string): void {
    for (const fault of [...this.#active.values()]) {
      if (fault.verb === "pause" && fault.peers.includes(peer)) void this.#end(fault);
    }
    this.#context.effects.gone(peer);
  }

  /** The gateway, which carries out the faults of links to other machines, was started again and knows none of them. */
  again(): void {
    for (const fault of this.#active.values()) if ("change" in fault) this.#apply(fault);
  }

  /** A peer is up again. */
  back(peer: string): void {
    for (const fault of this.#active.values()) {
      if (fault.verb === "slow" || fault.verb === "clock") {
        if (fault.peers.includes(peer)) this.#apply(fault);
      }
    }
  }
}

/** The effect of a fault that lasts. */
type Lasting =
  | { readonly verb: "link" | "partition"; readonly change: LinkChange }
  | { readonly verb: "registry" }
  | { readonly verb: "pause"; readonly asleep: boolean }
  | { readonly verb: "disk"; readonly fault: DiskFault }
  | { readonly verb: "slow"; readonly ms: number }
  | { readonly verb: "clock"; readonly fault: ClockFault };

/** A fault that lasts, with what it does. */
type Active = ActiveFault & Lasting;

/** The changes of links among `active`. */
function linkChanges(active: Iterable<Active>): LinkChange[] {
  const changes: LinkChange[] = [];
  for (const fault of active) if ("change" in fault) changes.push(fault.change);
  return changes;
}

/** Of each fault of `active` that stops `peer`: whether it stops its clock, too. */
function pausesOf(active: readonly Active[], peer: string): boolean[] {
  return active.flatMap((fault) =>
    fault.verb === "pause" && fault.peers.includes(peer) ? [fault.asleep] : []
  );
}

/** Milliseconds that everything takes at `peer`: those of all faults together. */
function slowness(active: Iterable<Active>, peer: string): number {
  let ms = 0;
  for (const fault of active) {
    if (fault.verb === "slow" && fault.peers.includes(peer)) ms += fault.ms;
  }
  return ms;
}

/** How the clock of `peer` goes: rates multiply, what it is ahead adds up. */
function clockOf(active: Iterable<Active>, peer: string): { rate: number; skew: number } {
  const clock = { rate: 1, skew: 0 };
  for (const fault of active) {
    if (fault.verb !== "clock" || !fault.peers.includes(peer)) continue;
    clock.rate *= fault.fault.rate ?? 1;
    clock.skew += fault.fault.skew ?? 0;
  }
  return clock;
}

/** The sum of all disk faults of `peer`: delays add up, of everything else one fault is enough. */
function diskOf(active: Iterable<Active>, peer: string): DiskRule {
  const rule = { ...SOUND };
  for (const { verb, peers, ...rest } of active) {
    if (verb !== "disk" || !peers.includes(peer)) continue;
    const { fault } = rest as { readonly fault: DiskFault };
    rule.slow += fault.slow ?? 0;
    rule.failing ||= fault.failing ?? false;
    rule.full ||= fault.full ?? false;
    rule.stalled ||= fault.stalled ?? false;
  }
  return rule;
}
