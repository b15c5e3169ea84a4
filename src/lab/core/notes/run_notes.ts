// Collects the notes of a run, such as about faults and actions that did not do what they state.

import { pluralize } from "../../../actors/util/text.ts";
import type { RunNote } from "../results/run_result.ts";

/** A note that lacks its subject. `text` continues a sentence, and ends with a remedy. */
export interface NoteDraft {
  readonly kind: string;
  readonly text: string;
}

/** Keeps the first note of each kind for each planned fault or action. */
export class RunNotes {
  readonly #notes = new Map<string, RunNote>();

  get all(): readonly RunNote[] {
    return [...this.#notes.values()];
  }

  /** Adds a note about the planned fault or action `id`, whose `do` key is `verb`, or a setting. */
  add(id: string, verb: string, { kind, text }: NoteDraft): void {
    const topic = `${id} ${kind}`;
    if (this.#notes.has(topic)) return;
    const word = verb.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    this.#notes.set(topic, { topic, message: `${id} (${word}) ${text}` });
  }

  /** Adds a note whose text names its own subject. */
  addAboutRun({ kind, text }: NoteDraft): void {
    this.#notes.set(kind, { topic: kind, message: text });
  }
}

/** Returns the beginning of a note, such as `In 3 of 20 runs`. */
export function inRuns(count: number, total: number): string {
  return `In ${count} of ${pluralize(total, "run")}`;
}
