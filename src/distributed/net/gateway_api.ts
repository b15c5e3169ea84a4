// The arguments and protocol of the gateway, and the types that describe machines.

import type { ActorDefinition } from "../../actors/mod.ts";
import type { LinkRule } from "../../actors/runtime/mod.ts";
import type { Shared } from "./remote/export_policy.ts";
import type { MemberList, MemberRecord } from "./membership/roster.ts";

/** Loading the transport is slow on a small or busy computer. */
export const GATEWAY_START_TIMEOUT_MS = 60_000;

export interface GatewayArgs {
  /** The machine's name: lowercase letters, digits and hyphens. */
  readonly machine: string;
  /**
   * The ID of the network that this machine joined earlier, if any. If set, startup succeeds even
   * if the other machines are unreachable or reject this machine.
   */
  readonly network?: string | undefined;
  /**
   * The ID to use if this machine founds (creates) a new network. It does so if it belongs to no
   * network yet and no other machine responds. If undefined, this machine can only join a network.
   */
  readonly founds?: string | undefined;
  /**
   * Whether startup keeps waiting until another machine responds, instead of failing. Default:
   * `false`. Applies only to a machine that cannot start alone: it has not joined a network before
   * (`network`) and may not create one (`founds`).
   */
  readonly waits?: boolean;
  /**
   * The number of voters that this machine offers, and its start time. Both are published to the
   * other machines, so that the tracker (leader) can choose the voters.
   */
  readonly candidacy?: Pick<MemberRecord, "voters" | "startedAt">;
  /**
   * Whether this machine has already joined the network in this run, which is the case if only the
   * gateway actor is restarting. If so, startup does not wait for another machine.
   */
  readonly settled?: boolean;
  /**
   * Whether startup fails if a disconnected member of the network already has this machine's name.
   * Default: `false`.
   */
  readonly requireUnusedName?: boolean;
  /** The list of the network's machines that this machine saved earlier. */
  readonly known?: MemberList | undefined;
  /** A description of the election settings, which must be equal on all machines of a network. */
  readonly terms: string;
  /**
   * The longest acceptable round-trip time to another machine, in milliseconds. A slower connection
   * causes the warning event `machine.slow`. Default: no check.
   */
  readonly patience?: number;
  /**
   * The actors that other machines may call. Set by `connectMachines()`, whose machines are
   * forgotten soon after they disconnect. Default: the cluster's peers.
   */
  readonly share?: Shared;
  /** The secret derived from the passphrase. It is never sent to another machine. */
  readonly secret: Uint8Array;
  /** The previous passphrase's secret, accepted until `until`, in milliseconds since 1970. */
  readonly old?: { readonly secret: Uint8Array; readonly until: number };
  /**
   * The addresses to listen on, as `host:port`. Port 0 selects a free port. Default: the local
   * addresses of outgoing connections.
   */
  readonly listen?: readonly string[];
  /** Additional addresses at which other machines can reach this machine, as `host:port`. */
  readonly announce?: readonly string[];
  /** The network name by which machines on a local network discover each other. */
  readonly net?: string;
  /** The addresses of other machines, as `host:port`. Only one of them needs to respond. */
  readonly join: readonly string[];
  /** The Ed25519 private key (32 bytes) that identifies the machine. Default: a new key. */
  readonly key?: Uint8Array;
  /**
   * A string that is unique to each start of the machine. Other machines use it to tell a restart
   * apart from a second process that runs with the same key.
   */
  readonly life?: string;
  /** The port to prefer if any port is allowed, so that the machine keeps its previous address. */
  readonly port?: number | undefined;
  /**
   * Set if `network` had a different passphrase (`changed`), or if an earlier release did not record
   * it (`unknown`). The member list then stays private until a machine of that network connects.
   */
  readonly unconfirmed?: "changed" | "unknown" | undefined;
}

export type GatewayDefinition = ActorDefinition<GatewayArgs, GatewayProtocol>;

export type GatewayProtocol = {
  /**
   * Resolves when this machine is listening and has joined or created a network.
   *
   * @throws NetworkError
   */
  opened(): Promise<Place>;
  machines(): readonly ConnectedMachine[];
  /**
   * Tries once to connect to a machine, unless it is connected already or is this machine.
   * `addresses` is the `addresses` field that the machine registered with `MACHINE_NAME`.
   *
   * Does not wait for the attempt. Returns why the previous attempt failed, or undefined if the
   * machine is connected or no attempt has failed yet.
   */
  dial(addresses: string): DialFailure | undefined;
  absent(): readonly AbsentMachine[];
  /** Replaces the ban list on all machines with `machines`, and disconnects the banned machines. */
  refuse(machines: readonly RefusedMachine[]): void;
  roster(): MemberList;
  /** Adds a saved member list of the same network to the current list. */
  merge(known: MemberList): void;
  /**
   * Records on all machines that `peer` must be a voter (`true`) or a learner (`false`).
   * `undefined` leaves the choice to the tracker again.
   */
  pin(peer: string, votes: boolean | undefined): void;
  /** Delivers the remaining tells, notifies the other machines, and closes all connections. */
  leave(): Promise<void>;
  /**
   * Forwards an event to all connected machines. `about` is the name of the local actor that the
   * event concerns. The latest `peer.*` events are also sent to machines that connect later.
   */
  news(about: string, kind: string, data: Readonly<Record<string, unknown>>): void;
  /** Sets the injected fault for messages from the local actor `from` to the remote actor `to`. */
  link(from: string, to: string, rule: LinkRule): void;
};

/** The method that the proxy of a remote peer answers itself. */
export type ProxyProtocol = {
  /** Resolves when the file data that the peer's connection has accepted has left this machine. */
  flushed(): Promise<void>;
};

/** The name prefix of fault agents, the actors that handle fault requests from other machines. */
export const FAULT_AGENT_PREFIX = "p2p.steward.";

export function faultAgentName(machine: string): string {
  return `${FAULT_AGENT_PREFIX}${machine}`;
}

/** A machine's identity and addresses in a network. */
export interface Place {
  /** The machine's public key, encoded as a string. */
  readonly key: string;
  /** The addresses that the machine listens on, each in the form `host:port`. */
  readonly addresses: readonly string[];
  /**
   * The network's ID, which is generated when the network is created. If two networks merge, one
   * of the two IDs remains.
   */
  readonly network: string;
}

/** A machine that is connected to the network. */
export interface ConnectedMachine {
  /** The machine's name. */
  readonly name: string;
  /** The machine's public key, encoded as a string. */
  readonly key: string;
  /**
   * The address that the machine listens on. If it does not listen, the address that it connects
   * from.
   */
  readonly address: string;
  /**
   * The name of the machine that relays the connection. The relay cannot read the traffic. Absent
   * for a direct connection.
   */
  readonly through?: string;
  /** Present if the connection uses this machine's old passphrase. */
  readonly oldPassphrase?: true;
}

/** A member of the network that is not currently connected. It may be down or unreachable. */
export interface AbsentMachine {
  /** The machine's name. */
  readonly name: string;
  /** The machine's public key, encoded as a string. */
  readonly key: string;
  /** The machine's last known addresses, each in the form `host:port`. */
  readonly addresses: readonly string[];
  /** Why the last connection attempt failed. Absent until the first attempt has finished. */
  readonly why?: string;
  /** Set if the machine is running, but the handshake failed, such as for a wrong passphrase. */
  readonly isRejection?: true;
}

/**
 * The network's topology. Maps each machine name to the names of the machines that it reaches
 * without a relay. Covers this machine and all machines connected to it.
 */
export type Connectivity = ReadonlyMap<string, readonly string[]>;

/** A machine that is banned from the network. */
export interface RefusedMachine {
  /** The machine's name. */
  readonly name: string;
  /** The machine's public key, if the machine was connected when it was banned. */
  readonly key?: string | undefined;
}

export interface DialFailure {
  readonly message: string;
  /** Whether the other machine has responded with a rejection, such as for a wrong passphrase. */
  readonly isRejection: boolean;
}
