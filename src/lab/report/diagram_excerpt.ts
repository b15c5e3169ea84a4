// Selects the part of a run that fits in a sequence diagram.

import { arrangeRows, listActors, type Step } from "./diagram_steps.ts";

/** The limits of a legible diagram. */
interface Limits {
  readonly lanes: number;
  readonly rows: number;
  readonly steps: number;
}

const LIMITS: Limits = { lanes: 40, rows: 100, steps: 500 };

export interface Excerpt {
  readonly actors: readonly string[];
  readonly rows: readonly (readonly Step[])[];
  readonly omittedActors: number;
  /** The distance from the focus at which steps are omitted, in milliseconds. Absent if all fit. */
  readonly radius: number | undefined;
}

/** Keeps the steps that are nearest to the time `focus`, and the actors that they involve. */
export function selectExcerpt(
  steps: readonly Step[],
  focus: number,
  limits: Limits = LIMITS,
): Excerpt {
  const distanceOf = ({ t, message }: Step): number =>
    Math.max(0, t - focus, focus - (message?.arrival?.t ?? t));
  const nearest = steps.toSorted((a, b) => distanceOf(a) - distanceOf(b) || a.seq - b.seq);
  // Faults and events can involve every actor at once, so crashes and messages get lanes first.
  const isMain = ({ kind }: Step): boolean => kind === "send" || kind === "crash";
  const ranked = [...new Set([...nearest.filter(isMain), ...nearest].flatMap(listActors))];
  const actors = new Set(ranked.slice(0, limits.lanes));
  const drawable = nearest.filter((step) =>
    step.kind === "fault" || listActors(step).every((actor) => actors.has(actor))
  );
  let count = Math.min(drawable.length, limits.steps);
  let rows = arrangeRows(drawable.slice(0, count));
  while (rows.length > limits.rows) {
    count = Math.floor(count * 0.9);
    rows = arrangeRows(drawable.slice(0, count));
  }
  const radius = count < drawable.length ? distanceOf(drawable[count]!) : undefined;
  return { actors: [...actors], rows, omittedActors: ranked.length - actors.size, radius };
}
