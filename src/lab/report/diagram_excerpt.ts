// Selects the part of a run that fits in a sequence diagram, and spaces its rows.

import { arrangeRows, listActors, type Step } from "./diagram_steps.ts";

/** The limits of a legible diagram. */
interface Limits {
  readonly lanes: number;
  readonly rows: number;
  readonly steps: number;
}

const LIMITS: Limits = { lanes: 40, rows: 100, steps: 500 };

/** A gap between two rows is shown as a pause if it exceeds this fraction of the diagram's time. */
const MIN_PAUSE_FRACTION = 0.3;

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

interface SpacedRow {
  readonly steps: readonly Step[];
  /** For an empty row, the long time that passes in it, in milliseconds. */
  readonly pause?: number;
}

/**
 * Inserts empty rows. A long pause gets three, because time is not to scale. Adjacent sends and
 * arrivals get one, which makes their arrows steeper and so separates them. If actors are omitted,
 * no pause is marked, because those actors may be busy.
 *
 * @param end the time at which the diagram ends. Default: the time of the last row.
 */
export function spaceRows(
  { rows, omittedActors }: Pick<Excerpt, "rows" | "omittedActors">,
  end?: number,
): SpacedRow[] {
  const times = rows.map(([first]) => first!.t);
  const last = end ?? times.at(-1)!;
  const empty: SpacedRow = { steps: [] };
  return rows.flatMap((steps, i) => {
    const next = rows[i + 1]?.[0];
    if (next?.kind === "arrival") {
      return steps[0]!.kind === "send" ? [{ steps }, empty] : [{ steps }];
    }
    const pause = (next?.t ?? last) - times[i]!;
    const isLong = omittedActors === 0 && pause > MIN_PAUSE_FRACTION * (last - times[0]!);
    return isLong ? [{ steps }, empty, { ...empty, pause }, empty] : [{ steps }];
  });
}
