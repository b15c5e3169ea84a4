// The part of the web UI's state that a URL encodes, and its history for undo and redo.

import { type Signal, signal } from "@preact/signals";
import type { RunSpec } from "../../source.ts";
import type { Point } from "../diagram/geometry.ts";

/**
 * The views of the page: the simple view (`scene`), the advanced view (`desk`), the story gallery
 * (`stories`) and the side-by-side comparison (`pair`).
 */
export const VIEWS = ["scene", "desk", "stories", "pair"] as const;
export type View = typeof VIEWS[number];

/** The part of the page state that a URL encodes and that undo restores. */
export interface PageLocation {
  readonly spec: RunSpec;
  /** The playback position in milliseconds. Defaults to the beginning of the run. */
  readonly t?: number | undefined;
  readonly isRunning: boolean;
  readonly view?: View | undefined;
  readonly zoom?: number | undefined;
  readonly picked?: number | undefined;
  readonly drawn?: readonly [Point, Point] | undefined;
}

export function isSameRun(a: RunSpec, b: RunSpec): boolean {
  return a.text === b.text && a.seed === b.seed && !a.without === !b.without;
}

/** The locations that undo and redo restore. The last entry of each stack is restored first. */
export class UndoHistory {
  readonly undo: Signal<readonly PageLocation[]> = signal([]);
  readonly redo: Signal<readonly PageLocation[]> = signal([]);

  /** Records the location before a new change. */
  record(before: PageLocation): void {
    this.undo.value = [...this.undo.value, before];
    this.redo.value = [];
  }

  /** Takes the last location of the stack `from`, if any, and adds `now` to the other stack. */
  take(from: "undo" | "redo", now: PageLocation): PageLocation | undefined {
    const next = this[from].value.at(-1);
    if (next === undefined) return undefined;
    const to = from === "undo" ? this.redo : this.undo;
    this[from].value = this[from].value.slice(0, -1);
    to.value = [...to.value, now];
    return next;
  }

  /** Records a navigation from `now` to another run, which may be on top of either stack. */
  follow(now: PageLocation, spec: RunSpec): void {
    const from = (["undo", "redo"] as const).find((stack) =>
      this[stack].value.length > 0 && isSameRun(this[stack].value.at(-1)!.spec, spec)
    );
    if (from === undefined) this.undo.value = [...this.undo.value, now];
    else this.take(from, now);
  }
}
