import { join } from "node:path";
import type { ActorDefinition, NameRef, Registry, SystemEvent } from "../actor/mod.ts";
import { fromModule, Refusal } from "../actor/mod.ts";
import type { Config } from "../election/mod.ts";
import { compareConfig } from "../election/mod.ts";
import type {
  ConnectedMachine,
  GatewayArgs,
  GatewayProtocol,
  Place,
  RefusedMachine,
} from "../net/mod.ts";
import { NetworkError } from "../net/errors.ts";
import { networkArgs } from "../net/network_args.ts";
import type { gateway } from "../net/threads_gateway.ts";
import type { PeerProtocol } from "../peer/mod.ts";
import { PEER_PREFIX, peerName } from "../peer/directory.ts";
import type { LinkRule } from "../runtime/mod.ts";
import { moduleUrl } from "../runtime/mod.ts";
import { child } from "../supervision/mod.ts";
import type { NetworkOptions, PeerView } from "./api.ts";
import { Identity } from "./identity.ts";
import { NetworkNote } from "./network_note.ts";
import { changeRefusals, refusalsOf } from "./refusals.ts";
import type { Household } from "./steward.ts";
import { Steward } from "./steward.ts";

const GATEWAY = "troupe.gateway";
/** Milliseconds in which its thread has loaded the engine, which a small or busy computer takes long for. */
const START_TIMEOUT = 60_000;
/** Milliseconds in which a peer of another machine tells the electorate that it knows. */
const PATIENCE = 5_000;
/** The events of this machine's peers that other machines are told: who is up, who follows whom, and who was elected, so that each sees a second tracker. */
const TOLD: readonly string[] = ["peer.up", "peer.down", "peer.role", "election.win"];

/** How a cluster reaches other machines. */
export interface NetworkSetup {
  readonly gateway: ActorDefinition<GatewayArgs, GatewayProtocol>;
  readonly args: GatewayArgs;
  /** Whether the peers of a machine that joins stay learners. */
  readonly learner: boolean;
  /** Whether other machines may break this one's peers; default false. */
  readonly allowsFaults?: boolean;
  /** Which network the votes in the cluster's folder are of. */
  readonly note: NetworkNote;
  /** Kept in the cluster's folder; there is none in simulations. */
  readonly identity?: Identity;
  /** That of the cluster; there is none in simulations. */
  readonly folder?: string;
}

/** Other machines over TCP. @throws InvalidOptionError if the passphrase is too short */
export function overTcp(
  options: NetworkOptions,
  machine: string,
  elections: Pick<GatewayArgs, "terms" | "patience">,
  folder: string,
): NetworkSetup {
  const note = new NetworkNote(join(folder, "network"));
  const identity = new Identity(folder);
  const { key, port } = identity;
  const { passphrase, listen, join: others = [], learner = false, net } = options;
  const { allowFaults: allowsFaults = false } = options;
  return {
    gateway: fromModule<typeof gateway>(moduleUrl("../../workers/gateway.ts", import.meta.url)),
    args: {
      ...networkArgs({
        machine,
        passphrase,
        listen,
        join: others,
        terms: elections.terms,
        network: note.network,
        net,
      }),
      ...elections,
      key,
      ...(port !== undefined && { port }),
      refused: refusalsOf(folder),
    },
    learner,
    allowsFaults,
    note,
    identity,
    folder,
  };
}

function portOf(place: Place | undefined): number | undefined {
  const port = place?.addresses[0]?.split(":").at(-1);
  return port === undefined ? undefined : Number(port);
}

/** The other machines, as a cluster sees them. */
export class ClusterNetwork {
  /** Whether it is joined, and not founded here. */
  readonly joins: boolean;
  /** Whether other machines have known this one before this start, and may count on votes that it gave. */
  readonly met: boolean;
  readonly #setup: NetworkSetup;
  #gateway: NameRef<GatewayProtocol> | undefined;
  #place: Place | undefined;
  #joined = false;
  /** Whether it was founded here, and no other machine has come yet. */
  #alone: boolean;

  constructor(setup: NetworkSetup) {
    this.#setup = setup;
    this.joins = setup.args.join.length > 0 || setup.args.network === undefined;
    this.met = setup.note.met;
    this.#alone = !this.joins && !this.met;
  }

  /** Whether the peers that join shall vote. */
  get votes(): boolean {
    return this.joins && !this.#setup.learner;
  }

  /** Whether this machine's peers are part of it. */
  get joined(): boolean {
    return this.#joined;
  }

  get place(): Place | undefined {
    return this.#place;
  }

  /** This machine, as others see it. */
  get self(): ConnectedMachine | undefined {
    if (this.#place === undefined) return undefined;
    const { key, addresses } = this.#place;
    return { name: this.#setup.args.machine, key, address: addresses.join(", ") };
  }

  async connected(): Promise<readonly ConnectedMachine[]> {
    return await this.#gateway?.ask.machines() ?? [];
  }

  get refused(): readonly RefusedMachine[] {
    return this.#setup.args.refused ?? [];
  }

  /** Changes who may not join, also for the next start. */
  async refuse(
    change: (before: readonly RefusedMachine[]) => readonly RefusedMachine[],
  ): Promise<void> {
    const { args, folder } = this.#setup;
    const refused = folder === undefined ? change(this.refused) : changeRefusals(folder, change);
    // Its supervisor starts the gateway with this very object.
    Object.assign(args, { refused });
    await this.#gateway?.ask.refuse(refused);
  }

  get spec(): ReturnType<typeof child> {
    return child({
      id: GATEWAY,
      name: GATEWAY,
      start: this.#setup.gateway,
      args: this.#setup.args,
      placement: "thread",
      startTimeout: START_TIMEOUT,
      backoff: { min: 500, max: 5_000, randomFactor: 0 },
    });
  }

  /** Whom the other machines ask when they want something of this one. */
  steward(household: Omit<Household, "machine" | "allowsFaults">): Steward {
    const { args: { machine }, allowsFaults = false } = this.#setup;
    return new Steward({ ...household, machine, allowsFaults });
  }

  /** How messages travel from now on from a peer of this machine to one of another. */
  link(from: string, to: string, rule: LinkRule): void {
    this.#gateway?.tell.link(peerName(from), peerName(to), rule);
  }

  /** Settles when the others are found. @throws NetworkError, also if the votes in the cluster's folder are those of another network */
  async open(registry: Registry): Promise<void> {
    this.#gateway = registry.via<GatewayProtocol>(GATEWAY);
    this.#place = await this.#gateway.with({ timeout: Infinity }).ask.opened();
    const { network, addresses: [listen] } = this.#place;
    const { args, note } = this.#setup;
    if ((note.network ?? network) !== network) {
      const why = `The votes in ${note.folder} are those of another network: use another folder`;
      throw new NetworkError("other_network", why);
    }
    // Its supervisor starts it with this very object: the others find its next life where they knew it.
    const port = portOf(this.#place);
    // At all addresses that it was told, as 0.0.0.0.
    const same = args.listen?.replace(/\d+$/, String(port ?? "")) ?? listen;
    Object.assign(args, { network, ...(same !== undefined && { listen: same }) });
  }

  /** This machine's peers are part of it: should they end without a word, they are to come back with their votes. */
  remember(): void {
    this.#joined = true;
    const { note, args, identity } = this.#setup;
    note.keep(`${args.network}`, this.#alone);
    identity?.keep(portOf(this.#place));
  }

  /** Another machine is there: from now on it may count on this one's votes. */
  meet(): void {
    this.#alone = false;
    this.#setup.note.meet();
  }

  /** Nobody counts on the votes in the cluster's folder any more, and the others need not wait for this machine. */
  async leave(): Promise<void> {
    this.#setup.note.drop();
    // One that has crashed has no connections, either.
    await this.#gateway?.ask.leave().catch(() => {});
  }

  /** Tells the others what happens to a peer of this machine. */
  tell({ kind, data }: Pick<SystemEvent, "kind" | "data">): void {
    if (!TOLD.includes(kind)) return;
    // Why a peer ended may name what is this machine's own affair.
    const { reason: _reason, ...told } = data;
    this.#gateway?.tell.news(String(data["peer"]), kind, told);
  }

  /** The same for all that is so by now: a gateway that has just come up knows nothing. */
  tellAll(peers: readonly PeerView[]): void {
    for (const { id: peer, role, epoch, tracker, up, machine } of peers) {
      if (!up || machine !== undefined) continue;
      for (const kind of ["peer.up", "peer.role"]) {
        this.tell({ kind, data: { peer, role, epoch, tracker } });
      }
    }
  }

  /** The newest electorate that a peer of any machine knows. @throws the last error if none answers */
  async electorate(registry: Registry): Promise<Config> {
    const peers = await registry.list({ prefix: PEER_PREFIX });
    const answers = await Promise.allSettled(
      peers.map(({ ref }) => ref.as<PeerProtocol>().with({ timeout: PATIENCE }).ask.standing()),
    );
    let newest: Config | undefined;
    for (const answer of answers) {
      if (answer.status !== "fulfilled") continue;
      const { config } = answer.value;
      if (!newest || compareConfig(config.epoch, config.version, newest) > 0) newest = config;
    }
    if (newest !== undefined) return newest;
    throw new NoPeersError("The machines of the network have no peers that answer");
  }
}

/** Nobody is there who knows who votes. */
class NoPeersError extends Refusal {
  readonly code = "no_peers";
}
