// The shared memory in which an actor's thread records how far the actor has got with the calls of
// one other thread. It needs no acknowledgements, and stays readable after a thread has died.

/** The positions in a ledger's memory. */
const [STATE, BEGUN, SERIAL] = [0, 1, 2];

export const LEDGER_LENGTH = 3;

/** Who answers for the tells that the actor has not begun. */
export const LedgerState = {
  /** No tell has arrived yet. */
  unseen: 0,
  open: 1,
  /** The sender's thread has exited, so the receiver reports or passes on the tells. */
  released: 2,
  /** This state and the following ones give the tells back to the sender. */
  exited: 3,
  /** A tell from a predecessor's mailbox has caused the exit. */
  exitedAgain: 4,
  /** The actor had exited before the first tell arrived. */
  missing: 5,
  /** The actor has exited, and its tells must not reach a successor. */
  discarded: 6,
} as const;

export type LedgerState = typeof LedgerState[keyof typeof LedgerState];

export function isClosed(state: LedgerState): boolean {
  return state >= LedgerState.exited;
}

/** One thread's view of a ledger. The sender numbers its tells and its asks by name from 1. */
export class TellLedger {
  readonly memory: Int32Array;
  /** The index of the latest call that has arrived. Set only in the receiver's thread. */
  lastReceived = 0;

  constructor(memory: Int32Array) {
    this.memory = memory;
  }

  /** Higher for the later ledgers of one sender. */
  get serial(): number {
    return this.memory[SERIAL]!;
  }

  set serial(serial: number) {
    this.memory[SERIAL] = serial;
  }

  get state(): LedgerState {
    return Atomics.load(this.memory, STATE) as LedgerState;
  }

  /** The index that follows the last tell that the actor has begun. */
  get next(): number {
    return this.memory[BEGUN]! + 1 | 0;
  }

  /** Sets the state to `next` if it is `expected`. Returns the state before the call. */
  change(expected: LedgerState, next: LedgerState): LedgerState {
    return Atomics.compareExchange(this.memory, STATE, expected, next) as LedgerState;
  }

  /** Needs no atomic write, because the value is final only after a change of state or an exit. */
  begin(index: number): void {
    if (this.isAhead(index)) this.memory[BEGUN] = index;
  }

  /** Returns whether the actor has exited without beginning the call `index`. */
  isGivenBack(index: number): boolean {
    return isClosed(this.state) && this.isAhead(index);
  }

  /** Returns whether the tell `index` comes after every tell that the actor has begun. */
  isAhead(index: number): boolean {
    return (index - this.memory[BEGUN]! | 0) > 0;
  }
}
