// Selects the part of a run that fits in a sequence diagram, and spaces its rows.

import { TEST } from "../../simulation/trace/trace_recorder.ts";
import { isClientName } from "../system/client_names.ts";
import {
  addArrivals,
  arrangeRows,
  compareMoments,
  labelStates,
  listActors,
  type Step,
} from "./diagram_steps.ts";
import { MAX_FOLLOWED_FAULTS } from "./system_digest.ts";

/** The limits of a legible diagram. */
interface Limits {
  readonly lanes: number;
  readonly rows: number;
  readonly steps: number;
}

const LIMITS: Limits = { lanes: 40, rows: 120, steps: 500 };

/** A gap between two rows is shown as a pause if it exceeds this fraction of the diagram's time. */
const MIN_PAUSE_FRACTION = 0.3;

/**
 * How far from the focus a step is still shown, relative to an ordinary step. States summarize a
 * protocol, so they reach farthest, together with the requests of clients that changed them.
 */
const REACH = { state: 40, clientsCause: 40, causeOfState: 10, operation: 10 } as const;

/** How far the surroundings of a fault reach, relative to those of the focus. */
const FAULT_REACH = 0.3;

export interface Excerpt {
  readonly actors: readonly string[];
  readonly rows: readonly (readonly Step[])[];
  readonly omittedActors: number;
  /** The times of the omitted steps of `actors`, in milliseconds. */
  readonly omittedTimes: readonly number[];
}

/**
 * Keeps the steps that best explain the time `focus`, and the actors that they involve.
 *
 * @param steps the steps of a run, in order
 */
export function selectExcerpt(
  steps: readonly Step[],
  focus: number,
  limits: Limits = LIMITS,
): Excerpt {
  const ranked = rankSteps(steps, focus);
  // Faults and events can involve every actor at once, so crashes and messages get lanes first.
  const isMain = ({ kind }: Step): boolean => ["send", "crash", "failure"].includes(kind);
  const involved = [...new Set([...ranked.filter(isMain), ...ranked].flatMap(listActors))];
  const actors = new Set(involved.slice(0, limits.lanes));
  const drawable = ranked.filter((step) =>
    step.kind === "fault" || listActors(step).every((actor) => actors.has(actor))
  );
  // The changes of an omitted state appear in the next state that is shown.
  const arrange = (count: number): Step[][] =>
    arrangeRows(labelStates(drawable.slice(0, count).sort(compareMoments)));
  let count = Math.min(drawable.length, limits.steps);
  let rows = arrange(count);
  while (rows.length > limits.rows) {
    count = Math.floor(count * 0.95);
    rows = arrange(count);
  }
  const omittedTimes = drawable.slice(count).map(({ t }) => t);
  return { actors: [...actors], rows, omittedActors: involved.length - actors.size, omittedTimes };
}

/**
 * Sorts steps by their distance from the focus or from a fault, which is the number of steps in
 * between. The steps that explain the failure come first, and then the faults if there are few.
 */
function rankSteps(steps: readonly Step[], focus: number): Step[] {
  const all = addArrivals(steps);
  const positions = new Map(all.map((step, position) => [step, position]));
  const disruptions = steps.filter(({ kind }) => ["fault", "crash", "start"].includes(kind));
  // A fault has a step for its start, and one for its end.
  const faults = disruptions.length <= 2 * MAX_FOLLOWED_FAULTS ? disruptions : [];
  const center = all.find(({ kind }) => kind === "failure") ??
    all.find(({ t }) => t >= focus) ?? all.at(-1);
  const reaches = measureReaches(all);
  const costOf = (step: Step): number => {
    if (step === center || step.explainsFailure) return -1;
    if (faults.includes(step)) return 0;
    const [from, to] = [positions.get(step)!, positions.get(step.message?.arrival ?? step)!];
    const distanceTo = (anchor: Step): number =>
      1 + Math.max(0, from - positions.get(anchor)!, positions.get(anchor)! - to);
    const nearFaults = faults.map((fault) => distanceTo(fault) / FAULT_REACH);
    return Math.min(distanceTo(center!), ...nearFaults) / (reaches.get(step) ?? 1);
  };
  return steps.map((step) => ({ step, cost: costOf(step) })).sort((a, b) => a.cost - b.cost)
    .map(({ step }) => step);
}

/** @param all the steps and their arrivals, in order */
function measureReaches(all: readonly Step[]): Map<Step, number> {
  const reaches = new Map<Step, number>();
  const sendOf = new Map(all.map((step) => [step.message?.arrival, step]));
  // Any of the messages that arrived together can have caused the next state.
  const lastReceived = new Map<string | undefined, { t: number; sends: Step[] }>();
  for (const step of all) {
    const { kind, t, actors: [actor], state } = step;
    if (kind === "arrival") {
      if (lastReceived.get(actor)?.t !== t) lastReceived.set(actor, { t, sends: [] });
      lastReceived.get(actor)!.sends.push(sendOf.get(step)!);
    }
    if (kind === "operation") reaches.set(step, REACH.operation);
    if (!state) continue;
    reaches.set(step, REACH.state);
    for (const send of lastReceived.get(actor)?.sends.splice(0) ?? []) {
      const [sender = ""] = send.actors;
      const isClients = sender === TEST || isClientName(sender);
      reaches.set(send, isClients ? REACH.clientsCause : REACH.causeOfState);
    }
  }
  return reaches;
}

interface SpacedRow {
  readonly steps: readonly Step[];
  /** For an empty row, the long time that passes in it, in milliseconds. */
  readonly pause?: number;
  /** Whether steps are omitted between this row and the next. */
  readonly precedesGap?: boolean;
}

/**
 * Inserts empty rows. A long pause gets three, because time is not to scale. Adjacent sends and
 * arrivals get one, which makes their arrows steeper and so separates them. Where actors or steps
 * are omitted, no pause is marked.
 *
 * @param end the time at which the diagram ends. Default: the time of the last row.
 */
export function spaceRows(
  { rows, omittedActors, omittedTimes }: Omit<Excerpt, "actors">,
  end?: number,
): SpacedRow[] {
  const times = rows.map(([first]) => first!.t);
  const last = end ?? times.at(-1)!;
  const empty: SpacedRow = { steps: [] };
  return rows.flatMap((steps, i) => {
    const next = rows[i + 1]?.[0];
    const precedesGap = next !== undefined &&
      omittedTimes.some((t) => t >= times[i]! && t < next.t);
    if (precedesGap) return [{ steps, precedesGap }];
    if (next?.kind === "arrival") {
      return steps[0]!.kind === "send" ? [{ steps }, empty] : [{ steps }];
    }
    const pause = (next?.t ?? last) - times[i]!;
    const isLong = omittedActors === 0 && pause > MIN_PAUSE_FRACTION * (last - times[0]!);
    return isLong ? [{ steps }, empty, { ...empty, pause }, empty] : [{ steps }];
  });
}
