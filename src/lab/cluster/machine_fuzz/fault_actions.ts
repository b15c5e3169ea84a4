// The fault actions of multi-machine fuzzing, and the generation of a fault schedule from a seed.

import { keyedRandom, type Random } from "../../../actors/mod.ts";
import { peerIds } from "../../../p2p/cluster/targets.ts";

/** The names of two machines. */
type Pair = readonly [one: string, other: string];

/**
 * A fault action in a multi-machine fuzz run. `does` is the kind of action. `at` is the time of the
 * action in virtual milliseconds, measured from when the network was first formed. `for` is the
 * duration of the action in milliseconds.
 */
export type MachineFaultAction =
  & { readonly at: number }
  & (
    | { readonly does: "cut"; readonly between: Pair; readonly for: number }
    | { readonly does: "break"; readonly between: Pair }
    | { readonly does: "crash gateway"; readonly machine: string }
    | { readonly does: "crash peer"; readonly machine: string; readonly peer: string }
    | { readonly does: "join"; readonly machine: string }
    | { readonly does: "lose disk"; readonly machine: string; readonly peer: string }
    /** A restart after a kill, during which the peers in `lost` lose their vote records. */
    | {
      /** Kills the machine and restarts it with the same options. */
      readonly does: "restart";
      /** Name of the machine. */
      readonly machine: string;
      /** Downtime in virtual milliseconds. */
      readonly for: number;
      /** IDs of the peers whose stored votes are lost during the downtime. */
      readonly lost: readonly string[];
    }
    /** A restart after a graceful stop, or after a kill that also deletes the machine's folder. */
    | {
      /**
       * `restart in order` stops the machine gracefully and restarts it. `lose folder` kills the
       * machine and restarts it without its data folder.
       */
      readonly does: "restart in order" | "lose folder";
      /** Name of the machine. */
      readonly machine: string;
      /** Downtime in virtual milliseconds. */
      readonly for: number;
    }
    | {
      /** The machine is killed or stops gracefully, and never returns. */
      readonly does: "retire";
      /** Name of the machine. */
      readonly machine: string;
      /**
       * Whether the machine stops gracefully and notifies the other machines, instead of being
       * killed.
       */
      readonly graceful: boolean;
    }
    | {
      /** Several machines stop gracefully at the same instant, and restart one after the other. */
      readonly does: "stop together";
      /** Names of the machines, in the order in which they restart. */
      readonly machines: readonly string[];
      /** Downtime of the last machine to restart, in virtual milliseconds. */
      readonly for: number;
    }
    | {
      /** Kills the machine and restarts it from the same folder under a new name. */
      readonly does: "rename";
      /** Name that the machine had at the start of the run. */
      readonly machine: string;
      /** Downtime in virtual milliseconds. */
      readonly for: number;
    }
    | {
      /** An operator forces a new voter set. The machine refuses if a quorum responds. */
      readonly does: "force voters";
      /** Name of the machine. */
      readonly machine: string;
    }
    /**
     * Permanent changes: `firewall` blocks incoming connections, `move` changes the machine's
     * address, and `isolate` blocks all traffic between two machines.
     */
    | { readonly does: "firewall" | "move"; readonly machine: string }
    | { readonly does: "isolate"; readonly between: Pair }
    /**
     * Starts a duplicate of the machine, which the network must reject. The duplicate starts only
     * after the network has recovered from the other faults, because only a machine that is
     * connected to the original can detect a duplicate.
     */
    | { readonly does: "copy"; readonly machine: string }
    | {
      /** After all other actions, the machine joins a network with another passphrase and returns. */
      readonly does: "visit";
      /** Name of the machine. */
      readonly machine: string;
      /** Whether the machine stops gracefully each time, instead of being killed. */
      readonly graceful: boolean;
      /** Whether the `join` lists of the two networks have an address in common. */
      readonly sameAddress: boolean;
    }
    /** Faults on the links between the peers of two machines, injected by the machine `by`. */
    | {
      /**
       * `part` blocks messages between the peers of one machine and the peers of another machine.
       * `disturb` injects link faults between those peers. The machines themselves stay connected.
       */
      readonly does: "part" | "disturb";
      /** Name of the machine that injects the fault. */
      readonly by: string;
      /** The two machines whose peers are affected. */
      readonly between: Pair;
      /** Duration in virtual milliseconds. */
      readonly for: number;
    }
  );

/** Settings of multi-machine fuzzing that apply to every seed. */
export interface MachinesFuzzPlan {
  /** Number of simulated machines, at least 2. */
  readonly machines: number;
  /** Number of peers on each machine. Default: 1 or 2, chosen at random. */
  readonly peers?: number;
  /** Name of a mutant (a deliberate bug) to enable in the peers. Default: none. */
  readonly mutant?: string;
}

/** The machines and the fault schedule of one multi-machine fuzz run. */
export interface MachineFaultSchedule {
  /**
   * The number of peers on each machine, by name. The first machine creates the network. A machine
   * with a `join` action starts late.
   */
  readonly machines: Readonly<Record<string, number>>;
  /** The maximum one-way latency, in milliseconds. */
  readonly latency: number;
  /**
   * The machines whose `join` list has only the first machine's address. The other joining machines
   * know every address.
   */
  readonly oneAddress?: readonly string[];
  /** The fault actions, sorted by time. */
  readonly actions: readonly MachineFaultAction[];
  readonly mutant?: string;
}

/** The mean interval between two crashes or connection faults. */
const MEAN_GAP_MS = 750;
/** The length of the period in which faults begin. */
const FAULT_PERIOD_MS = 9_000;
/**
 * Upper limits for the duration of an outage, in milliseconds. Most outages use the `short` limit.
 * `seldom` is not a duration: it is the probability that a network outage uses the `long` limit,
 * which lets idle connections time out.
 */
const OUTAGE_MS = { short: 2_000, long: 15_000, seldom: 0.1 } as const;
/** The fraction of the seeds in which a machine joins during the faults. */
const LATE_JOIN_SHARE = 0.5;
/** The maximum number of link faults that machines inject into each other's peers. */
const MAX_LINK_FAULTS = 3;
/** The maximum numbers of machine restarts and of disk losses of running peers. */
const MAX_OUTAGES = { restarts: 2, disks: 1 } as const;
/** Limits the graceful restarts, folder losses, firewalls, moves, isolations and copies. */
const MAX_ENVIRONMENT_CHANGES = 4;
/** The maximum number of retirements, simultaneous stops, renames and forced voter sets. */
const MAX_TURNOVER = 3;
/** The fraction of the joining machines that know only one address. */
const ONE_ADDRESS_SHARE = 0.7;
/** The probability that a peer loses its vote record during a machine restart. */
const RECORD_LOSS_PROBABILITY = 0.3;
/**
 * Upper limits for the network latency, in milliseconds. Most seeds use the `usual` limit. `seldom`
 * is not a duration: it is the probability that a seed uses the `slow` limit, the highest latency
 * that the election timers tolerate.
 */
const LATENCY_MS = { usual: 2, slow: 10, seldom: 0.2 } as const;

/**
 * The fault actions that affect a single machine. The actions on two machines are in
 * `PAIR_ACTIONS`, which lists each twice to double its probability.
 */
const SINGLE_MACHINE_ACTIONS = ["crash peer", "crash gateway"] as const;
const PAIR_ACTIONS = ["cut", "cut", "break", "break"] as const;

export function planMachineFaults(
  seed: string | number,
  plan: MachinesFuzzPlan,
): MachineFaultSchedule {
  const random = keyedRandom(String(seed)).stream("storm");
  const of = (name: string): Random => random.stream(name);
  const names = Array.from({ length: plan.machines }, (_, i) => `m${i + 1}`);
  const size = of("size");
  const machines = Object.fromEntries(
    names.map((name) => [name, plan.peers ?? 1 + size.below(2)]),
  );
  const latency = of("latency").next() < LATENCY_MS.seldom ? LATENCY_MS.slow : LATENCY_MS.usual;
  const environment = generateEnvironmentChanges(of("changes"), names);
  const turnover = generateTurnover(of("turnover"), names, environment.open);
  const actions = [
    ...generateCrashesAndCuts(of("deeds"), names, machines),
    ...generateLinkFaults(of("links"), names),
    ...generateOutages(of("outages"), machines),
    ...environment.actions,
    ...turnover,
    generateVisit(of("visit"), names, turnover),
  ].sort((a, b) => a.at - b.at);
  // Pick the machines that know only the first machine's address. After losing its data folder,
  // such a machine can rejoin only through the first machine. So pick none unless the first machine
  // stays reachable for the whole run.
  const addressRandom = of("addresses");
  const oneAddress = environment.open === names[0]
    ? names.slice(1).filter(() => addressRandom.next() < ONE_ADDRESS_SHARE)
    : [];
  const mutant = plan.mutant !== undefined && { mutant: plan.mutant };
  const survivable = keepOneMember(actions, names, environment.open);
  return { machines, latency, oneAddress, actions: survivable, ...mutant };
}

/**
 * Removes the `lose folder` actions of `reachableMachine` if the network would otherwise cease to
 * exist. That happens if the first machine retires and no other machine stays a member. The
 * remaining machines would then correctly wait forever, because only the first machine may create a
 * network.
 */
function keepOneMember(
  actions: readonly MachineFaultAction[],
  names: readonly string[],
  reachableMachine: string,
): readonly MachineFaultAction[] {
  const targetsOf = (...kinds: readonly MachineFaultAction["does"][]): string[] =>
    actions.flatMap((action) =>
      "machine" in action && kinds.includes(action.does) ? [action.machine] : []
    );
  const transient = targetsOf("retire", "lose folder", "join");
  const survives = !targetsOf("retire").includes(names[0]!) ||
    names.some((name) => !transient.includes(name));
  if (survives) return actions;
  return actions.filter((action) =>
    action.does !== "lose folder" || action.machine !== reachableMachine
  );
}

/** Generates a visit to a second network, by a machine that does not retire. */
function generateVisit(
  random: Random,
  names: readonly string[],
  turnover: readonly MachineFaultAction[],
): MachineFaultAction {
  const staying = names.filter((name) =>
    !turnover.some((each) => each.does === "retire" && each.machine === name)
  );
  const machine = staying[random.below(staying.length)]!;
  const [graceful, sameAddress] = [random.next() < 0.5, random.next() < 0.5];
  return { at: 3 * FAULT_PERIOD_MS, does: "visit", machine, graceful, sameAddress };
}

/** @param reachableMachine the machine that must stay reachable, and therefore never retires */
function generateTurnover(
  random: Random,
  names: readonly string[],
  reachableMachine: string,
): MachineFaultAction[] {
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
  const kinds = ["retire", "stop together", "rename", "force voters"] as const;
  return Array.from({ length: random.below(MAX_TURNOVER + 1) }, (): MachineFaultAction => {
    const [does, at, duration] = [
      pick(kinds),
      random.below(FAULT_PERIOD_MS),
      1 + random.below(OUTAGE_MS.short),
    ];
    if (does === "force voters") return { at, does, machine: pick(names) };
    if (does === "rename") return { at, does, machine: pick(names), for: duration };
    if (does === "retire") {
      const machine = pick(names.filter((name) => name !== reachableMachine));
      return { at, does, machine, graceful: random.next() < 0.5 };
    }
    const shuffled = names.map((name) => ({ name, rank: random.next() }))
      .sort((a, b) => a.rank - b.rank).map(({ name }) => name);
    return { at, does, machines: shuffled.slice(random.below(names.length - 1)), for: duration };
  });
}

/** Also generates connection resets. The last machine may join late. */
function generateCrashesAndCuts(
  random: Random,
  names: readonly string[],
  peers: Readonly<Record<string, number>>,
): MachineFaultAction[] {
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
  const late = random.next() < LATE_JOIN_SHARE ? names.at(-1) : undefined;
  const joins = random.below(FAULT_PERIOD_MS / 2);
  const actions: MachineFaultAction[] = late === undefined
    ? []
    : [{ at: joins, does: "join", machine: late }];
  /** The time at which the current outage of each pair of machines ends. */
  const outageEnds = new Map<string, number>();
  for (let at = 0; at < FAULT_PERIOD_MS; at += Math.ceil(2 * MEAN_GAP_MS * random.next())) {
    const running = names.filter((name) => name !== late || at > joins);
    const does = pick(
      running.length > 1 ? [...SINGLE_MACHINE_ACTIONS, ...PAIR_ACTIONS] : SINGLE_MACHINE_ACTIONS,
    );
    const machine = pick(running);
    if (does === "crash gateway") actions.push({ at, does, machine });
    else if (does === "crash peer") {
      actions.push({ at, does, machine, peer: `${machine}-${1 + random.below(peers[machine]!)}` });
    } else {
      const other = pick(running.filter((name) => name !== machine));
      const between: Pair = machine < other ? [machine, other] : [other, machine];
      const most = random.next() < OUTAGE_MS.seldom ? OUTAGE_MS.long : OUTAGE_MS.short;
      const duration = 1 + random.below(most);
      if (does === "cut" && at >= (outageEnds.get(`${between}`) ?? 0)) {
        outageEnds.set(`${between}`, at + duration);
        actions.push({ at, does, between, for: duration });
      } else actions.push({ at, does: "break", between });
    }
  }
  return actions;
}

/** Generates partitions and link faults that a machine injects between two machines' peers. */
function generateLinkFaults(random: Random, names: readonly string[]): MachineFaultAction[] {
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
  return Array.from({ length: random.below(MAX_LINK_FAULTS + 1) }, () => {
    const one = pick(names);
    return {
      at: random.below(FAULT_PERIOD_MS),
      does: pick(["part", "disturb"] as const),
      by: pick(names),
      between: [one, pick(names.filter((name) => name !== one))],
      for: 1 + random.below(OUTAGE_MS.short),
    };
  });
}

function generateOutages(
  random: Random,
  machines: Readonly<Record<string, number>>,
): MachineFaultAction[] {
  const names = Object.keys(machines);
  const some = (
    most: number,
    action: (machine: string, peers: string[]) => MachineFaultAction,
  ): MachineFaultAction[] =>
    Array.from({ length: random.below(most + 1) }, () => {
      // Pick the first machine half of the time. It is a special case worth testing: it creates the
      // network, and has no addresses of other machines to join.
      const machine = random.next() < 0.5 ? names[0]! : names[1 + random.below(names.length - 1)]!;
      return action(machine, peerIds({ machine, peers: machines[machine]! }));
    });
  return [
    ...some(MAX_OUTAGES.restarts, (machine, peers) => ({
      at: random.below(FAULT_PERIOD_MS),
      does: "restart",
      machine,
      for: 1 + random.below(OUTAGE_MS.short),
      lost: peers.filter(() => random.next() < RECORD_LOSS_PROBABILITY),
    })),
    ...some(MAX_OUTAGES.disks, (machine, peers) => ({
      at: random.below(FAULT_PERIOD_MS),
      does: "lose disk",
      machine,
      peer: peers[random.below(peers.length)]!,
    })),
  ];
}

/**
 * Generates changes to machines and their connectivity, such as firewalls and new addresses. One
 * machine keeps its address and stays reachable, so that a route between the other machines always
 * exists. The result's `open` field names that machine.
 */
function generateEnvironmentChanges(
  random: Random,
  names: readonly string[],
): { open: string; actions: MachineFaultAction[] } {
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
  // Pick the machine that stays reachable for the whole run. Exclude the last machine, because it
  // may join late.
  const open = pick(names.slice(0, -1));
  const others = names.filter((name) => name !== open);
  const kinds = ["restart in order", "lose folder", "firewall", "move", "isolate", "copy"] as const;
  const actions = Array.from({ length: random.below(MAX_ENVIRONMENT_CHANGES + 1) }).flatMap(
    (): MachineFaultAction[] => {
      const [does, machine, at] = [pick(kinds), pick(others), random.below(FAULT_PERIOD_MS)];
      if (does === "restart in order" || does === "lose folder") {
        // List the machines that this action may target. A first machine that loses its data folder
        // knows no other machine, and must wait to be contacted. So it may lose its folder only if
        // it is the machine that stays reachable for the whole run.
        const candidates = does === "lose folder" && open !== names[0] ? names.slice(1) : names;
        return [{ at, does, machine: pick(candidates), for: 1 + random.below(OUTAGE_MS.short) }];
      }
      if (does !== "isolate") {
        return [{ at: does === "copy" ? 2 * FAULT_PERIOD_MS : at, does, machine }];
      }
      const rest = others.filter((name) => name !== machine);
      return rest.length === 0 ? [] : [{ at, does, between: [machine, pick(rest)] }];
    },
  );
  return { open, actions };
}

/** Returns a one-line description of a fault action, such as `the gateway of a crashes`. */
export function faultActionText(action: MachineFaultAction): string {
  switch (action.does) {
    case "cut":
      return `the network between ${action.between.join(" and ")} is down for ${action.for} ms`;
    case "break":
      return `the connection between ${action.between.join(" and ")} is reset`;
    case "crash gateway":
      return `the gateway of ${action.machine} crashes`;
    case "crash peer":
      return `${action.peer} crashes`;
    case "join":
      return `${action.machine} joins`;
    case "lose disk":
      return `${action.peer} loses its disk`;
    case "restart": {
      const without = action.lost.length === 0
        ? ""
        : `, without the stored votes of ${action.lost.join(" and ")}`;
      return `${action.machine} is killed and restarts after ${action.for} ms${without}`;
    }
    case "restart in order":
      return `${action.machine} stops gracefully and restarts after ${action.for} ms`;
    case "lose folder":
      return `${action.machine} is killed and restarts without its data folder after ${action.for} ms`;
    case "retire":
      return `${action.machine} ${
        action.graceful ? "stops gracefully" : "is killed"
      } and never returns`;
    case "stop together":
      return `${
        action.machines.join(", ")
      } stop at the same time and restart within ${action.for} ms`;
    case "rename":
      return `${action.machine} is killed and restarts under a new name after ${action.for} ms`;
    case "force voters":
      return `an operator forces a new voter set on ${action.machine}`;
    case "firewall":
      return `a firewall blocks all incoming connections to ${action.machine}`;
    case "move":
      return `${action.machine} moves to a new address`;
    case "isolate":
      return `${action.between.join(" and ")} can no longer reach each other`;
    case "copy":
      return `a copy of ${action.machine} is started`;
    case "visit":
      return `${action.machine} visits a second network and returns`;
    case "part":
      return `${action.by} creates a partition between ${
        action.between.join(" and ")
      } for ${action.for} ms`;
    case "disturb":
      return `${action.by} degrades the links from the peers of ` +
        `${action.between.join(" to the peers of ")} for ${action.for} ms`;
  }
}
