// An append-only log in shared memory. It survives a thread's crash, puts the entries of all threads
// in one order, and does not depend on the messages that are under test.

import type { Action, Ending } from "./program.ts";

const MAX_ENTRIES = 2_000;
const ENTRY_BYTES = 256;

/** `actor` is an actor's ID, and `id` is an action's ID. */
export type Entry =
  | { kind: "round" }
  | { kind: "starting"; actor: string; name: string; node: string; parent?: string }
  | { kind: "started"; actor: string }
  | { kind: "acted"; actor: string; action: Action; target: string }
  | { kind: "handled"; actor: string; id: number }
  | { kind: "settled"; id: number; delivered: "yes" | "no" | "maybe" }
  | { kind: "dead letter"; id: number; why: string }
  | { kind: "ending"; actor: string; ending: Ending }
  | { kind: "cleanup"; actor: string; hasCrashed: boolean }
  | { kind: "cleaned"; actor: string; reason: string }
  | { kind: "crash reported"; actor: string }
  | { kind: "exited"; actor: string; reason: string }
  | { kind: "thread exited"; node: string; reason: string }
  | { kind: "violation"; text: string };

/** An entry of one kind, with its position in the journal. */
export type Recorded<Kind = Entry["kind"]> = Extract<Entry, { kind: Kind }> & { position: number };

export interface JournalMemory {
  readonly count: Int32Array;
  /** The length of each entry in bytes, or 0 until the entry is complete. */
  readonly lengths: Int32Array;
  readonly texts: Uint8Array;
}

export class Journal {
  readonly memory: JournalMemory;
  readonly #parsed: Recorded[] = [];

  constructor(memory: JournalMemory = allocate()) {
    this.memory = memory;
  }

  write(entry: Entry): void {
    const { count, lengths, texts } = this.memory;
    const text = new TextEncoder().encode(JSON.stringify(entry));
    const position = Atomics.add(count, 0, 1);
    texts.subarray(position * ENTRY_BYTES, (position + 1) * ENTRY_BYTES).set(text);
    Atomics.store(lengths, position, text.length);
  }

  /** Returns the complete entries. A thread that is terminated during a write leaves a gap. */
  read(): Recorded[] {
    const { count, lengths, texts } = this.memory;
    // Reading backward ensures that the result includes the causes of each of its entries.
    for (let position = Atomics.load(count, 0) - 1; position >= 0; position--) {
      if (position in this.#parsed) continue;
      const length = Atomics.load(lengths, position);
      if (length === 0) continue;
      const start = position * ENTRY_BYTES;
      const text = new TextDecoder().decode(texts.slice(start, start + length));
      this.#parsed[position] = { position, ...JSON.parse(text) };
    }
    return Object.values(this.#parsed);
  }
}

function allocate(): JournalMemory {
  return {
    count: new Int32Array(new SharedArrayBuffer(4)),
    lengths: new Int32Array(new SharedArrayBuffer(4 * MAX_ENTRIES)),
    texts: new Uint8Array(new SharedArrayBuffer(ENTRY_BYTES * MAX_ENTRIES)),
  };
}
