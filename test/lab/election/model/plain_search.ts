import { AutomataBuilder, minimise } from "../../../../src/lab/election/model/automaton.ts";
import type {
  Fault,
  FaultBudget,
  Protocol,
  Sent,
} from "../../../../src/lab/election/model/protocol.ts";
import { Search } from "../../../../src/lab/election/model/search.ts";

/** Values by number, each once. */
class Numbered<T> {
  readonly #keyOf: (value: T) => string;
  readonly #numbers = new Map<string, number>();
  readonly #values: T[] = [];

  constructor(keyOf: (value: T) => string) {
    this.#keyOf = keyOf;
  }

  numberOf(value: T): number {
    const key = this.#keyOf(value);
    let number = this.#numbers.get(key);
    if (number === undefined) {
      number = this.#values.push(value) - 1;
      this.#numbers.set(key, number);
    }
    return number;
  }

  get(number: number): T {
    return this.#values[number]!;
  }
}

/**
 * The sets of messages that a search without shortcuts finds: no classes, no silent steps put off,
 * nothing forgotten.
 */
export function everySendingPlainly<L>(protocol: Protocol<L>, budget: FaultBudget): Set<string> {
  interface Whole {
    /** Numbers of the peers' states. */
    readonly locals: readonly number[];
    /** Bit `n` is set where message `n` was sent. */
    readonly air: bigint;
    readonly left: FaultBudget;
  }
  interface Step {
    readonly local: number;
    readonly sent: bigint;
    readonly fault: Fault | undefined;
  }
  // Keys tell states of one peer apart, not those of two.
  const states = Array.from(
    { length: protocol.peers },
    () => new Numbered<L>((local) => protocol.key(local)),
  );
  const messages = new Numbered(messageKey);
  const idsOf = (air: bigint): number[] =>
    [...air.toString(2)].reverse().flatMap((bit, id) => bit === "1" ? [id] : []);
  const keyOf = ({ locals, air, left }: Whole): string =>
    `${locals} ${air} ${left.restart} ${left.wipe} ${left.diskFault}`;

  const known = new Map<string, readonly Step[]>();
  const stepsOf = (peer: number, local: number, message?: number): readonly Step[] => {
    const key = `${peer} ${local} ${message}`;
    let steps = known.get(key);
    if (steps === undefined) {
      const own = states[peer]!;
      const outcomes = message === undefined
        ? protocol.spontaneous(peer, own.get(local))
        : protocol.delivered(peer, own.get(local), messages.get(message));
      steps = outcomes.map(({ local, sent, fault }) => ({
        local: own.numberOf(local),
        sent: sent.reduce((air, each) => air | 1n << BigInt(messages.numberOf(each)), 0n),
        fault,
      })).filter((step) => step.sent !== 0n || step.local !== local);
      known.set(key, steps);
    }
    return steps;
  };

  const start = states.map((own, peer) => own.numberOf(protocol.start(peer)));
  const first: Whole = { locals: start, air: 0n, left: budget };
  const queue = [first];
  const seen = new Set([keyOf(first)]);
  const airs = new Set<bigint>();
  for (const { locals, air, left: before } of queue) {
    airs.add(air);
    const causes = [undefined, ...idsOf(air)];
    locals.forEach((local, peer) => {
      for (const cause of causes) {
        for (const { local: after, sent, fault } of stepsOf(peer, local, cause)) {
          const left = without(before, fault);
          if (left === undefined) continue;
          const next = { locals: locals.with(peer, after), air: air | sent, left };
          const key = keyOf(next);
          if (seen.has(key)) continue;
          seen.add(key);
          queue.push(next);
        }
      }
    });
  }
  return new Set([...airs].map((air) => setKey(idsOf(air).map((id) => messages.get(id)))));
}

/** Those that the model checker finds; it may forget messages of epochs that all have left. */
export function everySending<L>(protocol: Protocol<L>, budget: FaultBudget): Set<string> {
  const maker = new AutomataBuilder(remembering(protocol), 1);
  while (!maker.advance(1000));
  const { messages, peers } = maker.automata;
  const search = new Search(
    { messages, peers: peers.map((peer) => minimise(peer).automaton) },
    budget,
  );
  while (!search.ended) search.advance(1000);
  const sets = new Set<string>();
  for (let row = 0; row < search.states.size; row++) {
    const [air] = search.states.at(row).slice(protocol.peers);
    const sent = Array.from({ length: messages.size }, (_, id) => id)
      .filter((id) => (air! >>> id & 1) === 1)
      .map((id) => messages.get(id));
    sets.add(setKey(sent));
  }
  return sets;
}

/** The same, but that nothing is ever over. */
function remembering<L>(protocol: Protocol<L>): Protocol<L> {
  return {
    peers: protocol.peers,
    start: (peer) => protocol.start(peer),
    key: (local) => protocol.key(local),
    spontaneous: (peer, local) => protocol.spontaneous(peer, local),
    delivered: (peer, local, sent) => protocol.delivered(peer, local, sent),
    isObsolete: () => false,
    conflict: (a, b) => protocol.conflict(a, b),
    name: (peer) => protocol.name(peer),
    describe: (local) => protocol.describe(local),
  };
}

function without(left: FaultBudget, fault: Fault | undefined): FaultBudget | undefined {
  if (fault === undefined) return left;
  return left[fault] === 0 ? undefined : { ...left, [fault]: left[fault] - 1 };
}

function messageKey({ from, to, text }: Sent): string {
  return `${from}>${to} ${text}`;
}

function setKey(air: Iterable<Sent>): string {
  return [...air].map(messageKey).sort().join("\n");
}
