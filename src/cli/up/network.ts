// Declares and validates the network options of `troupe up`.

import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import type { Command } from "commander";
import { show } from "../../actors/mod.ts";
import type { Cluster, ClusterOptions } from "../../p2p/cluster/api.ts";
import { parseAddress } from "../../distributed/net/transport/address.ts";
import { MACHINE_NAME_PATTERN } from "../../distributed/net/network_args.ts";
import { MIN_PASSPHRASE_LENGTH } from "../../distributed/net/membership/secret.ts";
import { UsageError } from "../errors.ts";
import type { Io } from "../io.ts";
import {
  collectOption,
  parseDurationOption,
  parseNonEmptyOption,
} from "../parser/parse_options.ts";
import { defaultMachineName } from "./machine_name.ts";
import {
  generatePassphrase,
  type PassphraseOptions,
  readPassphraseFile,
  readPassphraseVariable,
  resolvePassphrase,
} from "./passphrase.ts";

/** The network options of `troupe up`, as commander parses them. */
export interface NetworkOptions {
  readonly net?: string;
  readonly listen?: string | readonly string[];
  readonly announce?: readonly string[];
  readonly join?: readonly string[];
  readonly learner?: boolean;
  readonly allowFaults?: boolean;
  readonly passphraseFile?: string;
  readonly oldPassphraseFile?: string;
  /** How long the old passphrase stays valid, in milliseconds. */
  readonly oldPassphraseFor?: number;
  /** Whether to start as a new machine and ignore the saved key, votes and known machines. */
  readonly new?: boolean;
}

const OLD_PASSPHRASE_VARIABLE = "TROUPE_OLD_PASSPHRASE";
/** Any interface and port: the default if a generated passphrase creates the network. */
const ANY_LISTEN_ADDRESS = "[::]:0";

export function addNetworkOptions(command: Command): void {
  command
    .optionsGroup("Network options:")
    .option(
      "--net <name>",
      "name of the network to join on the LAN. To create the network instead, also pass --listen, or let troupe generate the passphrase.",
      parseNonEmptyOption,
    )
    .option(
      "--listen <address>",
      "host:port on which to listen for connections from other machines; repeatable",
      collectOption,
    )
    .option(
      "--announce <address>",
      "extra host:port at which other machines can reach this machine, such as a forwarded port; repeatable",
      collectOption,
    )
    .option(
      "--join <address...>",
      "join the cluster at these addresses, such as 192.0.2.7:4711; waits until a machine responds",
    )
    .option(
      "--learner",
      "join a network as a non-voting member that can still share and download files",
    )
    .option(
      "--allow-faults",
      "allow other machines to crash this machine's peers and inject link faults",
    )
    .option(
      "--new",
      "start as a new machine, ignoring the key, votes and known machines saved by earlier runs",
    )
    .option(
      "--passphrase-file <file>",
      "file whose first line is the network passphrase (default: TROUPE_PASSPHRASE, or a prompt)",
      parseNonEmptyOption,
    )
    .option(
      "--old-passphrase-file <file>",
      `file with the old passphrase, which stays valid during a passphrase change (default: ${OLD_PASSPHRASE_VARIABLE})`,
      parseNonEmptyOption,
    )
    .option(
      "--old-passphrase-for <time>",
      "how long the old passphrase stays valid, such as 2h (default: 24h)",
      parseDurationOption,
    );
}

/** Returns whether the options join an existing network instead of creating one. */
export function joinsOthers({ net, listen, join }: NetworkOptions): boolean {
  return join !== undefined || (net !== undefined && listen === undefined);
}

/** The name prefixes the machine's peer IDs. Returns `undefined` outside a network. */
export function resolveMachineName(
  { net, listen, join, name }: NetworkOptions & { readonly name?: string },
  cwd: string,
): string | undefined {
  if (net === undefined && listen === undefined && join === undefined) return undefined;
  if (name !== undefined) {
    if (MACHINE_NAME_PATTERN.test(name)) return name;
    throw new UsageError(
      `--name is ${
        show(name)
      }, expected lowercase letters, digits and dashes, because it becomes part of the peer names`,
    );
  }
  return defaultMachineName(cwd);
}

/** @throws UsageError that names `option` unless `text` is a `host:port` address */
function checkAddress(option: string, text: string): void {
  try {
    parseAddress(text);
  } catch (cause) {
    const expected = "host:port, such as 192.0.2.7:4711";
    throw new UsageError(`${option} is ${show(text)}, expected ${expected}`, { cause });
  }
}

/**
 * Converts the command-line options to the cluster's `network` and `machine` options. `generatedPassphrase` holds
 * the passphrase if it was just generated.
 *
 * @throws UsageError if the options are invalid or no passphrase is available
 */
export async function resolveNetworkOptions(
  options: NetworkOptions & PassphraseOptions & { readonly name?: string },
  io: Io,
): Promise<
  Pick<ClusterOptions, "network" | "machine"> & { readonly generatedPassphrase?: string }
> {
  const { net, join, announce, learner, allowFaults, oldPassphraseFile, oldPassphraseFor } =
    options;
  const machine = resolveMachineName(options, io.cwd);
  if (learner && !joinsOthers(options)) {
    const why = machine === undefined ? "" : " (--listen alone creates a new network)";
    throw new UsageError(
      `--learner requires joining an existing network${why}. Add --join <address>`,
    );
  }
  if (machine === undefined) {
    const idle = [
      allowFaults && "--allow-faults",
      options.new && "--new",
      options.passphraseFile !== undefined && "--passphrase-file",
      oldPassphraseFile !== undefined && "--old-passphrase-file",
      oldPassphraseFor !== undefined && "--old-passphrase-for",
      announce !== undefined && "--announce",
    ].find(Boolean);
    if (idle) {
      throw new UsageError(
        `${idle} applies only to a cluster of several machines. Add --listen, --join or --net`,
      );
    }
    return {};
  }
  for (const address of [options.listen ?? []].flat()) checkAddress("--listen", address);
  for (const address of announce ?? []) checkAddress("--announce", address);
  for (const address of join ?? []) checkAddress("--join", address);
  if (net !== undefined && !MACHINE_NAME_PATTERN.test(net)) {
    throw new UsageError(`--net is ${show(net)}, expected lowercase letters, digits and dashes`);
  }
  const given = await resolvePassphrase(options, io);
  const passphrase = given || await generatePassphrase();
  const oldPassphrase = oldPassphraseFile === undefined
    ? readPassphraseVariable(OLD_PASSPHRASE_VARIABLE, io)
    : await readPassphraseFile("--old-passphrase-file", oldPassphraseFile, io.cwd);
  if (oldPassphrase === undefined && oldPassphraseFor !== undefined) {
    throw new UsageError(
      `--old-passphrase-for requires ${OLD_PASSPHRASE_VARIABLE} or --old-passphrase-file`,
    );
  }
  for (const [which, text] of [["", passphrase], ["old ", oldPassphrase]]) {
    if (text === undefined || text.length >= MIN_PASSPHRASE_LENGTH) continue;
    // Do not include the rejected passphrase in the error, because it may be a truncated copy of
    // the real secret.
    const expected = `at least ${MIN_PASSPHRASE_LENGTH} characters`;
    throw new UsageError(`The ${which}passphrase is too short, expected ${expected}`);
  }
  // An empty `given` means that the passphrase was just generated, so this machine creates a new
  // network. It must then listen for connections, so that other machines can join.
  const listen = options.listen ?? (given === "" ? ANY_LISTEN_ADDRESS : undefined);
  return {
    machine,
    ...(given === "" && { generatedPassphrase: passphrase }),
    network: {
      passphrase,
      ...(oldPassphrase !== undefined && { oldPassphrase }),
      ...(oldPassphraseFor !== undefined && { oldPassphraseFor }),
      ...(announce !== undefined && { announce }),
      ...(options.new && { anew: true }),
      ...(net !== undefined && { net }),
      ...(listen !== undefined && { listen }),
      ...(join !== undefined && { join }),
      ...(learner && { learner }),
      ...(allowFaults && { allowFaults }),
    },
  };
}

/** Matches the names of the bridges that container and virtual machine software creates. */
const VIRTUAL_BRIDGE = /^(docker|br-|podman|cni|virbr|lx[cd]br|vboxnet|vmnet|vEthernet)/;
const MAX_JOIN_ADDRESSES = 3;

/**
 * Selects the addresses for a join command. Any of them may be the one that another computer can
 * reach, except for those of virtual bridges. One IP version is enough.
 */
export function selectJoinAddresses(
  addresses: readonly string[],
  interfaces: Readonly<Record<string, readonly { readonly address: string }[] | undefined>> =
    networkInterfaces(),
): readonly string[] {
  const bridged = Object.entries(interfaces).filter(([name]) => VIRTUAL_BRIDGE.test(name))
    .flatMap(([, all = []]) => all.map(({ address }) => address));
  const outer = addresses.filter((each) => !bridged.includes(parseAddress(each).host));
  const usable = outer.length > 0 ? outer : addresses;
  return usable.filter((each) => each.startsWith("[") === usable[0]!.startsWith("["))
    .slice(0, MAX_JOIN_ADDRESSES);
}

/**
 * Returns the command with which other machines join this one, including the timer options that all
 * machines must share. Returns `undefined` if this machine is not listening.
 */
export function joinCommand(
  { place }: Pick<Cluster, "place">,
  { net, profile = "default", heartbeat, timeout }: NetworkOptions & {
    readonly profile?: string;
    readonly heartbeat?: number;
    readonly timeout?: readonly [min: number, max: number];
  },
  called: string,
): string | undefined {
  const addresses = selectJoinAddresses(place?.addresses ?? []);
  if (addresses.length === 0) return undefined;
  return [
    `${called} up`,
    // Quote an IPv6 address, because shells treat brackets as a glob. Double quotes work in every
    // shell.
    ...net === undefined
      ? addresses.map((each) => `--join ${each.replace(/^\[.*/, '"$&"')}`)
      : [`--net ${net}`],
    ...profile === "default" ? [] : [`--profile ${profile}`],
    ...heartbeat === undefined ? [] : [`--heartbeat ${heartbeat}ms`],
    ...timeout === undefined ? [] : [`--timeout ${timeout[0]}ms-${timeout[1]}ms`],
  ].join(" ");
}

/**
 * Returns a warning if `--listen` names a host that resolves only to loopback addresses. Debian and
 * Ubuntu map the machine's own host name to 127.0.1.1.
 */
export function loopbackWarning(
  { place }: Pick<Cluster, "place">,
  { listen = [] }: NetworkOptions,
): string | undefined {
  const named = [listen].flat().map(parseAddress)
    .find(({ host }) => isIP(host) === 0 && host !== "localhost");
  const addresses = place?.addresses ?? [];
  const isLoopback = (address: string): boolean => /^(127\.|\[::1\])/.test(address);
  if (named === undefined || addresses.length === 0 || !addresses.every(isLoopback)) {
    return undefined;
  }
  return `${named.host} resolves to the loopback address ${
    addresses[0]
  }, so no other machine can ` +
    `connect. Use --listen 0.0.0.0:${named.port} or an IP address of this machine`;
}
