// The fault agent: an actor through which machines crash each other's peers and share link faults.

import type { ActorContext, ActorDefinition, AnyRef, NameRef } from "../../../actors/mod.ts";
import { actor, InvalidOptionError, NoProcError, Refusal, toError } from "../../../actors/mod.ts";
import { FarError } from "../../../distributed/net/errors.ts";
import { FAULT_AGENT_PREFIX, faultAgentName } from "../../../distributed/net/gateway_api.ts";
import { child } from "../../../actors/supervision/mod.ts";
import type { CrashKind, Undo } from "../api.ts";
import type { ClusterContext } from "../context.ts";
import type { LinksFault } from "./link_table.ts";
import type { PeerControls } from "../peers/peer_lifecycle.ts";
import { ownControls } from "../peers/peer_lifecycle.ts";

/**
 * The methods of a fault agent, the actor through which other machines inject faults into this
 * machine. In each method, `by` is the name of the calling machine, and `asker` is a ref to that
 * machine's fault agent. Callers pass `null` for `asker`, and the network layer of the receiving
 * machine fills in the ref.
 */
type FaultAgentProtocol = {
  crash(
    by: string,
    asker: AnyRef | null,
    peer: string,
    how: CrashKind,
    hold: boolean,
  ): Promise<void>;
  restart(by: string, asker: AnyRef | null, peer: string): Promise<void>;
  stop(by: string, asker: AnyRef | null, peer: string): Promise<void>;
  /**
   * Applies a link fault to the messages that this machine's peers send. `id` is the ID that the
   * requesting machine `by` assigned to the fault.
   */
  disturb(by: string, asker: AnyRef | null, id: number, fault: LinksFault): Promise<void>;
  /**
   * Reports that a fault has ended. `origin` is the machine that injected the fault, and `id` is
   * the fault's ID on that machine.
   */
  undone(by: string, asker: AnyRef | null, origin: string, id: number): Promise<void>;
};

/** A fault that this machine injected and that affects other machines. */
interface OutgoingFault {
  readonly undo: Undo;
  readonly fault: LinksFault;
  readonly machines: ReadonlySet<string>;
  /** Each promise settles when the other machine has applied or rejected the fault. */
  readonly requests: Promise<void>[];
}

/** A fault that another machine injected and that affects this machine. */
interface IncomingFault {
  readonly by: string;
  readonly id: number;
  readonly undo: Undo;
  /** The monitor that ends the fault when the injecting machine disconnects. */
  readonly monitor: Disposable;
}

/**
 * Handles fault requests from other machines, and sends this machine's requests to them. The faults
 * that a machine has injected end when that machine disconnects.
 */
export class FaultAgent {
  readonly #cluster: ClusterContext;
  /** The name of this machine. */
  readonly #machine: string;
  /** Whether other machines may inject faults into this machine's peers. */
  readonly #allowsFaults: boolean;
  /** The faults sent to other machines and received from them, by local fault ID. */
  readonly #outgoing = new Map<number, OutgoingFault>();
  readonly #incoming = new Map<number, IncomingFault>();
  /**
   * Another machine can crash or stop a local peer and keep it down. This map holds a monitor for
   * each such peer, which restarts the peer if that machine disconnects.
   */
  readonly #heldPeers = new Map<unknown, Disposable>();
  #ctx: ActorContext | undefined;

  constructor(cluster: ClusterContext, machine: string, allowsFaults: boolean) {
    this.#cluster = cluster;
    this.#machine = machine;
    this.#allowsFaults = allowsFaults;
  }

  get spec(): ReturnType<typeof child> {
    const name = faultAgentName(this.#machine);
    return child({ id: "troupe.steward", name, start: this.#actor });
  }

  get #actor(): ActorDefinition<void, FaultAgentProtocol> {
    return actor((ctx): FaultAgentProtocol => {
      this.#ctx = ctx;
      ctx.registry.watch({ prefix: FAULT_AGENT_PREFIX }, (event) => {
        if (event.type === "registered") {
          this.#resendFaults(event.entry.name.slice(FAULT_AGENT_PREFIX.length));
        }
      });
      return {
        crash: (by, asker, peer, how, hold) =>
          rejectOnError(async () => {
            const controls = this.#controlsOf(by, peer);
            await controls.crash(peer, how, hold);
            if (hold) this.#hold(peer, controls, requireAsker(asker));
          }),
        restart: (by, _asker, peer) =>
          rejectOnError(() => this.#controlsOf(by, peer).restart(peer)),
        stop: (by, asker, peer) =>
          rejectOnError(async () => {
            const controls = this.#controlsOf(by, peer);
            await controls.stop(peer);
            this.#hold(peer, controls, requireAsker(asker));
          }),
        disturb: (by, asker, id, fault) =>
          rejectOnError(() => this.#disturb(by, requireAsker(asker), id, fault)),
        undone: (by, _asker, origin, id) => rejectOnError(() => this.#undone(by, origin, id)),
      };
    }, { interleaving: ["crash", "restart", "stop"] });
  }

  // ------------------------------------------------------------ incoming fault requests

  #requireFaultsAllowed(): void {
    if (this.#allowsFaults) return;
    const why =
      `${this.#machine} does not accept faults from other machines. Start it with troupe ` +
      "up --allow-faults";
    throw new FarError("not_allowed", why);
  }

  /** Throws if this machine does not allow faults or has no such peer. */
  #controlsOf(by: string, peer: string): PeerControls {
    this.#requireFaultsAllowed();
    const { peers } = this.#cluster;
    if (peers.includes(peer)) return ownControls(this.#cluster, by);
    throw new InvalidOptionError("peer", peer, `a peer of ${this.#machine} (${peers.join(", ")})`);
  }

  /**
   * Restarts `peer` automatically if the machine that took the peer down disconnects. The
   * disconnection is detected by monitoring `asker`, an actor on that machine. The monitor is
   * removed if the peer is started earlier.
   */
  #hold(peer: string, controls: PeerControls, asker: AnyRef): void {
    this.peerStarted(peer);
    // The restart fails if the cluster is closing.
    const restart = (): void => void controls.restart(peer).catch(() => {});
    this.#heldPeers.set(peer, (this.#ctx as ActorContext).monitor(asker, restart));
  }

  /** Cancels the pending automatic restart of a peer that is running again. */
  peerStarted(peer: string): void {
    this.#heldPeers.get(peer)?.[Symbol.dispose]();
    this.#heldPeers.delete(peer);
  }

  /** Applies the fault until it is undone or the injecting machine `by` disconnects. */
  async #disturb(by: string, asker: AnyRef, id: number, fault: LinksFault): Promise<void> {
    this.#requireFaultsAllowed();
    // This machine may already have this fault, because the sender repeats its faults after a
    // reconnection. End the earlier copy first, so that the fault is not applied twice.
    await this.#end(by, id);
    const undo = this.#cluster.faults.applyLinkFault(fault, by);
    const monitor = (this.#ctx as ActorContext).monitor(asker, () => this.#end(by, id));
    this.#incoming.set(undo.id, { by, id, undo, monitor });
  }

  /** `by` is the machine that injected the fault, and `id` is the fault's ID on that machine. */
  async #end(by: string, id: number): Promise<void> {
    const [localId, incoming] =
      [...this.#incoming].find(([, each]) => each.by === by && each.id === id) ??
        [];
    if (localId === undefined) return;
    this.#incoming.delete(localId);
    incoming?.monitor[Symbol.dispose]();
    await incoming?.undo.undo();
  }

  /**
   * Handles another machine's report that a fault has ended. The report is ignored unless its
   * sender injected the fault or is affected by it.
   *
   * @param by the machine that sent the report
   * @param origin the machine that injected the fault
   * @param id the fault's ID on `origin`
   */
  async #undone(by: string, origin: string, id: number): Promise<void> {
    if (origin === by) return await this.#end(by, id);
    const outgoing = origin === this.#machine ? this.#outgoing.get(id) : undefined;
    if (outgoing?.machines.has(by)) await outgoing.undo.undo();
  }

  // ------------------------------------------------------------ outgoing fault requests

  #agentAt(machine: string): NameRef<FaultAgentProtocol> {
    const { registry } = this.#ctx as ActorContext;
    const options = { timeout: Infinity, background: true };
    return registry.via<FaultAgentProtocol>(faultAgentName(machine)).with(options);
  }

  /** Calls reject unless `machine` allows faults. */
  controlsAt(machine: string): PeerControls {
    const by = this.#machine;
    const { ask } = this.#agentAt(machine);
    return {
      crash: (peer, how, hold) => ask.crash(by, null, peer, how, hold),
      restart: (peer) => ask.restart(by, null, peer),
      stop: (peer) => ask.stop(by, null, peer),
    };
  }

  /**
   * Sends a fault to `machines`, and sends it again whenever they reconnect. The returned promise
   * resolves when the connected machines have applied the fault. If a machine rejects the fault,
   * the fault is undone and the promise rejects. Returns undefined if `machines` is empty.
   */
  share(undo: Undo, fault: LinksFault, machines: ReadonlySet<string>): Promise<void> | undefined {
    if (machines.size === 0) return undefined;
    const outgoing: OutgoingFault = { undo, fault, machines, requests: [] };
    this.#outgoing.set(undo.id, outgoing);
    for (const machine of machines) outgoing.requests.push(this.#sendFault(machine, outgoing));
    const begun = Promise.all(outgoing.requests).then(() => {});
    // Callers need not await the promise, because an event also reports the failure.
    begun.catch(() => {});
    return begun;
  }

  /** If the machine rejects the request, undoes the fault and rethrows the error. */
  async #sendFault(machine: string, { undo, fault }: OutgoingFault): Promise<void> {
    try {
      await this.#agentAt(machine).ask.disturb(this.#machine, null, undo.id, fault);
    } catch (error) {
      // The machine is not connected. It receives the fault when it reconnects.
      if (error instanceof NoProcError) return;
      await undo.undo();
      throw error;
    }
  }

  /**
   * Sends the ongoing faults to a machine that has just connected. A machine drops the faults that
   * it received when the connection ends.
   */
  #resendFaults(machine: string): void {
    for (const outgoing of this.#outgoing.values()) {
      if (!outgoing.machines.has(machine)) continue;
      const request = this.#sendFault(machine, outgoing);
      // The error can be ignored: `#sendFault` has undone the fault, and a `fault.undone` event
      // reports that.
      request.catch(() => {});
      outgoing.requests.push(request);
    }
  }

  /** Propagates the end of a fault to all affected machines, whichever machine injected it. */
  ended(id: number): void {
    const [outgoing, incoming] = [this.#outgoing.get(id), this.#incoming.get(id)];
    this.#outgoing.delete(id);
    this.#incoming.delete(id);
    incoming?.monitor[Symbol.dispose]();
    if (incoming !== undefined) this.#sendFaultEnd(incoming.by, incoming.by, incoming.id);
    if (outgoing === undefined) return;
    // Wait for the requests that started the fault, so that no machine is told to end the fault
    // before it has applied it.
    void Promise.allSettled(outgoing.requests).then(() => {
      for (const other of outgoing.machines) this.#sendFaultEnd(other, this.#machine, id);
    });
  }

  /** `origin` is the machine that injected the fault, and `id` is the fault's ID there. */
  #sendFaultEnd(machine: string, origin: string, id: number): void {
    // The request fails if the machine is disconnected. That is harmless, because the disconnection
    // ends the fault there.
    this.#agentAt(machine).ask.undone(this.#machine, null, origin, id).catch(() => {});
  }
}

/** @throws FarError if the requesting machine has not finished connecting */
function requireAsker(asker: AnyRef | null | undefined): AnyRef {
  if (asker) return asker;
  throw new FarError(
    "unknown",
    "Your machine has not finished connecting. Try again in a few seconds",
  );
}

/**
 * Runs `work`, and rethrows any error as a `Refusal`. A `Refusal` fails only the current request,
 * whereas any other error would crash this actor.
 */
async function rejectOnError(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (error instanceof Refusal) throw error;
    const { code = "failed", message } = toError(error) as Error & { readonly code?: string };
    throw new FarError(code, message);
  }
}
