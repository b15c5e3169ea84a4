// Declares and validates the options of `troupe up`, converts them to cluster options, and
// serialises them for `--detach`.

import { join } from "node:path";
import process from "node:process";
import { DEFAULT_PEERS, MAX_PEERS } from "../../p2p/cluster/targets.ts";
import { runFolderName, RUNS_FOLDER } from "../../lab/run_folder/layout.ts";
import { Command, InvalidArgumentError, Option } from "commander";
import type { ClusterOptions } from "../../p2p/cluster/api.ts";
import {
  CLUSTER_PROFILES,
  isUnsafeVoting,
  majority,
  type Profile,
  type Protocol,
  PROTOCOLS,
  resolveOptions,
  timersOf,
} from "../../distributed/election/mod.ts";
import type { TimerSettings } from "../../p2p/cluster/capacity.ts";
import { SCALED_NETWORK_HINT } from "../../p2p/cluster/options.ts";
import type { ClusterPlan } from "../../lab/scenario/mod.ts";
import { STRATEGIES, type Strategy } from "../../actors/supervision/spec.ts";
import { UsageError } from "../errors.ts";
import {
  choiceOption,
  collectOption,
  integerParser,
  parseDurationOption,
  parseDurationRangeOption,
  parseNonEmptyOption,
} from "../parser/parse_options.ts";
import { EXPECTED_LIMIT, parseLimit, toTransferLimits, type TypedLimits } from "../limits.ts";
import { resolveOutputFolder } from "../paths.ts";
import { addNetworkOptions, type NetworkOptions, resolveMachineName } from "./network.ts";
import { type PolicyOptions, resolvePolicyOptions } from "./policy.ts";
import { type ExtraShare, resolveShares } from "./shared.ts";

/** The options of `troupe up`, as commander parses them. */
export interface UpOptions extends NetworkOptions, PolicyOptions {
  readonly peers: number;
  /** The unresolved `--share` values, in command-line order. */
  readonly share?: readonly string[];
  readonly ignore?: readonly string[];
  readonly downloads?: string;
  /** A valid limit, as the user typed it. */
  readonly uploadLimit?: string;
  readonly downloadLimit?: string;
  readonly profile?: Profile | "scaled";
  readonly heartbeat?: number;
  readonly timeout?: readonly [min: number, max: number];
  readonly protocol: Protocol;
  readonly seed?: string;
  readonly quorum?: number;
  readonly unsafe?: boolean;
  readonly restart: boolean;
  readonly strategy?: Strategy;
  readonly for?: number;
  readonly name?: string;
  readonly console: boolean;
  readonly detach?: boolean;
  readonly tmux?: boolean;
  readonly terminals?: boolean;
  /** The port of the web UI, or 0 for any free port. */
  readonly page?: number;
}

export function addUpOptions(command: Command): void {
  command
    .optionsGroup("Cluster options:")
    .addOption(
      new Option("-n, --peers <n>", "number of peers").argParser(integerParser(1, MAX_PEERS))
        .default(DEFAULT_PEERS).env("TROUPE_PEERS"),
    )
    .option(
      "--name <name>",
      "cluster name, used by attach, ps and down (default: generated from the seed)",
      parseNonEmptyOption,
    )
    .option("--seed <seed>", "seed for all random choices (default: random)", parseNonEmptyOption)
    .option(
      "--for <time>",
      "stop the cluster after this duration, such as 90s (default: stop when stdin ends)",
      parseDurationOption,
    )
    .addOption(
      choiceOption(
        "--strategy <name>",
        "restart strategy of the peers; gives them their own supervisor, which you can crash",
        STRATEGIES,
      ),
    )
    .option(
      "--policy <file>",
      "module whose hooks choose the chunks, uploads and votes of this machine's peers",
      parseNonEmptyOption,
    )
    .option(
      "--param <name=value>",
      "parameter for the policy, such as credit=2; repeatable",
      collectOption,
    )
    .option("--no-restart", "do not restart crashed peers automatically")
    .option("--no-console", "run without reading console commands")
    .option("-d, --detach", "run in the background; use troupe attach to open a console")
    .addOption(
      new Option(
        "--page [port]",
        "serve the web UI on localhost at this port (default: any free port)",
      )
        .argParser(integerParser(0, 65_535)).preset("0"),
    )
    .option(
      "--terminals",
      "open a terminal window for each peer; uses tmux if no terminal window can be opened",
    )
    .option("--tmux", "open a tmux window for each peer, with its console and log")
    .optionsGroup("File options:")
    .option(
      "--share <dir>",
      "folder or file that peer-1 shares (default: sample files). To choose another peer, write peer-2=<dir>. If the folder has subfolders named peer-1, peer-2 and so on, each peer shares its own subfolder. You can repeat this option.",
      collectOption,
    )
    .option(
      "--ignore <pattern>",
      "exclude files that match this .gitignore-style pattern from sharing; repeatable",
      collectOption,
    )
    .option(
      "--downloads <dir>",
      "download directory, with one subfolder per peer (default: inside the run folder)",
      parseNonEmptyOption,
    )
    .option(
      "--upload-limit <rate>",
      "total upload rate of each peer, such as 1MiB/s (default: unlimited)",
      checkLimitOption,
    )
    .option(
      "--download-limit <rate>",
      "total download rate of each peer, such as 1MiB/s (default: unlimited)",
      checkLimitOption,
    )
    .optionsGroup("Election options:")
    .addOption(
      choiceOption(
        "--profile <name>",
        "preset for the heartbeat interval and election timeout; default: default, or scaled if there are too many peers for this machine",
        CLUSTER_PROFILES,
      ).env("TROUPE_PROFILE"),
    )
    .option(
      "--heartbeat <time>",
      "heartbeat interval, such as 50ms (default: set by --profile)",
      parseDurationOption,
    )
    .option(
      "--timeout <min-max>",
      "election timeout range, such as 150ms-300ms (default: set by --profile)",
      parseDurationRangeOption,
    )
    .option(
      "--quorum <n>",
      "number of votes needed to elect a tracker (default: a majority)",
      integerParser(1, MAX_PEERS),
    )
    .addOption(
      choiceOption(
        "--protocol <name>",
        "voting protocol; unsafe-voting can elect two trackers and requires --unsafe",
        PROTOCOLS,
      ).default("troupe"),
    )
    .option(
      "--unsafe",
      "allow settings that can elect two trackers: a --quorum below a majority, or --protocol unsafe-voting",
    );
  addNetworkOptions(command);
}

function checkLimitOption(text: string): string {
  if (parseLimit(text) === undefined) throw new InvalidArgumentError(`Expected ${EXPECTED_LIMIT}.`);
  return text;
}

export function toTypedLimits({ uploadLimit, downloadLimit }: UpOptions): TypedLimits {
  return { up: uploadLimit, down: downloadLimit };
}

export function toTimerSettings(options: UpOptions): TimerSettings {
  const { peers, profile, heartbeat, timeout, net, listen, join } = options;
  const timers = {
    ...(heartbeat !== undefined && { heartbeat }),
    ...(timeout !== undefined && { timeoutMin: timeout[0], timeoutMax: timeout[1] }),
  };
  const inNetwork = (net ?? listen ?? join) !== undefined;
  return { peers, ...(profile && { profile }), timers, inNetwork };
}

/** `folder` is the machine's folder, if the cluster is part of a network. */
export async function resolveClusterOptions(
  options: UpOptions,
  cwd: string,
  folder?: string,
): Promise<ClusterOptions> {
  const { peers, protocol, unsafe = false, restart, heartbeat, timeout } = options;
  const { profile = "default", timers = {} } = toTimerSettings(options);
  checkElection(options);
  checkStrategy(options);
  const downloads = options.downloads === undefined
    ? undefined
    : await resolveOutputFolder("--downloads", options.downloads, cwd);
  const limits = toTransferLimits(toTypedLimits(options));
  return {
    peers,
    profile,
    protocol,
    unsafe,
    restart,
    ...await resolvePolicyOptions(options, cwd),
    ...await resolveFolders(options, cwd, folder),
    ...((heartbeat !== undefined || timeout !== undefined) && { timers }),
    ...(options.strategy === undefined ? {} : { supervisor: { strategy: options.strategy } }),
    ...(options.ignore === undefined ? {} : { ignore: options.ignore }),
    ...(downloads === undefined ? {} : { downloads }),
    ...(Object.keys(limits).length === 0 ? {} : { limits }),
    ...(options.quorum === undefined ? {} : { quorum: options.quorum }),
    ...(options.seed === undefined ? {} : { seed: options.seed }),
  };
}

/**
 * Returns the folders that the peers share, and the run folder in which the cluster stores its
 * state. Without `--share`, the peers share the `shared` subfolder of the run folder, and the
 * sample files are created there.
 *
 * @param chosenFolder the run folder, if it has already been chosen
 */
async function resolveFolders(
  options: UpOptions,
  cwd: string,
  chosenFolder: string | undefined,
): Promise<Pick<ClusterOptions, "shared" | "sharedBy" | "folder">> {
  const { share } = options;
  if (share !== undefined) {
    const { extra: _extra, ...shared } = await resolveShares(
      share,
      cwd,
      options.peers,
      resolveMachineName(options, cwd),
    );
    return chosenFolder === undefined ? shared : { ...shared, folder: chosenFolder };
  }
  // The process ID distinguishes clusters that start within the same second.
  const folder = chosenFolder ??
    join(cwd, RUNS_FOLDER, `${runFolderName("up", new Date())}-${process.pid}`);
  return { shared: join(folder, "shared"), folder };
}

/**
 * A peer starts with one shared folder. Returns the remaining `--share` paths, which the caller
 * shares after the cluster has started.
 */
export async function extraShares(options: UpOptions, cwd: string): Promise<readonly ExtraShare[]> {
  const { share, peers } = options;
  return share === undefined
    ? []
    : (await resolveShares(share, cwd, peers, resolveMachineName(options, cwd))).extra;
}

/** The options that control the terminal, which are not forwarded to the background process. */
const FOREGROUND_OPTIONS: readonly string[] = ["detach", "terminals", "tmux", "console"];

/**
 * Returns the arguments that start a cluster with `options` in the background, without a console.
 * The arguments are derived from the option declarations.
 */
export function backgroundArguments(options: UpOptions): string[] {
  const command = new Command();
  addUpOptions(command);
  const words = command.options
    .filter((option) => !FOREGROUND_OPTIONS.includes(option.attributeName()))
    .flatMap((option) => serializeOption(option, Reflect.get(options, option.attributeName())));
  return ["up", "--no-console", "--json", ...words];
}

/** Converts a parsed value back to arguments. Returns none if the option was not set. */
function serializeOption({ long = "", negate, parseArg }: Option, value: unknown): string[] {
  if (value === undefined) return [];
  if (typeof value === "boolean") return value === negate ? [] : [long];
  const isTime = parseArg === parseDurationOption || parseArg === parseDurationRangeOption;
  const texts = [value].flat().map((one) => `${one}${isTime ? "ms" : ""}`);
  // Use the `--option=value` form, because a value may start with a dash.
  return (isTime ? [texts.join("-")] : texts).map((text) => `${long}=${text}`);
}

/** @throws UsageError if the strategy would have no effect */
function checkStrategy({ strategy = "one_for_one", restart }: UpOptions): void {
  if (restart || strategy === "one_for_one") return;
  throw new UsageError(`--strategy ${strategy} has no effect with --no-restart`, {
    hint: "Remove one of the two options.",
  });
}

/**
 * Validates the election options, with errors that name the command-line options.
 *
 * @throws UsageError if the protocol, quorum or timers are invalid, or unsafe without `--unsafe`
 */
function checkElection(options: UpOptions): void {
  const { peers, quorum, protocol, unsafe = false } = options;
  const hint = "Add --unsafe to allow this. Two trackers can then be elected at once.";
  if (isUnsafeVoting(protocol) && !unsafe) {
    throw new UsageError(`--protocol ${protocol} is not allowed by default`, { hint });
  }
  if (quorum !== undefined && quorum > peers) {
    throw new UsageError(`--quorum is ${quorum}, expected at most ${peers}, the number of peers`);
  }
  const least = majority(peers);
  if (quorum !== undefined && quorum < least && !unsafe) {
    const expected = `at least ${least}, the majority of ${peers} peers`;
    throw new UsageError(`--quorum is ${quorum}, expected ${expected}`, { hint });
  }
  checkTimers(options);
}

/** Throws a usage error if the timers do not suit each other or a network. */
function checkTimers(options: UpOptions): void {
  const { profile, heartbeat, timeout } = options;
  const settings = toTimerSettings(options);
  if (profile === "scaled" && settings.inNetwork) {
    throw new UsageError("--profile scaled cannot be used in a network", {
      hint: SCALED_NETWORK_HINT,
    });
  }
  const known = timersOf(settings);
  try {
    resolveOptions({ peerId: "1", uri: "1", electorate: ["1"], timers: known });
  } catch (cause) {
    const [typed, expected] = heartbeat === undefined
      ? [
        `--timeout is ${timeout?.join("-")}ms`,
        `at least three times the heartbeat interval (${known.heartbeat}ms)`,
      ]
      : [
        `--heartbeat is ${heartbeat}ms`,
        `at most a third of the election timeout (${known.timeoutMin}ms)`,
      ];
    throw new UsageError(`${typed}, expected ${expected}`, { cause });
  }
}

/** The cluster settings that affect elections. */
const ELECTION_SETTINGS = [
  "profile",
  "timers",
  "protocol",
  "voters",
  "quorum",
  "unsafe",
  "downDetector",
  "successor",
  "restart",
  "supervisor",
  "policy",
  "params",
] as const;

/** Returns the election settings, so that a simulation can recreate the cluster. */
export function toClusterPlan(settings: ClusterOptions): ClusterPlan {
  return Object.fromEntries(
    ELECTION_SETTINGS.flatMap((name) =>
      settings[name] === undefined ? [] : [[name, settings[name]]]
    ),
  );
}
