// Runs a `Voter` whose state machine, clock, disk and network are controlled by the test.

import { setImmediate } from "node:timers/promises";
import {
  type DurableRecord,
  type Effect,
  type Event,
  firstRecord,
  type Message,
  type RecordRead,
  type State,
  type StepFunction,
} from "../../../src/distributed/election/mod.ts";
import type { VoterOptions, VoterPorts } from "../../../src/distributed/voter/ports.ts";
import type { ElectionView } from "../../../src/distributed/voter/view.ts";
import { Voter } from "../../../src/distributed/voter/voter.ts";

export const RECORD: DurableRecord = firstRecord(["a", "b", "c"]);
/** The only number that the voter's random stream generates. */
export const RANDOM = 0.75;

export function message(kind: Message["kind"], fields: object = {}): Message {
  const common = { epoch: 1, uri: "troupe:b", incarnation: 1, configEpoch: 0, configVersion: 0 };
  return { kind, ...common, ...fields } as Message;
}

interface Write {
  readonly record: DurableRecord;
  readonly voter: string;
  finish(error?: Error): void;
}

interface Setup extends Partial<VoterOptions> {
  readonly disk?: RecordRead;
  readonly voterId?: string;
  readonly ports?: Partial<VoterPorts>;
}

/** The voter `a`, which reaches the voters `b` and `c` and the learner `d`. */
export class ScriptedVoter {
  voter!: Voter;
  now = 0;
  /** How far the wall clock is ahead of `now`. */
  sleptMs = 0;
  timer: { readonly ms: number; fire(): void } | undefined;
  isFileOpen = false;
  randomStream = "";
  /** The state and the random number that the latest step received. */
  lastStep!: { readonly state: State; readonly random: number };
  /** The events that the state machine has received. */
  readonly inputs: Event[] = [];
  readonly sent: Parameters<VoterPorts["send"]>[] = [];
  readonly emitted: { readonly kind: string; readonly data: object }[] = [];
  readonly views: ElectionView[] = [];
  /** The writes in progress. */
  readonly writes: Write[] = [];
  readonly #steps: { changes: Partial<State>; effects: Effect[] }[] = [];

  static async boot(setup: Setup = {}): Promise<ScriptedVoter> {
    const { disk = { kind: "ok", record: RECORD }, voterId = "a", ports, ...options } = setup;
    const host = new ScriptedVoter();
    host.voter = await Voter.boot(
      host.#createContext() as never,
      { id: "a", electorate: RECORD.config.voters, election: {}, ...options },
      host.#createStore(voterId, disk) as never,
      { send: (...args) => void host.sent.push(args), others: () => ["b", "c", "d"], ...ports },
      host.#step,
    );
    return host;
  }

  start(): void {
    this.voter.start((view) => void this.views.push(view));
  }

  /** Sets the result of the state machine's next step. Other steps do nothing. */
  script(changes: Partial<State>, ...effects: Effect[]): void {
    this.#steps.push({ changes, effects });
  }

  /** Runs a step with the given result, caused by the message `m1`, and clears `inputs`. */
  step(changes: Partial<State>, ...effects: Effect[]): void {
    this.script(changes, ...effects);
    this.voter.receive("b", message("VOTE"), "m1");
    this.inputs.length = 0;
  }

  async finishWrite(error?: Error): Promise<void> {
    this.writes.shift()!.finish(error);
    await setImmediate();
  }

  listEvents(kind: string): object[] {
    return this.emitted.filter((event) => event.kind === kind).map(({ data }) => data);
  }

  readonly #step: StepFunction = (state, event, _now, random) => {
    this.inputs.push(event);
    this.lastStep = { state, random: random() };
    const { changes, effects = [] } = this.#steps.shift() ?? {};
    return { state: { ...state, ...changes }, effects };
  };

  #createContext(): object {
    return {
      clock: { now: () => this.now, wall: () => this.now + this.sleptMs },
      random: {
        stream: (key: string) => {
          this.randomStream = key;
          return { next: () => RANDOM };
        },
      },
      emit: (kind: string, data: object) => void this.emitted.push({ kind, data }),
      post: (callback: () => void) => queueMicrotask(callback),
      after: (ms: number, fire: () => void) => {
        this.timer = { ms, fire };
        return { [Symbol.dispose]: () => void (this.timer = undefined) };
      },
    };
  }

  #createStore(voterId: string, disk: RecordRead): object {
    const write = (record: DurableRecord, voter: string): Promise<void> =>
      new Promise((resolve, reject) => {
        this.writes.push({ record, voter, finish: (error) => error ? reject(error) : resolve() });
      });
    return {
      read: () => ({ voter: voterId, disk }),
      preopen: () => void (this.isFileOpen = true),
      write,
      create: write,
      [Symbol.asyncDispose]: () => void (this.isFileOpen = false),
    };
  }
}
