/** How the names begin of the actors that do for their machines what others ask of them. */
export const STEWARD_PREFIX = "p2p.steward.";

/** The registered name of that actor of `machine`. */
export function stewardName(machine: string): string {
  return `${STEWARD_PREFIX}${machine}`;
}

/** How a machine is reached, and the network that it is in. */
export interface Place {
  /** Its public key, as text. */
  readonly key: string;
  /** Where it listens, as `host:port`. */
  readonly addresses: readonly string[];
  /** Drawn when the network was founded. */
  readonly network: string;
}

/** Another machine that this one is connected with. */
export interface ConnectedMachine {
  readonly name: string;
  /** Its public key, as text. */
  readonly key: string;
  /** Where it listens; where it connects from, if it does not. */
  readonly address: string;
  /** The name of the machine that passes everything on, and cannot read it; absent where the connection is direct. */
  readonly through?: string;
}

/** A machine of the network that has not left it, and is not connected: it may be down, or up and out of reach. */
export interface AbsentMachine {
  readonly name: string;
  /** Its public key, as text. */
  readonly key: string;
  /** Where it was reached last, as `host:port`. */
  readonly addresses: readonly string[];
  /** Why the last try failed; absent before the first has ended. */
  readonly why?: string;
}

/** For this machine and each that it is connected with, by name: the machines that it has a direct connection to. */
export type Sight = ReadonlyMap<string, readonly string[]>;

/** A machine that this one makes no connection with. */
export interface RefusedMachine {
  readonly name: string;
  /** Its public key, as text, if it was connected then. */
  readonly key?: string | undefined;
}
