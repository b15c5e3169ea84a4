// Generates a random actor program from a seed. A program is plain data.

import { keyedRandom, type Placement, type Random } from "../../../../src/actor.ts";

const NAMES = ["a", "b", "c", "d"];
const ROUNDS = 4;
const LAST_TELLS_PER_MEMBER = 3;
const SHARED: Placement = { pool: "shared" };

export interface Program {
  readonly strategy: "one_for_one" | "one_for_all" | "rest_for_one";
  /** Permanent children, in start order. */
  readonly members: readonly Member[];
  readonly nested: NestedSupervisor;
  readonly rounds: readonly Round[];
  /** The restart that follows each round. */
  readonly restarts: readonly Restart[];
  /** The tells that are queued when the system shuts down. */
  readonly lastTells: readonly Action[];
  readonly hub: Hub;
  /** The last tell that is queued for a member at the shutdown makes it ask a later member. */
  readonly lastAsks: readonly { readonly member: string; readonly target: string }[];
  /** The actions have IDs from 0 to this number, exclusive. */
  readonly actionCount: number;
}

export const NESTED_NAME = "nested";

/** Supervises the last `size` members. */
export interface NestedSupervisor {
  readonly size: number;
  readonly placement: Placement;
  /** The reaction to a member's exit. */
  readonly onExit: "givesUp" | "restarts";
}

export interface Hub {
  readonly placement: Placement;
  /** The members that ask the hub from `init`, and from `onTerminate` if they have a cleanup. */
  readonly callers: readonly string[];
  /** How the nested supervisor is restarted while clients call its members through the hub. */
  readonly restart: Restart;
}

export interface Restart {
  /** The name of a member or of the nested supervisor. */
  readonly target: string;
  readonly by: "system.stop" | "faults.restart";
}

export interface Member {
  readonly name: string;
  readonly placement: Placement;
  /** The behavior of `onTerminate`. */
  readonly cleanup: "none" | "slow" | "blocks" | "hangs";
  readonly trapsExits: boolean;
  /** An actor that the member spawns in its `init`. */
  readonly child?: Member;
}

/** The scripts of a round run concurrently, while some threads are blocked. */
export interface Round {
  readonly scripts: readonly Script[];
  readonly blockedMembers: readonly string[];
  readonly blocksMainThread: boolean;
}

export interface Script {
  readonly member: string;
  readonly delayMs: number;
  readonly actions: readonly Action[];
  readonly ending: Ending | undefined;
}

export type Ending =
  | "throw"
  | "ctx.stop"
  | "uncaught error"
  | "process.exit"
  | "system.stop"
  | "system.kill";

export interface Action {
  readonly id: number;
  readonly kind: "tell" | "ask" | "hasty ask" | "stream" | "monitor" | "link" | "timer" | "emit";
  /** The name of a member. */
  readonly target: string;
  readonly isByName: boolean;
}

export function generateProgram(seed: number): Program {
  const random = keyedRandom(seed);
  const members = NAMES.map((name) => generateMember(random, name));
  let actionCount = 0;
  const nextId = (): number => actionCount++;
  const rounds = Array.from({ length: ROUNDS }, () => generateRound(random, members, nextId));
  const strategy = pick(random, ["one_for_one", "one_for_one", "one_for_all", "rest_for_one"]);
  const nested: NestedSupervisor = {
    size: 1 + random.below(3),
    placement: pick(random, ["local", "thread"]),
    onExit: pick(random, ["givesUp", "restarts"]),
  };
  const restarts = rounds.map((): Restart => ({
    target: pick(random, [NESTED_NAME, pick(random, NAMES)]),
    by: pick(random, ["system.stop", "faults.restart"]),
  }));
  const lastTells = NAMES.flatMap((target) =>
    Array.from(
      { length: LAST_TELLS_PER_MEMBER },
      (): Action => ({ id: nextId(), kind: "tell", target, isByName: true }),
    )
  );
  const hub: Hub = {
    placement: pick(random, ["local", "thread"]),
    callers: NAMES.filter(() => random.below(4) > 0),
    restart: { target: NESTED_NAME, by: pick(random, ["system.stop", "faults.restart"]) },
  };
  const lastAsks = NAMES.slice(0, -1)
    .map((member, index) => ({ member, target: pick(random, NAMES.slice(index + 1)) }));
  return { strategy, members, nested, rounds, restarts, lastTells, hub, lastAsks, actionCount };
}

function generateMember(random: Random, name: string): Member {
  const placement = pick(random, ["thread", "thread", "thread", SHARED, "local"]);
  const child: Member = {
    name: `child of ${name}`,
    placement: pick(random, ["thread", SHARED, "local"]),
    cleanup: pick(random, ["none", "slow", "slow"]),
    trapsExits: random.below(4) === 0,
  };
  return {
    name,
    placement,
    cleanup: pick(random, ["none", "none", "none", "slow", "blocks", "hangs"]),
    trapsExits: random.below(4) === 0,
    ...(random.below(2) === 0 && { child }),
  };
}

/** At least one member exits in each round, and the other members monitor it. */
function generateRound(random: Random, members: readonly Member[], nextId: () => number): Round {
  const victim = pick(random, members);
  const scripts = members.map((member): Script => {
    const others = NAMES.filter((name) => name !== member.name);
    const actions = Array.from(
      { length: 3 + random.below(6) },
      () => generateAction(random, nextId(), others),
    );
    if (member !== victim) {
      actions.unshift({ id: nextId(), kind: "monitor", target: victim.name, isByName: false });
    }
    const exits = member === victim || random.below(8) === 0;
    return {
      member: member.name,
      delayMs: pick(random, [0, 0, 1, 30]),
      actions,
      ending: exits ? generateEnding(random, member) : undefined,
    };
  });
  const blockedMembers = members
    .filter(({ placement }) => placement !== "local" && random.below(4) === 0)
    .map(({ name }) => name);
  return { scripts, blockedMembers, blocksMainThread: random.below(4) === 0 };
}

function generateAction(random: Random, id: number, targets: readonly string[]): Action {
  const rareKind = pick(random, ["hasty ask", "stream", "monitor", "link", "timer", "emit"]);
  return {
    id,
    kind: pick(random, ["tell", "tell", "tell", "ask", rareKind]),
    target: pick(random, targets),
    isByName: random.below(3) === 0,
  };
}

function generateEnding(random: Random, { placement }: Member): Ending {
  const endings: Ending[] = ["throw", "throw", "ctx.stop", "system.stop", "system.kill"];
  if (placement !== "local") endings.push("uncaught error", "process.exit");
  return pick(random, endings);
}

function pick<const T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)];
}
