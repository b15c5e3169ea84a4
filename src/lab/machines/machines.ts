import type { ActorDefinition, Protocol, SystemEvent } from "../../actor/mod.ts";
import type { SimulatedClusterOptions } from "../../cluster/api.ts";
import { LocalCluster } from "../../cluster/cluster.ts";
import { InSimulation } from "../../cluster/in_simulation.ts";
import { patienceOf, termsOf } from "../../cluster/options.ts";
import { ClusterNetwork } from "../../cluster/network.ts";
import type { NoteFiles } from "../../cluster/network_note.ts";
import { NetworkNote } from "../../cluster/network_note.ts";
import { started } from "../../cluster/started.ts";
import { gatewayWith } from "../../net/gateway.ts";
import { optional } from "../../net/libp2p_engine.ts";
import { MemoryNetwork } from "../../net/memory_engine.ts";
import type { Cbor, CborTags } from "../../net/packing.ts";
import { Packing } from "../../net/packing.ts";
import { PEER_OFFER } from "../../net/peer_offer.ts";
import { proverOf } from "../../net/secret.ts";
import { peerName } from "../../peer/directory.ts";
import { statePath } from "../../peer/state_file.ts";
import { SimulatedWorld } from "../../runtime/simulation/system.ts";
import type { Violation } from "../invariants/mod.ts";
import { SystemEventFeed, TraceChecker } from "../invariants/mod.ts";

const GATEWAY = "troupe.gateway";
const KEPT = "election.config_kept";

/** The options of a machine. */
export interface MachineOptions
  extends Pick<SimulatedClusterOptions, "peers" | "files" | "profile" | "peer"> {
  /** Machines of the network that it joins; founds one without. */
  readonly join?: readonly string[];
  readonly learner?: boolean;
  /** Whether others may break its peers. */
  readonly allowsFaults?: boolean;
  /** Looks around for others instead. */
  readonly net?: string;
  readonly passphrase?: string;
  /** Where it is reached; as it is called unless told. */
  readonly host?: string;
  /** The key by which the others know it again; a new one unless told. */
  readonly key?: Uint8Array;
  /** Where it notes which network its votes are of; in memory unless told. */
  readonly file?: string;
}

/** What stays of a machine that was killed, and is there at its next start. */
export interface Remains {
  readonly note: NetworkNote;
  /** The file with the votes of each peer; who takes one away has it lost. */
  readonly records: Map<string, Uint8Array>;
}

/** How machines pack their messages. @throws NetworkError if the packages for that are missing */
export async function packingOfMachines(): Promise<Packing> {
  return new Packing(
    await optional<Cbor>("cborg"),
    await optional<CborTags>("cborg", "/taglib"),
  );
}

/** A simulated machine: a cluster of its own, in the time of all others. */
export class SimulatedMachine extends LocalCluster {
  readonly backend: InSimulation;
  #killed = false;

  constructor(options: SimulatedClusterOptions, backend: InSimulation, network: ClusterNetwork) {
    super(options, backend, network);
    this.backend = backend;
  }

  /** As when it is closed, without the end of time for the others. */
  override leave(): Promise<void> {
    return this.#killed ? Promise.resolve() : super.leave();
  }

  override get joinedVoters(): readonly string[] | undefined {
    return super.joinedVoters;
  }

  /** Ends the thread at `place` as by a crash; nothing, if it has crashed and is not back yet. */
  crashThread(place: string): void {
    const { controls } = this.backend.world;
    if (controls.places().includes(place)) controls.crash(place);
  }

  /** Ends all of it without a word to the others. Gives the records that are on its disks then. */
  async kill(): Promise<Remains["records"]> {
    this.#killed = true;
    for (const place of [GATEWAY, ...this.peers.map(peerName)]) this.crashThread(place);
    await this.close();
    return new Map(this.peers.flatMap((id) => {
      const record = this.backend.disk(id).read(statePath(this.backend.paths(id).state));
      return record === undefined ? [] : [[id, record]];
    }));
  }
}

/** Simulated machines with a network between them, and the invariants of elections over the events of all. */
export class Machines implements Disposable {
  readonly network: MemoryNetwork = new MemoryNetwork();
  readonly violations: Violation[] = [];
  readonly events: SystemEvent[] = [];
  readonly #seed: string | number;
  readonly #all = new Map<string, SimulatedMachine>();
  readonly #violated: () => void;
  readonly #notes = new Map<string, NetworkNote>();
  /** The time of all, which outlives each of them. */
  readonly world: SimulatedWorld;
  #packing: Promise<Packing> | undefined;
  #starts = 0;
  #feed: SystemEventFeed | undefined;

  /** @param violated is called when an invariant is broken */
  constructor(seed: string | number, violated: () => void = () => {}) {
    this.#violated = violated;
    this.#seed = seed;
    this.world = new SimulatedWorld({ seed });
  }

  get(name: string): SimulatedMachine {
    const machine = this.#all.get(name);
    if (machine === undefined) throw new Error(`There is no machine ${name}`);
    return machine;
  }

  /** Starts a machine, anew or with what is `left` of it. @throws NetworkError, as `troupe up` */
  async start(
    name: string,
    options: MachineOptions = {},
    left?: Remains,
  ): Promise<SimulatedMachine> {
    const {
      peers = 1,
      files,
      profile,
      peer,
      join = [],
      learner = false,
      passphrase = "a passphrase",
    } = options;
    const { host = name, net, file, key, allowsFaults = false } = options;
    const note = left?.note ??
      (file === undefined ? new NetworkNote(name, inMemory()) : new NetworkNote(file));
    // A founder that nobody joined, and of which nothing is left, counts its epochs anew.
    if (left?.records.size === 0 && !note.met) this.#feed = undefined;
    this.#feed ??= new SystemEventFeed(
      new TraceChecker({
        voters: Array.from({ length: peers }, (_, i) => `${name}-${i + 1}`),
        uriOf: (peer) => `troupe:${peer}`,
      }, (violation) => {
        this.violations.push(violation);
        this.#violated();
      }),
    );
    const settings: SimulatedClusterOptions = {
      runtime: "simulation",
      machine: name,
      peers,
      seed: `${this.#seed} ${name}${left === undefined ? "" : ` ${this.#starts}`}`,
      ...(files && { files }),
      ...(profile && { profile }),
      ...(peer && { peer }),
      onEvent: (event) => {
        // Each machine's own events are enough: news of others would be seen twice.
        if (event.data["machine"] !== undefined) return;
        this.events.push(event);
        this.#feed?.see(event);
        const kept = event.kind === "election.boot" && machine.joinedVoters;
        // A peer tells its voters only where they are not those that it was started with.
        if (kept) this.#feed?.see({ ...event, kind: KEPT, data: { ...event.data, kept } });
      },
    };
    // Before time begins for this machine: nothing of the platform is waited for in it.
    const packing = await (this.#packing ??= packingOfMachines());
    const backend = new InSimulation(settings, this.world);
    for (const [id, record] of left?.records ?? []) {
      backend.furnish(id);
      backend.disk(id).put(statePath(backend.paths(id).state), record);
    }
    const definition = gatewayWith({
      offer: PEER_OFFER,
      prove: proverOf,
      open: ({ key }, ctx) =>
        Promise.resolve({
          engine: this.network.engine(host, ctx, key),
          packing,
        }),
    });
    const machine: SimulatedMachine = new SimulatedMachine(
      settings,
      backend,
      new ClusterNetwork({
        gateway: backend.world.named(
          definition as ActorDefinition<never, Protocol>,
        ) as typeof definition,
        args: {
          machine: name,
          terms: termsOf(settings),
          patience: patienceOf(settings),
          secret: new TextEncoder().encode(passphrase),
          life: `${++this.#starts}`,
          ...(key && { key }),
          join: join.map((other) => `${other}:1`),
          ...(net !== undefined && { net }),
          ...(join.length === 0 && net === undefined && { network: `founded by ${name}` }),
        },
        learner,
        allowsFaults,
        note,
      }),
    );
    await started(machine);
    this.#all.set(name, machine);
    this.#notes.set(name, note);
    return machine;
  }

  /** The gateway of a machine crashes, and its system closes the connections. */
  crashGateway(name: string): void {
    this.network.crash(name);
    this.get(name).crashThread(GATEWAY);
  }

  /** Ends a machine as `kill -9` does. Gives what a next start finds. */
  async kill(name: string): Promise<Remains> {
    const machine = this.get(name);
    this.#all.delete(name);
    this.network.crash(name);
    return { records: await machine.kill(), note: this.#notes.get(name)! };
  }

  [Symbol.dispose](): void {
    this.world.abandon();
  }

  /** Lets time pass. */
  advance(ms: number): Promise<void> {
    return this.world.controls.advance(ms);
  }
}

function inMemory(): NoteFiles {
  const files = new Map<string, string>();
  return {
    read: (file) => files.get(file),
    write: (file, line) => void files.set(file, line),
    empty: (file) => void files.set(file, ""),
    remove: (file) => void files.delete(file),
  };
}
