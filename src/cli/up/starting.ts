// The progress line that is shown while a cluster starts, and the header that follows it.

import { availableParallelism } from "node:os";
import { pluralize } from "../../actors/util/text.ts";
import type { SystemEvent } from "../../actors/mod.ts";
import type { Cluster } from "../../p2p/cluster/api.ts";
import { PROFILES } from "../../distributed/election/mod.ts";
import type { CommandContext } from "../commands/command.ts";
import type { Style } from "../io.ts";
import type { LiveRegion } from "../terminal/live_region.ts";
import { VERSION } from "../../actors/util/version.ts";
import type { UpOptions } from "./options.ts";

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
  { quorum, profile, timeout, console }: UpOptions,
  { io }: CommandContext,
  { terminal, style }: { readonly terminal: boolean; readonly style: Style },
): string {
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
  if (name !== undefined) {
    const at = `${name}/${cluster.peers.at(-1)}`;
    lines.push(
      `attach  ${called} attach ${at}${console ? "" : `        stop  ${called} down ${name}`}`,
    );
  }
  const [timeoutMin] = timeout ?? [PROFILES[profile].timeoutMin];
  const warning = checkElectionCapacity(peers, timeoutMin, availableParallelism());
  if (warning !== undefined) lines.push(style.yellow(warning));
  if (terminal) {
    lines.push(
      "Type help to list commands, and press Tab to complete one. Type 'stop 2' to stop peer-2, or 'quit' to stop the cluster.",
    );
  }
  return lines.join("\n");
}

/**
 * The CPU time that an election costs per peer. An election of 25 peers on two cores was measured
 * at 40 to 48 ms.
 */
const ELECTION_CPU_PER_PEER_MS = 3.5;

/**
 * Returns a warning if an election among `peers` on `cores` is expected to take longer than the
 * minimum election timeout `timeoutMin`, in milliseconds, which causes split votes. Otherwise
 * returns `undefined`.
 *
 * @example
 * ```ts
 * checkElectionCapacity(25, 15, 2);
 * // 25 peers on 2 cores need about 44 ms to elect a tracker, but the election timeout is 15 ms. Split votes are likely; use --profile default to avoid them.
 * ```
 */
export function checkElectionCapacity(
  peers: number,
  timeoutMin: number,
  cores: number,
): string | undefined {
  const electionMs = Math.round(peers * ELECTION_CPU_PER_PEER_MS / cores);
  if (electionMs <= timeoutMin) return undefined;
  const better = (["default", "crowd"] as const).find((name) =>
    PROFILES[name].timeoutMin >= electionMs
  );
  return `${peers} peers on ${cores} cores need about ${electionMs} ms to elect a tracker, but the election timeout is ${timeoutMin} ms. ` +
    `Split votes are likely${
      better === undefined ? "" : `; use --profile ${better} to avoid them`
    }.`;
}
