// Decides which election timers suit a number of peers on a machine, and words the advice.

import { formatCores, pluralize } from "../../actors/util/text.ts";
import { timersOf } from "../../distributed/election/mod.ts";
import type { ClusterSettings } from "./api.ts";
import { DEFAULT_PEERS } from "./targets.ts";

/** The settings that determine a cluster's timers, and the profiles that it could use instead. */
export interface TimerSettings
  extends Pick<ClusterSettings, "peers" | "voters" | "profile" | "timers"> {
  readonly inNetwork: boolean;
}

/** Whether advice is for the command line or for a program, which name a profile differently. */
export type Audience = "command" | "program";

/**
 * The CPU time that an election costs per peer. An election of 25 peers on two cores was measured
 * at 40 to 48 ms. This is the upper end, because timers that are too short cause an outage.
 */
const ELECTION_CPU_PER_PEER_MS = 3.8;

/** A profile that troupe recommends or chooses for a machine that is too slow for the timers. */
interface SlowerProfile {
  readonly profile: "default" | "scaled" | "crowd";
  readonly timeoutMin: number;
}

/**
 * Returns a warning if an election on `cores` is expected to take longer than the minimum election
 * timeout, which causes split votes.
 */
export function checkElectionCapacity(settings: TimerSettings, cores: number): string | undefined {
  const { peers = DEFAULT_PEERS, voters = peers } = settings;
  const { timeoutMin } = timersOf(settings);
  const electionMs = estimateElectionMs(settings, cores);
  if (electionMs <= timeoutMin) return undefined;
  const better = findSufficientProfile(settings, cores);
  const remedy = better === undefined ? "a longer --timeout" : `--profile ${better.profile}`;
  return `${describeLoad(voters, cores)} need about ${electionMs} ms to elect a tracker, but the ` +
    `election timeout is ${timeoutMin} ms. Split votes are likely; use ${remedy} to avoid them.`;
}

/**
 * Returns a slower profile and a notice about it, if the user left the timers open and the default
 * timers cannot elect a tracker on `cores`.
 */
export function chooseSlowerProfile(
  settings: TimerSettings,
  cores: number,
  audience: Audience,
): { readonly profile: SlowerProfile["profile"]; readonly notice: string } | undefined {
  const { peers = DEFAULT_PEERS, timers = {}, inNetwork } = settings;
  const hasChosen = [settings.profile, ...Object.values(timers)].some((each) => each !== undefined);
  if (hasChosen || inNetwork || checkElectionCapacity(settings, cores) === undefined) return;
  const { profile, timeoutMin } = findSufficientProfile(settings, cores) ??
    findSlowestProfile(settings)!;
  const notice = `${describeLoad(peers, cores)} are too many for the default timers, so the ` +
    `cluster uses the profile ${profile}, which detects a failed tracker after ${timeoutMin} ms. ` +
    `Pass ${formatProfileOption(profile, audience)} to hide this notice.`;
  return { profile, notice };
}

/** Returns the remedy for an overloaded machine, as a sentence without a full stop. */
export function adviseOnOverload(settings: TimerSettings, audience: Audience): string {
  const slowest = findSlowestProfile(settings);
  const timerOptions = audience === "command" ? "--heartbeat and --timeout" : 'the "timers" option';
  const option = slowest ? formatProfileOption(slowest.profile, audience) : timerOptions;
  return `Use fewer peers, or start the cluster with ${option} for longer timeouts`;
}

function estimateElectionMs(
  { peers = DEFAULT_PEERS, voters = peers }: TimerSettings,
  cores: number,
): number {
  return Math.round(voters * ELECTION_CPU_PER_PEER_MS / cores);
}

function findSufficientProfile(settings: TimerSettings, cores: number): SlowerProfile | undefined {
  const electionMs = estimateElectionMs(settings, cores);
  return listSlowerProfiles(settings).find(({ timeoutMin }) => timeoutMin >= electionMs);
}

function findSlowestProfile(settings: TimerSettings): SlowerProfile | undefined {
  return listSlowerProfiles(settings).sort((a, b) => b.timeoutMin - a.timeoutMin)[0];
}

/** Returns the profiles that would lengthen the cluster's election timeout, best choice first. */
function listSlowerProfiles(settings: TimerSettings): SlowerProfile[] {
  return (["default", "scaled", "crowd"] as const)
    .filter((profile) => profile !== "scaled" || !settings.inNetwork)
    .map((profile) => ({ profile, timeoutMin: timersOf({ ...settings, profile }).timeoutMin }))
    .filter(({ timeoutMin }) => timeoutMin > timersOf(settings).timeoutMin);
}

function formatProfileOption(profile: string, audience: Audience): string {
  return audience === "command" ? `--profile ${profile}` : `profile: "${profile}"`;
}

function describeLoad(peers: number, cores: number): string {
  return `${pluralize(peers, "peer")} on ${formatCores(cores)}`;
}
