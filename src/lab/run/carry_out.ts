import { InvalidOptionError } from "../../actor/mod.ts";
import { type DetailedFault, detailsOf } from "../../cluster/fault_table.ts";
import { FAULT_VERBS } from "../../cluster/faults.ts";
import type { Cluster, CrashKind, Undo } from "../../cluster/mod.ts";
import type { ResolvedFault } from "./resolve_fault.ts";
import type { Cuts } from "../scenario/shapes.ts";

/** Ends a fault that lasts. */
export type Ending = () => Promise<void>;

/** The peers that stay down when the fault ends that crashed them. */
export interface HeldDown {
  /** Those that are to stay so for good. */
  readonly dead: ReadonlySet<string>;
  /** The last crash that holds each peer down. */
  readonly by: Map<string, object>;
}

/**
 * Does to `cluster` what `fault` says. Gives how it ends, if it lasts; rejects with what went wrong.
 */
export async function carryOut(
  cluster: Cluster,
  fault: ResolvedFault,
  held: HeldDown,
): Promise<Ending | undefined> {
  const { verb, peers, with: details } = fault;
  const each = (work: (peer: string) => Promise<unknown>): Promise<unknown> =>
    Promise.all(peers.map(work));
  switch (verb) {
    case "crash":
      return await crash(cluster, fault, held);
    case "restart":
      await each((peer) => cluster.restart(peer));
      return undefined;
    case "campaign":
      await Promise.all(
        votersOf(cluster, upOf(cluster, peers)).map((peer) => cluster.peer(peer).election()),
      );
      return undefined;
    case "registry":
      if (fault.for !== undefined || details["hold"] === true) {
        return undos([cluster.faults.registry()]);
      }
      await cluster.crashRegistry();
      return undefined;
    case "addVoter":
      await each((peer) => cluster.addVoter(peer));
      return undefined;
    case "removeVoter":
      await each((peer) => cluster.removeVoter(peer));
      return undefined;
    case "wipe":
      await each((peer) => cluster.faults.wipe(peer));
      return undefined;
    case "tear":
      await each((peer) => cluster.faults.tear(peer));
      return undefined;
    case "resign":
      await each((peer) => cluster.faults.resign(peer));
      return undefined;
    case "timers":
      await cluster.faults.timers(
        details["how"] === "spread" ? "spread" : "align",
        upOf(cluster, peers),
      );
      return undefined;
    case "pause": {
      const asleep = details["asleep"] === true;
      return undos(upOf(cluster, peers).map((peer) => cluster.faults.pause(peer, { asleep })));
    }
    case "slow":
      return undos(peers.map((peer) => cluster.faults.slow(peer, Number(details["ms"]))));
    case "disk":
      checkDetails(verb, details);
      return undos(peers.map((peer) => cluster.faults.disk(peer, details)));
    case "clock":
      checkDetails(verb, details);
      return undos(upOf(cluster, peers).map((peer) => cluster.faults.clock(peer, details)));
    case "link": {
      const { to, both, ...rules } = details;
      checkDetails(verb, rules);
      const others = to as readonly string[];
      const faults = cluster.faults;
      const made = [faults.link(peers, others, rules)];
      if (both === true) made.push(faults.link(others, peers, rules));
      return await inForce(made);
    }
    case "partition": {
      const cuts = details["cuts"] as Cuts;
      const faults = cluster.faults;
      return await inForce(cuts.map(([from, to]) => faults.link([from], to, { blocked: true })));
    }
    default:
      // Programs are run without a look at their types.
      throw new InvalidOptionError("a fault", verb, `one of ${FAULT_VERBS.join(", ")}`);
  }
}

/** @throws InvalidOptionError if all that is said of a fault are words that it does not know: it would change nothing */
function checkDetails(verb: DetailedFault, details: Readonly<Record<string, unknown>>): void {
  const [said, ...more] = Object.keys(details);
  const known = detailsOf(verb).map(([name]) => name);
  if (said === undefined || [said, ...more].some((name) => known.includes(name))) return;
  throw new InvalidOptionError(`what ${verb} changes`, said, `some of ${known.join(", ")}`);
}

/** Settles when other machines do their part of all that was `made`, with how it ends. None of it stays if one does not allow it. */
async function inForce(made: readonly Undo[]): Promise<Ending> {
  const end = undos(made);
  try {
    for (const { begun } of made) await begun;
  } catch (error) {
    await end();
    throw error;
  }
  return end;
}

function undos(made: readonly Undo[]): Ending {
  return async () => {
    for (const undo of made) await undo.undo();
  };
}

/**
 * With an end, or with `hold`, the peers stay down until then; with `stay` for good; else their supervisor starts them again.
 */
async function crash(
  cluster: Cluster,
  { peers, with: details, for: lasts }: ResolvedFault,
  held: HeldDown,
): Promise<Ending | undefined> {
  const how = details["how"] as CrashKind | undefined;
  const stay = details["stay"] === true;
  const hold = stay || details["hold"] === true || lasts !== undefined;
  const already = downOf(cluster);
  const struck = stay ? peers : upOf(cluster, peers);
  await Promise.all(struck.map((peer) =>
    // A peer that is down already is to stay so, too.
    stay && already.has(peer) ? cluster.stop(peer) : cluster.crash(peer, how, { hold })
  ));
  if (!hold || stay) return undefined;
  const mine = {};
  for (const peer of struck) held.by.set(peer, mine);
  return async () => {
    const down = downOf(cluster);
    const back = struck.filter((peer) =>
      down.has(peer) && !held.dead.has(peer) && held.by.get(peer) === mine
    );
    await Promise.all(back.map((peer) => cluster.restart(peer)));
  };
}

/**
 * Those of `peers` that are up; all where none is, so that what is done to them says so. One that is down must not keep the fault of the
 * others from its end.
 */
function upOf(cluster: Cluster, peers: readonly string[]): readonly string[] {
  const down = downOf(cluster);
  const up = peers.filter((peer) => !down.has(peer));
  return up.length > 0 ? up : peers;
}

/** Those of `peers` that can be elected; all where none can, so that they say so. */
function votersOf(cluster: Cluster, peers: readonly string[]): readonly string[] {
  const learners = cluster.view().filter(({ role }) => role === "learner").map(({ id }) => id);
  const voters = peers.filter((peer) => !learners.includes(peer));
  return voters.length > 0 ? voters : peers;
}

function downOf(cluster: Cluster): ReadonlySet<string> {
  return new Set(cluster.view().filter(({ up }) => !up).map(({ id }) => id));
}
