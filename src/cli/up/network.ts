import type { Command } from "commander";
import { hostname } from "node:os";
import type { Cluster, ClusterOptions } from "../../cluster/api.ts";
import { readFile } from "node:fs/promises";
import { show } from "../../actor/mod.ts";
import { parseAddress } from "../../net/address.ts";
import { NAME } from "../../net/network_args.ts";
import { SHORTEST_PASSPHRASE } from "../../net/secret.ts";
import type { Io } from "../io.ts";
import { isTerminal } from "../io.ts";
import { encodingOf } from "../../lab/scenario/file_text.ts";
import { codeOf, UsageError } from "../errors.ts";
import { fullPath } from "../full_path.ts";
import { duration, someText } from "../parse_options.ts";
import { newPassphrase } from "./invitation.ts";
import { typedSecret } from "./typed_secret.ts";

/** The options of `troupe up` for several machines, as commander gives them. */
export interface NetworkOptions {
  readonly net?: string;
  readonly listen?: string | readonly string[];
  readonly announce?: readonly string[];
  readonly join?: readonly string[];
  readonly learner?: boolean;
  readonly allowFaults?: boolean;
  readonly passphraseFile?: string;
  readonly oldPassphraseFile?: string;
  /** Milliseconds. */
  readonly oldPassphraseFor?: number;
  /** Begins anew, whatever votes this machine has. */
  readonly new?: boolean;
}

/** Whether the cluster is to run in another process. */
interface Background {
  readonly detach?: boolean;
  readonly tmux?: boolean;
}

/** Where the passphrase of a network is looked for. */
const PASSPHRASE = "TROUPE_PASSPHRASE";
const OLD_PASSPHRASE = "TROUPE_OLD_PASSPHRASE";
/** Where one listens that founds a network by making its passphrase. */
const ANYWHERE = "[::]:0";

const oneMore = (text: string, before: readonly string[] = []) => [...before, someText(text)];

/** Adds them. */
export function addNetworkOptions(command: Command): void {
  command
    .option(
      "--net <name>",
      "join the machines of that name on the local network; with --listen, or a passphrase that is made here, found it",
      someText,
    )
    .option(
      "--listen <address>",
      "let other machines join at host:port, with the same passphrase; may be given several times",
      oneMore,
    )
    .option(
      "--announce <address>",
      "tell the others a host:port that leads here, as a forwarded port; may be given several times",
      oneMore,
    )
    .option(
      "--join <address...>",
      "make one cluster with the machines there, as 192.0.2.7:4711; waits until one answers",
    )
    .option("--learner", "with --join: share and download, but do not vote")
    .option(
      "--allow-faults",
      "let the other machines crash this one's peers, and disturb their links",
    )
    .option(
      "--new",
      "come as a new machine: without the key, the votes and the machines that earlier runs here have left",
    )
    .option(
      "--passphrase-file <file>",
      "the passphrase of the network is its first line; else it is in TROUPE_PASSPHRASE, or asked for",
      someText,
    )
    .option(
      "--old-passphrase-file <file>",
      `the passphrase of before, which holds for a time beside the new one; else it is in ${OLD_PASSPHRASE}`,
      someText,
    )
    .option(
      "--old-passphrase-for <time>",
      "how long that holds from now on, as 2h; a day unless given",
      duration,
    );
}

/** Whether this machine comes to others, who share files already. */
export function joinsOthers({ net, listen, join }: NetworkOptions): boolean {
  return join !== undefined || (net !== undefined && listen === undefined);
}

/** The first part of the names of this machine's peers; undefined where it is alone. */
export function machineOf(
  { net, listen, join, name }: NetworkOptions & { readonly name?: string },
): string | undefined {
  if (net === undefined && listen === undefined && join === undefined) return undefined;
  if (name !== undefined) {
    if (NAME.test(name)) return name;
    throw new UsageError(
      `--name is ${
        show(name)
      }, expected small letters, digits and dashes: peers are called after it`,
    );
  }
  const [first = ""] = hostname().toLowerCase().split(".");
  return first.replace(/[^a-z0-9]+/g, "-").replace(/^-+|-+$/g, "").slice(0, 63) || "machine";
}

/** The first line of a file. @throws UsageError if it says no passphrase, or cannot be read */
async function passphraseIn(option: string, name: string, cwd: string): Promise<string> {
  const file = `${option} ${name}`;
  const bytes = await readFile(fullPath(cwd, name)).catch((cause: unknown) => {
    throw new UsageError(`${file} cannot be read: ${codeOf(cause) ?? String(cause)}`, { cause });
  });
  // PowerShell writes UTF-16, and editors a mark in front that nobody sees: the other machines have the same words in other bytes.
  const [line = ""] = new TextDecoder(encodingOf(bytes)).decode(bytes).split(/\r?\n/);
  const passphrase = line.trim();
  if (passphrase === "") throw new UsageError(`${file} has no first line`);
  if (!passphrase.includes("\ufffd")) return passphrase;
  throw new UsageError(`${file} is not UTF-8, but of an old code page: save it as UTF-8`);
}

/** The passphrase, from where it was put; typed by the person where it is nowhere, and "" where one is to be made. @throws UsageError */
async function passphraseOf(
  { passphraseFile, detach, tmux, join, learner }: NetworkOptions & Background,
  io: Io,
): Promise<string> {
  if (passphraseFile !== undefined) {
    return await passphraseIn("--passphrase-file", passphraseFile, io.cwd);
  }
  const passphrase = io.env[PASSPHRASE];
  if (passphrase) return passphrase;
  // What goes on in the background cannot be handed what was typed here.
  const asks = !detach && !tmux;
  const makes = join === undefined && !learner;
  const typed = asks && isTerminal(io.stdin, io.env) && isTerminal(io.stderr, io.env)
    ? await typedSecret(io, `passphrase of the network${makes ? " (Enter makes a new one)" : ""}: `)
    : undefined;
  if (typed || (typed === "" && makes)) return typed;
  throw new UsageError(`Several machines share a passphrase, and ${PASSPHRASE} is not set`, {
    hint: `Set it to the same 8 or more characters on each: export ${PASSPHRASE}=..., ` +
      "or put it into a file: --passphrase-file",
  });
}

/** @throws UsageError if `text`, which `option` has, is no address */
function checkAddress(option: string, text: string): void {
  try {
    parseAddress(text);
  } catch (cause) {
    const expected = "an address with its port, as 192.0.2.7:4711";
    throw new UsageError(`${option} is ${show(text)}, expected ${expected}`, { cause });
  }
}

/** The options for the network that a cluster is to be in, and the passphrase if it was `made` just now. @throws UsageError */
export async function networkOf(
  options: NetworkOptions & Background & { readonly name?: string },
  io: Io,
): Promise<Pick<ClusterOptions, "network" | "machine"> & { readonly made?: string }> {
  const { net, join, announce, learner, allowFaults, oldPassphraseFile, oldPassphraseFor } =
    options;
  const machine = machineOf(options);
  if (learner && !joinsOthers(options)) {
    const why = machine === undefined ? "" : ", and --listen alone founds a network";
    throw new UsageError(`--learner is for who joins others${why}: --join says where`);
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
      throw new UsageError(`${idle} is for one of several machines: see --listen and --join`);
    }
    return {};
  }
  for (const address of [options.listen ?? []].flat()) checkAddress("--listen", address);
  for (const address of announce ?? []) checkAddress("--announce", address);
  for (const address of join ?? []) checkAddress("--join", address);
  if (net !== undefined && !NAME.test(net)) {
    throw new UsageError(`--net is ${show(net)}, expected small letters, digits and dashes`);
  }
  const given = await passphraseOf(options, io);
  const passphrase = given || await newPassphrase();
  const oldPassphrase = oldPassphraseFile === undefined
    ? io.env[OLD_PASSPHRASE] || undefined
    : await passphraseIn("--old-passphrase-file", oldPassphraseFile, io.cwd);
  if (oldPassphrase === undefined && oldPassphraseFor !== undefined) {
    throw new UsageError(`--old-passphrase-for needs ${OLD_PASSPHRASE} or --old-passphrase-file`);
  }
  for (const [which, text] of [["", passphrase], ["old ", oldPassphrase]]) {
    if (text === undefined || text.length >= SHORTEST_PASSPHRASE) continue;
    // Not shown: it may be a part of the right one.
    const expected = `at least ${SHORTEST_PASSPHRASE} characters`;
    throw new UsageError(`The ${which}passphrase is too short, expected ${expected}`);
  }
  // Nobody else knows a passphrase that was just made, so there is nobody to join.
  const listen = options.listen ?? (given === "" ? ANYWHERE : undefined);
  return {
    machine,
    ...(given === "" && { made: passphrase }),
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

/** What others type to join this machine, with the timers that all must have; undefined where it listens nowhere. */
export function joinCommand(
  { place }: Pick<Cluster, "place">,
  { net, profile, heartbeat, timeout }: NetworkOptions & {
    readonly profile: string;
    readonly heartbeat?: number;
    readonly timeout?: readonly [min: number, max: number];
  },
  called: string,
): string | undefined {
  const [address] = place?.addresses ?? [];
  if (address === undefined) return undefined;
  return [
    `${called} up`,
    // Shells take brackets for a pattern.
    net === undefined ? `--join ${address.replace(/^\[.*/, "'$&'")}` : `--net ${net}`,
    ...profile === "default" ? [] : [`--profile ${profile}`],
    ...heartbeat === undefined ? [] : [`--heartbeat ${heartbeat}ms`],
    ...timeout === undefined ? [] : [`--timeout ${timeout[0]}ms-${timeout[1]}ms`],
  ].join(" ");
}
