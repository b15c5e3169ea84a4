// Validates the user's network options and converts them to gateway arguments.

import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { InvalidOptionError } from "../../actors/mod.ts";
import { isWildcard, parseAddress } from "./transport/address.ts";
import type { GatewayArgs } from "./gateway_api.ts";
import { secretOf } from "./membership/secret.ts";

/** Matches a valid machine name or network name. */
export const MACHINE_NAME_PATTERN: RegExp = /^[a-z0-9][a-z0-9-]{0,62}$/;

export function machineNameOf(host: string): string {
  const [label = ""] = host.toLowerCase().split(".");
  return label.replace(/[^a-z0-9]+/g, "-").replace(/^-+|-+$/g, "").slice(0, 63) || "machine";
}

/** Returns the host name with 48 random bits appended, such as `web-3f9c2a7b41d0`. */
export function uniqueMachineName(host: string = hostname()): string {
  return machineNameOf(host).slice(0, 50) + randomUUID().slice(-13);
}

/**
 * Returns whether a machine with these options may create a new network. It may not if it has
 * addresses to `join`. If it looks for the network on the LAN by name (`net`), it may create the
 * network only if it also sets `listen`.
 */
function mayCreateNetwork(
  { join = [], net, listen = [] }: Partial<Pick<GatewayArgs, "join" | "net" | "listen">>,
): boolean {
  return join.length === 0 && (net === undefined || listen.length > 0);
}

/** @throws InvalidOptionError */
export function networkArgs(named: {
  readonly machine: string;
  readonly passphrase: string;
  readonly terms: string;
  readonly listen?: string | readonly string[] | undefined;
  readonly announce?: string | readonly string[] | undefined;
  readonly join?: readonly string[] | undefined;
  readonly net?: string | undefined;
}): GatewayArgs {
  const { machine, passphrase, terms, join = [], net } = named;
  if (!MACHINE_NAME_PATTERN.test(machine)) {
    throw new InvalidOptionError("machine", machine, "lowercase letters, digits and hyphens");
  }
  if (net !== undefined && !MACHINE_NAME_PATTERN.test(net)) {
    throw new InvalidOptionError("net", net, "lowercase letters, digits and hyphens");
  }
  const [listen, announce] = [[named.listen ?? []].flat(), [named.announce ?? []].flat()];
  for (const address of [...listen, ...join]) parseAddress(address);
  for (const address of announce) {
    const { host, port } = parseAddress(address);
    if (port > 0 && !isWildcard(host) && address.length <= 300) continue;
    throw new InvalidOptionError(
      "announce",
      address,
      "a host and port that other machines can connect to",
    );
  }
  const args = { join, listen, announce, ...(net !== undefined && { net }) };
  return {
    ...args,
    machine,
    terms,
    secret: secretOf(passphrase),
    life: `${new Date().toISOString()} ${randomUUID()}`,
    ...(mayCreateNetwork(args) && { founds: randomUUID() }),
  };
}
