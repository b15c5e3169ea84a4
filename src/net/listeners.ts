// Where a machine listens, and which addresses it tells the others.
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import type { Address } from "./address.ts";
import {
  addressText,
  checkFree,
  isWildcard,
  numbered,
  parseAddress,
  preferring,
} from "./address.ts";

/** Addresses that a machine tells of itself, at most. */
export const MOST_ADDRESSES = 16;

/** Where to listen; nowhere unless told. Addresses are written `host:port`. */
export interface Listening {
  /** Port 0 for any; `[::]` stands for all addresses of both families, a name for those of its addresses that this machine has. */
  readonly listen?: readonly string[] | undefined;
  /** Whether it listens, instead, at each address from which it calls another machine. */
  readonly follows?: boolean;
  /** Where the others knew it: one that follows listens at those that it still has. */
  readonly before?: readonly string[] | undefined;
  /** The port where any would do, if it is free. */
  readonly port?: number | undefined;
  /** Addresses that lead here and are none of this machine's own, as forwarded ports. */
  readonly announce?: readonly string[] | undefined;
}

/** The sockets that listen. */
interface Sockets {
  listen(address: Address): Promise<void>;
  /** With all present addresses of the machine in the place of a wildcard. */
  addresses(): readonly Address[];
}

/** The addresses of this machine. */
export class Listeners {
  readonly #wanted: Listening;
  readonly #sockets: Sockets;
  /** Those at which one that follows has tried to listen. */
  readonly #followed = new Map<string, Promise<void>>();
  #port: number | undefined;

  constructor(wanted: Listening, sockets: Sockets) {
    this.#wanted = wanted;
    this.#sockets = sockets;
    this.#port = wanted.port;
  }

  /** @throws NetworkError if nobody can listen at one of the addresses */
  async open(): Promise<void> {
    const { listen = [], before = [] } = this.#wanted;
    for (const text of listen) {
      const address = parseAddress(text);
      const hosts = address.host === "::" ? wildcards() : await this.#hostsOf(address);
      for (const host of hosts) await this.#listen({ ...address, host });
    }
    for (const { host } of before.map(parseAddress)) await this.calledFrom(host);
  }

  /** Those of a name that this machine has; all if it has none, so that it is told why. */
  async #hostsOf(address: Address): Promise<readonly string[]> {
    const all = (await numbered(address)).map(({ host }) => host);
    const own = all.filter(isOwn);
    return own.length > 0 ? own : all;
  }

  async #listen(wanted: Address): Promise<void> {
    const address = await preferring(wanted, this.#port);
    await checkFree(address);
    await this.#sockets.listen(address);
    this.#port = this.#sockets.addresses()[0]?.port ?? this.#port;
  }

  /** This machine has called another one from its address `host`. Never rejects: who cannot listen there still calls. */
  async calledFrom(host: string): Promise<void> {
    if (this.#wanted.follows !== true || isIP(host) === 0 || isWildcard(host)) return;
    if (!this.#followed.has(host) && isOwn(host)) {
      this.#followed.set(host, this.#listen({ host, port: 0 }).catch(() => {}));
    }
    await this.#followed.get(host);
  }

  /** Where it listens, of the addresses that it has now; those that lead no further than the machine itself only if there are no others. */
  get own(): readonly Address[] {
    const all = this.#sockets.addresses();
    const now = all.some(({ host }) => isOwn(host)) ? all.filter(({ host }) => isOwn(host)) : all;
    const outer = now.filter(({ host }) => !isLoopback(host));
    return outer.length > 0 ? outer : now;
  }

  /** Where others reach it. */
  get addresses(): readonly string[] {
    const all = [...this.#wanted.announce ?? [], ...this.own.map(addressText)];
    return [...new Set(all)].slice(0, MOST_ADDRESSES);
  }
}

/** Some machines have IPv6 turned off. */
function wildcards(): string[] {
  const all = Object.values(networkInterfaces()).flat();
  return ["0.0.0.0", ...all.some((each) => each?.address.includes(":")) ? ["::"] : []];
}

function isLoopback(host: string): boolean {
  return host.startsWith("127.") || host === "::1";
}

function isOwn(host: string): boolean {
  if (host.startsWith("127.")) return true;
  return Object.values(networkInterfaces()).flat().some((each) => each?.address === host);
}
