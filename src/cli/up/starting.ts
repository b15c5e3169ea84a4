// What `troupe up` shows while a cluster starts: its choice of profile, its progress and the header.

import { machineLimits } from "../../actors/runtime/threads/machine_limits.ts";
import { pluralize } from "../../actors/util/text.ts";
import type { SystemEvent } from "../../actors/mod.ts";
import type { Cluster } from "../../p2p/cluster/api.ts";
import { checkElectionCapacity, chooseSlowerProfile } from "../../p2p/cluster/capacity.ts";
import type { CommandContext } from "../commands/command.ts";
import type { Style } from "../io.ts";
import type { LiveRegion } from "../terminal/live_region.ts";
import { VERSION } from "../../actors/util/version.ts";
import { formatLimits, toTransferLimits } from "../limits.ts";
import { toTimerSettings, toTypedLimits, type UpOptions } from "./options.ts";

/**
 * Shows how many peers have started. After Ctrl-C, it adds that the cluster stops once startup has
 * finished. Disposing of it removes the line.
 */
export class StartupProgress implements Disposable {
  readonly #region: LiveRegion;
  readonly #peers: number;
  readonly #signal: AbortSignal;
  readonly #up = new Set<unknown>();
  #isDisposed = false;
  #text = "";

  /** @param signal aborted when the user interrupts the startup */
  constructor(region: LiveRegion, peers: number, signal: AbortSignal) {
    this.#region = region;
    this.#peers = peers;
    this.#signal = signal;
    signal.addEventListener("abort", this.#show);
    this.#show();
  }

  handleEvent({ kind, data }: SystemEvent): void {
    if (kind !== "peer.up" || this.#isDisposed) return;
    this.#up.add(data["peer"]);
    this.#show();
  }

  get text(): string {
    return this.#text;
  }

  readonly #show = (): void => {
    const progress = this.#up.size === 0 ? "" : `, ${this.#up.size} up`;
    const then = this.#signal.aborted
      ? "; will stop once startup finishes (press Ctrl-C again to exit now)"
      : "";
    this.#text = `starting ${pluralize(this.#peers, "peer")}${progress}${then}`;
    this.#region.set("starting", this.#text);
  };

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#signal.removeEventListener("abort", this.#show);
    this.#region.remove("starting");
  }
}

export function formatStartupHeader(
  cluster: Cluster,
  name: string | undefined,
  options: UpOptions,
  { io }: CommandContext,
  { terminal, style }: { readonly terminal: boolean; readonly style: Style },
): string {
  const { quorum, profile = "default", console } = options;
  const { called } = io;
  const peers = cluster.peers.length;
  const facts = [
    style.bold(`troupe ${VERSION}`),
    ...(name === undefined ? [] : [`cluster ${name}`]),
    io.runtime,
    pluralize(peers, "peer"),
    // Omit the quorum in a network, where it depends on the other machines. `troupe voters` shows
    // it.
    ...(cluster.place === undefined ? [`quorum ${quorum ?? Math.floor(peers / 2) + 1}`] : []),
    `timers ${profile}`,
    `seed ${cluster.seed}`,
  ];
  const lines = [facts.join("   "), `folder  ${cluster.folder}`];
  const limits = formatLimits(toTransferLimits(toTypedLimits(options)));
  if (limits !== "") lines.push(`limits  ${limits} for each peer`);
  if (name !== undefined) {
    const at = `${name}/${cluster.peers.at(-1)}`;
    lines.push(
      `attach  ${called} attach ${at}${console ? "" : `        stop  ${called} down ${name}`}`,
    );
  }
  const warning = checkElectionCapacity(toTimerSettings(options), machineLimits().cores);
  if (warning !== undefined) lines.push(style.yellow(warning));
  if (terminal) {
    lines.push(
      "Type help to list commands, and press Tab to complete one. Type 'stop 2' to stop peer-2, or 'quit' to stop the cluster.",
    );
  }
  return lines.join("\n");
}

/** Adds a slower profile, with a notice, if the cluster needs it on this machine. */
export function chooseProfile(options: UpOptions, { io, quiet }: CommandContext): UpOptions {
  const choice = chooseSlowerProfile(toTimerSettings(options), machineLimits().cores, "command");
  if (choice === undefined) return options;
  if (!quiet) io.stderr.write(`${choice.notice}\n`);
  return { ...options, profile: choice.profile };
}
