import { quorumOf } from "../../election/mod.ts";
import type { ClusterPlan } from "../scenario/schedule.ts";
import type { TraceLine } from "../results/run_result.ts";
import type { Cuts } from "../scenario/shapes.ts";
import { timersOf } from "../scenario/timers.ts";
import { peersOf } from "./stage.ts";

/** Faults that may keep a peer from answering in time; if they do, that shows soon after they begin. */
const HINDERING: ReadonlySet<unknown> = new Set(["slow", "disk", "clock"]);
/** Faults that end a peer. */
const ENDING: ReadonlySet<unknown> = new Set(["crash", "restart", "wipe", "tear"]);

type Details = Readonly<Record<string, unknown>>;

/** Whether the details of a link's fault let nothing pass. */
export function isCut({ blocked, held, loss }: Details): boolean {
  return blocked === true || held === true || loss === 1;
}

/** Whether a fault lets nothing pass from one peer to another. */
function parts({ verb, peers, details }: Strike, from: string, to: string): boolean {
  if (verb === "partition") {
    const cuts = details["cuts"] as Cuts | undefined ?? [];
    return cuts.some(([one, others]) => one === from && others.includes(to));
  }
  if (verb !== "link" || !isCut(details)) return false;
  return peers.includes(from) &&
    (details["to"] as readonly string[] | undefined)?.includes(to) === true;
}

/** A fault on some peers, ms from the start of the run. */
interface Strike {
  readonly verb: unknown;
  readonly peers: readonly string[];
  readonly details: Details;
  readonly at: number;
  until: number;
}

/** Knows of which voters faults have robbed a tracker: with too few left it loses its office, though nothing struck it itself. */
export class QuorumWatch {
  readonly #strikes = new Map<string, Strike>();
  /** Since when peers are down. */
  readonly #down = new Map<string, number>();
  readonly #plan: ClusterPlan;
  #voters: readonly string[];

  readonly #patience: number;
  /** Ms after the end of a fault in which the answers that it took may still be missed. */
  readonly #missed: number;

  /** @param patience ms within which a tracker is given up that has no quorum */
  constructor(cluster: ClusterPlan, patience: number) {
    this.#patience = patience;
    this.#missed = timersOf(cluster).timeoutMax;
    const peers = peersOf(cluster);
    this.#voters = peers.slice(0, cluster.voters);
    this.#plan = cluster;
  }

  see({ kind, peer = "", t, data = {} }: TraceLine): void {
    const id = String(data["id"]);
    switch (kind) {
      case "lab.fault": {
        const peers = data["peers"] as readonly string[] | undefined ?? [];
        const details = data["with"] as Details | undefined ?? {};
        this.#strikes.set(id, { verb: data["verb"], peers, details, at: t, until: Infinity });
        return;
      }
      case "lab.undone": {
        const strike = this.#strikes.get(id);
        if (strike !== undefined) strike.until = t;
        return;
      }
      case "lab.failed":
        return void this.#strikes.delete(id);
      case "peer.down":
        return void this.#down.set(peer, t);
      case "peer.up":
        return void this.#down.delete(peer);
      case "election.config":
        // A voter that lost its disk is named `peer-3#...`.
        this.#voters = (data["voters"] as readonly string[]).map((voter) =>
          voter.replace(/#.*$/, "")
        );
    }
  }

  /** When faults had taken so many of the others that `tracker` has no quorum at `now`; undefined if it has one. */
  lostAt(tracker: string, now: number): number | undefined {
    const others = this.#voters.filter((voter) => voter !== tracker);
    const since = others.flatMap((voter) => this.#goneSince(voter, tracker, now) ?? [])
      .sort((a, b) => a - b);
    const needed = quorumOf(this.#plan, { voters: this.#voters });
    // As many may be missing as are not needed beside the tracker itself.
    return since[others.length - (needed - 1)];
  }

  #goneSince(peer: string, tracker: string, now: number): number | undefined {
    const down = this.#down.get(peer);
    let since = down;
    for (const strike of this.#strikes.values()) {
      const { verb, peers, at, until } = strike;
      if (at > now) continue;
      const isStruck = peers.includes(peer);
      if (down !== undefined) {
        // It went down some time after it was told to.
        if (isStruck && ENDING.has(verb) && at <= down) since = at;
        continue;
      }
      const isGone = (isStruck && verb === "pause") || parts(strike, peer, tracker) ||
        parts(strike, tracker, peer);
      // Also one that hangs, or is back already: its answers were missed.
      const mayBe = isStruck && (HINDERING.has(verb) || ENDING.has(verb));
      if (isGone ? until >= now - this.#missed : mayBe && now - at <= this.#patience) since ??= at;
    }
    return since;
  }
}
