// Simulated machines that share one virtual clock and an in-memory network.

import type { ActorDefinition, Protocol, SystemEvent } from "../../../actors/mod.ts";
import type { SimulatedClusterOptions } from "../../../p2p/cluster/api.ts";
import { LocalCluster, startOrClose } from "../../../p2p/cluster/cluster.ts";
import { ClusterSimulationBackend } from "../../../p2p/cluster/simulation_backend.ts";
import { checkNetworkProfile, maxRoundTripMs, termsOf } from "../../../p2p/cluster/options.ts";
import type { SavedNetwork } from "../../../p2p/cluster/network/saved_networks.ts";
import { ClusterNetwork } from "../../../p2p/cluster/network.ts";
import { peerIds } from "../../../p2p/cluster/targets.ts";
import { gatewayWith } from "../../../distributed/net/gateway.ts";
import type { GatewayArgs } from "../../../distributed/net/gateway_api.ts";
import { MemoryNetwork } from "../../../distributed/net/transport/memory_transport.ts";
import type { MessageCodec } from "../../../distributed/net/messages.ts";
import { PEER_EXPORT_POLICY } from "../../../p2p/cluster/network/peer_exports.ts";
import { proverOf } from "../../../distributed/net/membership/secret.ts";
import { loadMessageCodec } from "../../../distributed/net/transport/load_codec.ts";
import { peerName } from "../../../p2p/peer/directory.ts";
import { SIMULATION_EPOCH_MS } from "../../../simulation/thread_loop.ts";
import { SimulatedWorld } from "../../../simulation/system.ts";
import { peerOf, uriOf } from "../../../distributed/voter/voter_id.ts";
import { SystemEventFeed, TraceChecker, type Violation } from "../../election/invariants/mod.ts";
import { GenerationFeeds } from "../../election/invariants/system_events.ts";

const GATEWAY = "troupe.gateway";
const KEPT = "election.config_kept";
/** Matches the files that a simulated machine keeps between its runs. */
const PERSISTENT_PATH = /\/election$|\/downloads\//;

export interface MachineOptions
  extends Pick<SimulatedClusterOptions, "peers" | "files" | "profile" | "peer" | "watch"> {
  /** The hosts of the machines to join. Without `join` and `net`, the machine creates a network. */
  readonly join?: readonly string[];
  readonly learner?: boolean;
  /** Whether other machines may inject faults into this machine's peers. */
  readonly allowsFaults?: boolean;
  /** The network name for local discovery, as an alternative to `join`. */
  readonly net?: string;
  readonly passphrase?: string;
  /** The previous passphrase, and the number of milliseconds for which it is still accepted. */
  readonly old?: { readonly passphrase: string; readonly for: number };
  /** Whether startup waits for another machine, as `troupe up` does. */
  readonly waits?: boolean;
  /** Whether joining fails if an absent member has this machine's name. Default: `false`. */
  readonly requireUnusedName?: boolean;
  /** The machine's host name. Default: the machine's name. */
  readonly host?: string;
  /** The key that identifies the machine across restarts. Default: a new key. */
  readonly key?: Uint8Array;
  /** Returns whether saving the member list fails now. */
  readonly isDiskFull?: () => boolean;
}

/** The persistent state of a stopped machine, which its next start reads. */
export interface MachineFolder {
  /** The networks that the machine has been a member of, most recent first. */
  readonly networks: readonly SavedNetwork[];
  /** The name of the original host, on which the machine's key was generated. */
  readonly original: string;
  /** The votes and downloads of each peer, by path. Delete an entry to simulate a lost disk. */
  readonly records: Map<string, ReadonlyMap<string, Uint8Array>>;
}

/** A simulated machine: a cluster that shares its virtual clock with the other machines. */
export class SimulatedMachine extends LocalCluster {
  readonly backend: ClusterSimulationBackend;
  readonly #network: ClusterNetwork;
  #killed = false;

  constructor(
    options: SimulatedClusterOptions,
    backend: ClusterSimulationBackend,
    network: ClusterNetwork,
  ) {
    super(options, backend, network);
    this.backend = backend;
    this.#network = network;
  }

  /** Bans the machine `name`, which need not exist. */
  ban(name: string): Promise<void> {
    return this.backend.wait("a ban", this.#network.updateBans((all) => [...all, { name }]));
  }

  /** Notifies the other machines that this machine is leaving, unless it was killed. */
  override leave(): Promise<void> {
    return this.#killed ? Promise.resolve() : super.leave();
  }

  /** Does nothing if no thread with the name `thread` is running. */
  crashThread(thread: string): void {
    const { controls } = this.backend.world;
    if (controls.places().includes(thread)) controls.crash(thread);
  }

  /** Stops the machine without notifying other machines, and returns its votes and downloads. */
  async kill(): Promise<MachineFolder["records"]> {
    this.#killed = true;
    for (const thread of [GATEWAY, ...this.peers.map(peerName)]) this.crashThread(thread);
    await this.close();
    return this.records;
  }

  /** The votes and downloads on the peers' disks. */
  get records(): MachineFolder["records"] {
    return new Map(this.peers.map((id) => {
      const disk = this.backend.disk(id);
      const paths = disk.files().filter((path) => PERSISTENT_PATH.test(path));
      return [id, new Map(paths.map((path) => [path, disk.read(path)!]))];
    }));
  }
}

/**
 * Runs simulated machines on an in-memory network, and checks the election invariants across all of
 * them.
 */
export class SimulatedMachines implements Disposable {
  readonly network: MemoryNetwork = new MemoryNetwork();
  readonly violations: Violation[] = [];
  readonly events: SystemEvent[] = [];
  readonly #seed: string | number;
  readonly #all = new Map<string, SimulatedMachine>();
  readonly #onViolation: () => void;
  /** Returns each machine's persistent state, except for its vote records. */
  readonly #folders = new Map<string, () => Omit<MachineFolder, "records">>();
  /** The simulation that provides the shared clock. It outlives the individual machines. */
  readonly world: SimulatedWorld;
  #codec: Promise<MessageCodec> | undefined;
  #starts = 0;
  readonly #feeds = new GenerationFeeds(() => this.#createFeed());
  /** For each machine, the time at which each of its connections was made. */
  readonly #connections = new Map<string, Map<unknown, number>>();
  /** The host of each machine. */
  readonly #hosts = new Map<string, string>();
  /** The names of the machines that have been started with permission to create a network. */
  readonly #founders = new Set<string>();

  /** @param violated is called when an invariant is violated */
  constructor(seed: string | number, violated: () => void = () => {}) {
    this.#onViolation = violated;
    this.#seed = seed;
    this.world = new SimulatedWorld({ seed });
  }

  get(name: string): SimulatedMachine {
    const machine = this.#all.get(name);
    if (machine === undefined) throw new Error(`Unknown machine: ${name}`);
    return machine;
  }

  /** Returns when `name` connected to `other`, or `Infinity` if they are not connected. */
  connectedSince(name: string, other: string): number {
    return this.#connections.get(name)?.get(other) ?? Infinity;
  }

  /**
   * Starts a machine, from the persistent state `folder` if it is given.
   *
   * @throws NetworkError in the same cases as `troupe up`
   */
  async start(
    name: string,
    options: MachineOptions = {},
    folder?: MachineFolder,
  ): Promise<SimulatedMachine> {
    const machine = await this.#make(name, options, folder);
    await startOrClose(machine.cluster);
    this.#all.set(name, machine.cluster);
    this.#folders.set(name, machine.folder);
    this.#connections.set(name, machine.connections);
    this.#hosts.set(name, options.host ?? name);
    return machine.cluster;
  }

  /**
   * Starts a duplicate of the machine `name` from a copy of its folder. `get()` still returns the
   * original.
   *
   * @throws NetworkError in the same cases as `troupe up`
   */
  async copy(name: string, options: MachineOptions): Promise<SimulatedMachine> {
    const folder = { ...this.#folders.get(name)!(), records: this.get(name).records };
    return await startOrClose((await this.#make(name, options, folder)).cluster);
  }

  /** Does not start the machine. Restores the persistent state `folder`, if given. */
  async #make(name: string, options: MachineOptions, folder: MachineFolder | undefined) {
    const { peers = 1, files, profile, peer, learner = false, allowsFaults = false } = options;
    const { host = name, watch } = options;
    const original = folder?.original ?? host;
    const connections = new Map<unknown, number>();
    let networks = folder?.networks ?? [];
    const again = folder !== undefined || this.#founders.has(name);
    const settings: SimulatedClusterOptions = {
      runtime: "simulation",
      machine: name,
      peers,
      seed: `${this.#seed} ${name}${again ? ` ${this.#starts}` : ""}`,
      ...(files && { files }),
      ...(profile && { profile }),
      ...(peer && { peer }),
      ...(watch && { watch }),
      onEvent: (event) => {
        const other = event.data["machine"];
        if (event.kind === "machine.down") connections.delete(other);
        if (event.kind === "machine.up") connections.set(other, this.world.controls.now);
        // Skip events that another machine forwarded to this machine. They are already recorded at
        // their source.
        if (other !== undefined) return;
        this.events.push(event);
        if (event.data["peer"] === undefined && !event.kind.startsWith("fault.")) return;
        const feed = this.#feeds.feedFor(event);
        feed.observe(event);
        // Tell the invariant checker the default voter set of a booting peer, which consists of the
        // peers on the same machine. The peer itself reports its voter set only if it differs from
        // that default.
        if (event.kind !== "election.boot") return;
        feed.observe({ ...event, kind: KEPT, data: { ...event.data, kept: peerIds(settings) } });
        // A machine that creates a network again continues from the epoch stored on its disk. The
        // invariant checker saw no candidate for that epoch and would report a violation. Send the
        // checker an `election.generation` event, which declares that the epoch began without an
        // election.
        feed.observe({ ...event, kind: "election.generation" });
      },
    };
    checkNetworkProfile(settings);
    // Load the codec before the machine starts, because simulated code must not wait for real I/O.
    this.#codec ??= loadMessageCodec();
    const codec = await this.#codec;
    const backend = new ClusterSimulationBackend(settings, this.world);
    for (const [id, files] of folder?.records ?? []) {
      for (const [path, bytes] of files) backend.disk(id).put(path, bytes);
    }
    const definition = gatewayWith({
      offer: PEER_EXPORT_POLICY,
      prove: proverOf,
      open: ({ key }, ctx) =>
        Promise.resolve({
          transport: this.network.transport(host, ctx, key, original),
          codec,
        }),
    });
    const network = new ClusterNetwork({
      gateway: backend.world.withSource(
        definition as ActorDefinition<never, Protocol>,
      ) as typeof definition,
      args: {
        ...this.#args(name, options),
        terms: termsOf(settings),
        patience: maxRoundTripMs(settings),
        requireUnusedName: options.requireUnusedName === true,
      },
      voters: learner ? 0 : peers,
      allowsFaults,
      now: () => SIMULATION_EPOCH_MS + this.world.controls.now,
      identity: {
        networks,
        keep: (kept) => {
          if (options.isDiskFull?.()) throw new Error("no space left on device");
          networks = kept;
        },
      },
      ...(options.waits && { wait: new AbortController().signal }),
    });
    const cluster = new SimulatedMachine(settings, backend, network);
    return { cluster, connections, folder: () => ({ networks, original }) };
  }

  /** Builds the gateway arguments for one start of the machine `name`, and counts that start. */
  #args(name: string, options: MachineOptions): Omit<GatewayArgs, "terms"> {
    const { join = [], net, key, passphrase = "a passphrase", old } = options;
    const life = `${++this.#starts}`.padStart(6, "0");
    const secretOf = (text: string): Uint8Array => new TextEncoder().encode(text);
    const founds = `founded by ${name}${this.#founders.has(name) ? ` at start ${life}` : ""}`;
    const mayFound = join.length === 0 && net === undefined;
    if (mayFound) this.#founders.add(name);
    const until = (old?.for ?? 0) + SIMULATION_EPOCH_MS + this.world.controls.now;
    return {
      machine: name,
      secret: secretOf(passphrase),
      ...(old && { old: { secret: secretOf(old.passphrase), until } }),
      life,
      ...(key && { key }),
      join: join.map((other) => `${other}:1`),
      ...(net !== undefined && { net }),
      ...(mayFound && { founds }),
    };
  }

  /** The checker needs no initial voters, because each peer reports its voter set. */
  #createFeed(): SystemEventFeed {
    const setup = { voters: [], uriOf: (voter: string) => uriOf(peerOf(voter)) };
    return new SystemEventFeed(
      new TraceChecker(setup, (violation) => {
        this.violations.push(violation);
        this.#onViolation();
      }),
    );
  }

  /** Crashes a machine's gateway, and resets its connections as the operating system would. */
  crashGateway(name: string): void {
    this.network.crash(this.#hosts.get(name) ?? name);
    this.get(name).crashThread(GATEWAY);
  }

  /** Kills a machine as `kill -9` does, and returns its persistent state. */
  async kill(name: string): Promise<MachineFolder> {
    const machine = this.get(name);
    this.#all.delete(name);
    this.network.crash(this.#hosts.get(name) ?? name);
    return { records: await machine.kill(), ...this.#folders.get(name)!() };
  }

  /** Stops a machine gracefully, as `troupe down` does. Returns the contents of its folder. */
  async stop(name: string): Promise<MachineFolder> {
    const machine = this.get(name);
    this.#all.delete(name);
    await machine.close();
    return { records: machine.records, ...this.#folders.get(name)!() };
  }

  [Symbol.dispose](): void {
    this.world.abandon();
  }

  /** Advances virtual time by `ms` milliseconds. */
  advance(ms: number): Promise<void> {
    return this.world.controls.advance(ms);
  }
}
