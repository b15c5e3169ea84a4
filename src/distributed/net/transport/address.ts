// Parses, formats and resolves network addresses, and explains listen and connect failures.

import { lookup } from "node:dns/promises";
import { createServer, isIP } from "node:net";
import { InvalidOptionError } from "../../../actors/mod.ts";
import { NetworkError } from "../errors.ts";
import { describeDialFailure, isConnectionRefused } from "../dial_failures.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
}

/**
 * Parses `host:port`, `[::1]:port` or `/ip4/host/tcp/port`.
 *
 * @throws InvalidOptionError if `text` has none of these forms
 */
export function parseAddress(text: string): Address {
  const [, , long, longPort] = /^\/(ip4|ip6|dns4?)\/([^/]+)\/tcp\/(\d+)(?:\/.*)?$/.exec(text) ?? [];
  const [, bracketed, plain, shortPort] = /^(?:\[([^\]]+)\]|([^:/\s]+)):(\d+)$/.exec(text) ?? [];
  const host = long ?? bracketed ?? plain;
  const port = Number(longPort ?? shortPort);
  if (host !== undefined && port <= 65_535) return { host, port };
  throw new InvalidOptionError("address", text, "a host and port, such as 192.0.2.7:4711");
}

/** Formats an address as `host:port`, with an IPv6 host in brackets. */
export function addressText({ host, port }: Address): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

export function isWildcard(host: string): boolean {
  return host === "0.0.0.0" || host === "::";
}

/**
 * Resolves the host name, and returns one address per IP address in the resolver's order.
 *
 * @throws NetworkError if the name cannot be resolved or has a zone ID
 */
export async function resolveAddress({ host, port }: Address): Promise<Address[]> {
  if (host.includes("%")) {
    const why = "its zone ID (the part from %) is valid on only one machine";
    throw new NetworkError("address", `${host} cannot be used: ${why}. Use another address`);
  }
  const found = isIP(host) !== 0 ? [{ address: host }] : await lookup(host, { all: true }).catch(
    (cause) => {
      throw new NetworkError("address", `Cannot resolve the host name ${host}`, { cause });
    },
  );
  const hosts = found.map(({ address }) => address.replace(/^::ffff:(?=[\d.]+$)/i, ""));
  return [...new Set(hosts)].map((each) => ({ host: each, port }));
}

/**
 * Checks that this machine can listen on `address` by briefly binding to it.
 *
 * @throws NetworkError with the reason if it cannot
 */
export async function checkCanListen(address: Address): Promise<void> {
  // An open connection would keep `close()` from completing.
  const server = createServer((socket) => socket.destroy());
  try {
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen({ ...address, exclusive: true, ipv6Only: true }, resolve);
    });
  } catch (cause) {
    const text = addressText(address);
    const why = explainListenFailure(cause as Error);
    throw new NetworkError("address", `Cannot listen on ${text}: ${why}`, { cause });
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
}

function explainListenFailure({ code, message }: Error & { readonly code?: string }): string {
  if (code === "EADDRINUSE") return "the port is already in use";
  if (code === "EADDRNOTAVAIL") return "it is not an address of this machine";
  if (code === "EACCES") return "ports below 1024 require elevated privileges";
  return message;
}

/** Replaces port 0 in `address` with `port` if that port is free. */
export async function withPreferredPort(
  address: Address,
  port: number | undefined,
): Promise<Address> {
  if (address.port !== 0 || port === undefined) return address;
  const wanted = { ...address, port };
  return await checkCanListen(wanted).then(() => wanted, () => address);
}

export function unreachableError(address: Address, cause: unknown): NetworkError {
  const advice = isConnectionRefused(cause) ? ". Check that troupe runs there with --listen" : "";
  const message = describeDialFailure(addressText(address), cause) + advice;
  return new NetworkError("unreachable", message, { cause });
}
