// Finds the fault that deposed a tracker without stopping it or separating it from its quorum:
// a request to step down, or a slowdown that its lease could not tolerate.

import { passesNothing } from "../../p2p/cluster/faults/reachability.ts";
import { DEFAULT_CLOCK_DRIFT, quorumOf, timersOf } from "../../distributed/election/mod.ts";
import type { TraceLine } from "../core/results/run_result.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";
import type { Loss } from "../core/outages.ts";
import { planPeerIds } from "./stage.ts";

type Details = Readonly<Record<string, unknown>>;

/** A fault explains a loss that follows within this time plus the maximum election timeout. */
const FAULT_AFTERMATH_MS = 1_000;

/** The faults that make their target step down. A `campaign` deposes any tracker. */
const DEMOTIONS: ReadonlySet<unknown> = new Set(["resign", "restart", "removeVoter", "campaign"]);

/** What a tracker can tolerate. */
interface Tolerance {
  /** How late the replies to a heartbeat may arrive before the lease expires, in milliseconds. */
  readonly ms: number;
  readonly peers: number;
}

/** For the event of each slowdown, whether the fault is severe enough to depose a tracker. */
const SEVERITY_TESTS: Readonly<Record<string, (fault: Details, limit: Tolerance) => boolean>> = {
  // `Reachability` covers the faults that stop all kinds of messages.
  "fault.link": (fault, { ms }) =>
    2 * Number(fault["delay"] ?? 0) >= ms || (fault["only"] !== undefined && passesNothing(fault)),
  // The fault delays every event, and a tracker handles one heartbeat reply from each peer.
  "fault.slow": ({ ms: each }, { ms, peers }) => 2 * Number(each) * peers >= ms,
  "fault.disk": ({ slow = 0, failing, full, stalled }, { ms }) =>
    Number(slow) >= ms || [failing, full, stalled].includes(true),
  "fault.clock": ({ rate = 1, jump = 0 }, { ms }) =>
    Math.abs(Number(rate) - 1) > DEFAULT_CLOCK_DRIFT || Number(jump) >= ms,
};

interface Slowdown {
  readonly line: TraceLine;
  until: number;
}

/** The demotions and severe slowdowns in a cluster's trace. */
export class IndirectCauses {
  readonly #plan: ClusterPlan;
  readonly #timeoutMs: number;
  readonly #demotions: TraceLine[] = [];
  /** By the ID of the fault. */
  readonly #slowdowns = new Map<unknown, Slowdown>();

  /** @param lines the trace, in time order */
  constructor(lines: readonly TraceLine[], plan: ClusterPlan) {
    const { timeoutMin, timeoutMax, heartbeat } = timersOf(plan);
    this.#plan = plan;
    this.#timeoutMs = timeoutMax;
    const tolerance = {
      ms: (1 - 2 * DEFAULT_CLOCK_DRIFT) * timeoutMin - heartbeat,
      peers: planPeerIds(plan).length,
    };
    for (const line of lines) {
      const { kind, t, data = {} } = line;
      const siblings = siblingsStoppedBy(line, plan);
      if (DEMOTIONS.has(verbOf(line))) this.#demotions.push(line);
      else if (siblings.length > 0) this.#demotions.push({ ...line, data: { peers: siblings } });
      else if (SEVERITY_TESTS[kind]?.(data, tolerance)) {
        this.#slowdowns.set(data["id"], { line, until: Infinity });
      } else if (kind === "fault.undone" && this.#slowdowns.has(data["id"])) {
        this.#slowdowns.get(data["id"])!.until = t;
      }
    }
  }

  /** Returns the time at which a fault that explains `loss` took effect on the tracker, if any. */
  explain(loss: Loss): number | undefined {
    const earliest = loss.at - this.#timeoutMs - FAULT_AFTERMATH_MS;
    const { leader, since } = loss.lost;
    const demotion = this.#demotions.findLast((line) =>
      line.t <= loss.at && line.t >= Math.max(since, earliest) &&
      (verbOf(line) === "campaign" || targets(line, "peers", leader))
    );
    if (demotion !== undefined) return demotion.t;
    const slowed = Math.max(since, this.#quorumSlowedAt(loss));
    return slowed >= earliest && slowed <= loss.at ? slowed : undefined;
  }

  /** Returns the time from which too few voters could reply in time, or `Infinity`. */
  #quorumSlowedAt({ at, lost: { leader }, voters, reachability }: Loss): number {
    const recent = [...this.#slowdowns.values()]
      .filter(({ line, until }) => line.t <= at && until >= at - this.#timeoutMs);
    const impairedSince = (voter: string): number =>
      Math.min(
        reachability.separatedSince(leader, voter),
        recent.find(({ line }) => slows(line, leader, voter))?.line.t ?? Infinity,
      );
    const spare = voters.length - quorumOf(this.#plan, { voters });
    return voters.map(impairedSince).sort((a, b) => a - b)[spare] ?? Infinity;
  }
}

/** Returns the peers that their supervisor stops gracefully because another peer has crashed. */
function siblingsStoppedBy({ kind, data }: TraceLine, plan: ClusterPlan): readonly string[] {
  if (plan.supervisor === undefined || !kind.startsWith("supervisor.")) return [];
  const peers = planPeerIds(plan);
  const crashed = peers.indexOf(String(data?.["id"]));
  if (crashed < 0) return [];
  if (kind === "supervisor.gave_up") return peers;
  const { strategy = "one_for_one" } = plan.supervisor;
  if (kind !== "supervisor.restart" || strategy === "one_for_one") return [];
  return strategy === "one_for_all" ? peers : peers.slice(crashed);
}

/** Some faults have no `fault.*` event, and appear only in a scenario's own `lab.fault` line. */
function verbOf({ kind, data }: TraceLine): unknown {
  if (kind === "lab.fault") return data?.["verb"];
  return kind.startsWith("fault.") ? kind.slice("fault.".length) : undefined;
}

/** Returns whether the fault in `line` delays the heartbeats between `leader` and `voter`. */
function slows(line: TraceLine, leader: string, voter: string): boolean {
  if (line.kind !== "fault.link") {
    return targets(line, "peers", leader) || targets(line, "peers", voter);
  }
  const delays = (message: string, from: string, to: string): boolean =>
    (line.data?.["only"] === undefined || targets(line, "only", message)) &&
    from !== to && targets(line, "from", from) && targets(line, "to", to);
  return delays("heartbeat", leader, voter) || delays("heartbeat_reply", voter, leader);
}

function targets({ data }: TraceLine, field: string, peer: string): boolean {
  return (data?.[field] as readonly string[] | undefined)?.includes(peer) === true;
}
