// The report section with the sequence diagram of one run of a user's system.

import { TEST } from "../../actors/simulation/trace/trace_recorder.ts";
import { compareNatural, pluralize, printable } from "../../actors/util/text.ts";
import { formatLines } from "../results/csv.ts";
import type { FiredFault } from "../results/run_result.ts";
import { type Excerpt, selectExcerpt, spaceRows } from "./diagram_excerpt.ts";
import { describeRow, isLost, listSteps, type Step } from "./diagram_steps.ts";
import { renderSaveButtons } from "./figure.ts";
import { html, type Markup, section } from "./html.ts";
import { withTooltip } from "./panel.ts";
import { ROW_HEIGHT_PX, SequenceGrid } from "./sequence_grid.ts";
import type { SystemDigest } from "./system_digest.ts";
import type { TracedRun } from "./trace_digest.ts";

/** The widths of the columns to the left and right of the lanes. */
const TIME_PX = 64;
const TEXT_PX = 440;
/** Approximate width of one character. */
const CHAR_PX = 6.6;
const MAX_LABEL_CHARS = 18;
const LABEL_GAP_PX = 9;

const RED = "#d92d35";
const ORANGE = "#c2700a";

/** The colors of the steps. They suit a light and a dark background. */
const COLORS: Readonly<Record<Step["kind"], string>> = {
  send: "currentColor",
  arrival: "#7d8590",
  event: "#2b7de9",
  crash: RED,
  start: "#2f9e63",
  fault: ORANGE,
  failure: RED,
};

const LEGEND = "Time runs downward, and is not to scale. A dashed arrow is a reply, and a cross " +
  "is a message that never arrived. A lane is red while its actor is down, and orange during " +
  "another fault. Point at an arrow or a row for details.";

/**
 * Returns no section if the trace has no messages with times of sending, as in a live run.
 *
 * @param until the time at which the checks begin, in milliseconds
 */
export function renderMessageDiagram(
  { result }: TracedRun,
  digest: SystemDigest,
  until: number,
): Markup | false {
  if (!digest.rows.some(({ line }) => line.kind === "lab.message" && "sent" in line.data!)) {
    return false;
  }
  const steps = listSteps(digest, result.fired, until);
  const excerpt = selectExcerpt(steps, digest.focus);
  const sends = excerpt.rows.flat().filter(({ kind }) => kind === "send");
  if (sends.length === 0) return false;
  const csv = formatLines(
    ["from", "to", "sentMs", "arrivedMs", "message"],
    sends.map(({ actors: [from], t, detail, message }) => [
      from!,
      message!.to,
      t,
      message!.arrival?.t ?? "",
      detail,
    ]),
  );
  const failures = result.checks.filter(({ verdict }) => verdict === "fail")
    .map(({ check, message }) => `The check ${check} fails: ${message}`);
  const isWhole = excerpt.radius === undefined && digest.omittedRows === 0;
  const caption = `The run ends at ${formatTime(result.ms)}. ` +
    describeOmissions(excerpt, digest, sends.length, result.ms);
  return section(
    "messages",
    "Messages",
    html`<p class="legend">${LEGEND}</p>`,
    html`<figure class="wide">${
      new Drawing(excerpt, isWhole ? result.ms : undefined).draw(
        steps,
        result.fired,
        caption,
        failures,
      )
    }${renderSaveButtons("messages", csv)}</figure>`,
  );
}

function describeOmissions(
  { radius, omittedActors }: Excerpt,
  { focus, messageCount, omittedRows }: SystemDigest,
  shown: number,
  end: number,
): string {
  const omitted: string[] = [];
  if (radius !== undefined) {
    const [from, to] = [focus - radius, focus + radius];
    if (from > 0) omitted.push(`the time before ${formatTime(from)}`);
    if (to < end) omitted.push(`the time after ${formatTime(to)}`);
  } else if (omittedRows > 0) {
    omitted.push(`the steps far from ${formatTime(focus)}`);
  }
  if (omittedActors > 0) omitted.push(pluralize(omittedActors, "actor"));
  if (omitted.length === 0 && shown < messageCount) omitted.push("the calls of the checks");
  const total = pluralize(messageCount, "message");
  return omitted.length === 0
    ? `Shown: ${total}.`
    : `Shown: ${shown} of ${total}. Omitted: ${omitted.join(", ")}.`;
}

/** Draws an excerpt as one SVG image, with a time and a description beside each row. */
class Drawing {
  readonly #rows: Excerpt["rows"];
  readonly #pauses: readonly (number | undefined)[];
  readonly #actors: readonly string[];
  readonly #grid: SequenceGrid;
  readonly #rowOf: ReadonlyMap<Step | undefined, number>;

  /** @param end the time at which the run ended, if the excerpt reaches it */
  constructor(excerpt: Excerpt, end: number | undefined) {
    const { actors } = excerpt;
    const spaced = spaceRows(excerpt, end);
    this.#rows = spaced.map(({ steps }) => steps);
    this.#pauses = spaced.map(({ pause }) => pause);
    this.#actors = actors.toSorted((a, b) =>
      Number(b === TEST) - Number(a === TEST) || compareNatural(a, b)
    );
    this.#grid = new SequenceGrid(actors.length, this.#rows.length);
    this.#rowOf = new Map(
      this.#rows.flatMap((steps, row) => steps.map((step) => [step, row] as const)),
    );
  }

  /** @param steps all steps of the run, because an actor may be down when the excerpt begins */
  draw(
    steps: readonly Step[],
    fired: readonly FiredFault[],
    caption: string,
    failures: readonly string[],
  ): Markup {
    const grid = this.#grid;
    const names = this.#drawNames();
    const top = ROW_HEIGHT_PX + names.height;
    const bottom = top + grid.height + names.height;
    const width = TIME_PX + grid.width + TEXT_PX;
    const height = bottom + (failures.length + 0.5) * ROW_HEIGHT_PX;
    const footer = failures.map((text, i) => {
      const place = html`x="4" y="${bottom + (i + 1) * ROW_HEIGHT_PX}" font-weight="700"`;
      return withTooltip(
        text,
        html`<text ${place} fill="${RED}">${clip(text, width * 0.9)}</text>`,
      );
    });
    return html`
      <svg class="message-diagram" viewBox="0 0 ${width} ${height}" width="${width}"
        height="${height}"
        fill="currentColor" font-size="12" role="img" aria-label="sequence diagram of the messages">
        <text x="4" y="14" fill="${COLORS.arrival}">${caption}</text>
        <g transform="translate(${TIME_PX} ${top})">
          <g transform="translate(0 -6)">${names.svg}</g>
          <g transform="translate(0 ${grid.height + names.height - 6})">${names.svg}</g>
          <g stroke="#8886">${grid.drawLanes()}</g>
          ${this.#drawDowntimes(steps)}${this.#drawFaults(fired)}
          <g fill="none" stroke="currentColor">${this.#rows.map((row) => this.#drawArrows(row))}</g>
          ${this.#rows.map((steps, row) => this.#drawRow(steps, row))}
        </g>
        ${footer}
      </svg>
    `;
  }

  /** Draws the names of the lanes above y = 0. They are vertical if any name is too wide. */
  #drawNames(): { readonly svg: Markup; readonly height: number } {
    const names = this.#actors.map((name) => clip(printable(name), MAX_LABEL_CHARS * CHAR_PX));
    const widest = Math.max(0, ...names.map(({ length }) => length * CHAR_PX * 1.15));
    const fits = widest <= this.#grid.laneWidth;
    const texts = names.map((name, lane) => {
      const x = this.#grid.x(lane);
      const place = fits
        ? html`x="${x}" text-anchor="middle"`
        : html`transform="translate(${x + 4}) rotate(-90)"`;
      return withTooltip(printable(this.#actors[lane]!), html`<text ${place}>${name}</text>`);
    });
    const height = fits ? ROW_HEIGHT_PX : Math.ceil(widest) + 10;
    return { svg: html`<g font-weight="700">${texts}</g>`, height };
  }

  #drawDowntimes(steps: readonly Step[]): Markup[] {
    const changes = steps.filter(({ kind }) => kind === "crash" || kind === "start");
    const locate = (step: Step | undefined): number =>
      this.#rowOf.get(step) ?? this.#locate(step?.t ?? Infinity);
    return this.#actors.flatMap((actor) => {
      // The crashes and restarts of an actor alternate.
      const own = changes.filter(({ actors }) => actors[0] === actor);
      return own.flatMap((step, i) =>
        step.kind === "crash" ? this.#drawBand(actor, locate(step), locate(own[i + 1]), RED) : []
      );
    });
  }

  #drawFaults(fired: readonly FiredFault[]): Markup[] {
    return fired.filter(({ verb, failed }) => verb !== "crash" && failed === undefined)
      .flatMap(({ peers, at, undoneAt = at }) => {
        const [from, to] = [this.#locate(at), this.#locate(undoneAt)];
        return peers.flatMap((actor) => this.#drawBand(actor, from, to, ORANGE));
      });
  }

  /** Returns the position of the time `t` as a row index, which lies between two rows. */
  #locate(t: number): number {
    const row = this.#rows.findIndex((steps) => steps.some((step) => step.t >= t));
    return (row === -1 ? this.#rows.length : row) - 0.5;
  }

  #drawBand(actor: string, fromRow: number, toRow: number, color: string): Markup[] {
    const lane = this.#actors.indexOf(actor);
    if (lane === -1 || toRow <= fromRow) return [];
    const grid = this.#grid;
    return [html`
      <rect x="${grid.x(lane) - 6}" y="${grid.y(fromRow)}" width="12"
        height="${grid.y(toRow) - grid.y(fromRow)}" fill="${color}" fill-opacity=".3" />
    `];
  }

  #drawArrows(steps: readonly Step[]): Markup[] {
    return steps.flatMap((step) => {
      if (step.message === undefined) return [];
      const { to, isReply, arrival } = step.message;
      const arrow = this.#grid.drawArrow(
        { lane: this.#actors.indexOf(step.actors[0]!), row: this.#rowOf.get(step)! },
        { lane: this.#actors.indexOf(to), row: this.#rowOf.get(arrival) },
        arrival === undefined
          ? html`stroke="${RED}" stroke-width="1.4"`
          : html`stroke-opacity=".6" ${isReply && html`stroke-dasharray="4 3"`}`,
      );
      const fate = arrival === undefined ? "" : `, arrived at ${formatTime(arrival.t)}`;
      return withTooltip(`${describeRow([step])}, sent at ${formatTime(step.t)}${fate}`, arrow);
    });
  }

  #drawRow(steps: readonly Step[], row: number): Markup | false {
    const grid = this.#grid;
    const [first] = steps;
    if (first === undefined) return this.#drawPause(row);
    const [time, y] = [formatTime(first.t), grid.y(row)];
    const previous = this.#rows.slice(0, row).findLast(({ length }) => length > 0)?.[0];
    const isNewTime = previous === undefined || time !== formatTime(previous.t);
    const lanes = this.#actors.flatMap((actor, lane) =>
      steps.some(({ actors }) => actors.includes(actor)) ? [lane] : []
    );
    const description = withTooltip(
      steps.map((step) => describeRow([step])).join("\n"),
      html`<text x="${grid.width + 12}" y="${y + 4}">${
        clip(describeRow(steps), TEXT_PX - 12)
      }</text>`,
    );
    const rule = html`
      <path d="M${-TIME_PX} ${y - ROW_HEIGHT_PX / 2}h${TIME_PX + grid.width + TEXT_PX}"
        stroke="#8882" />
      <text x="-8" y="${y + 4}" text-anchor="end">${time}</text>
    `;
    return html`
      ${isNewTime && rule}
      <g class="step-${first.kind}" fill="${isLost(first) ? RED : COLORS[first.kind]}">
        ${first.kind !== "arrival" && this.#drawMarks(first, lanes, row)}${description}
      </g>
    `;
  }

  #drawPause(row: number): Markup | false {
    const [grid, ms] = [this.#grid, this.#pauses[row]];
    const place = html`x="${grid.width + 12}" y="${grid.y(row) + 4}"`;
    return ms !== undefined &&
      html`<text ${place} font-style="italic">nothing happens for ${formatTime(ms)}</text>`;
  }

  /** Marks each lane, and labels the marks that have room on their right or left. */
  #drawMarks({ kind, label }: Step, lanes: readonly number[], row: number): Markup[] {
    const grid = this.#grid;
    const text = clip(label, MAX_LABEL_CHARS * CHAR_PX);
    const [room, y] = [text.length * CHAR_PX + 2 * LABEL_GAP_PX, grid.y(row)];
    let freeFrom = 0;
    return lanes.map((lane, i) => {
      const x = grid.x(lane);
      const mark = kind === "crash"
        ? html`<path d="M${x - 6} ${y - 6}l12 12m0-12l-12 12" stroke="${RED}" stroke-width="2.5" />`
        : grid.drawDot({ lane, row });
      const freeTo = i + 1 < lanes.length ? grid.x(lanes[i + 1]!) : grid.width + 2 * LABEL_GAP_PX;
      const [fitsRight, fitsLeft] = [x + room <= freeTo, x - room >= freeFrom];
      freeFrom = fitsRight ? x + room : x;
      if (kind === "fault" || !(fitsRight || fitsLeft)) return mark;
      const place = fitsRight
        ? html`x="${x + LABEL_GAP_PX}"`
        : html`x="${x - LABEL_GAP_PX}" text-anchor="end"`;
      return html`
        ${mark}
        <text class="label" ${place} y="${kind === "send" ? y - 2 : y + 4}" stroke="#fff"
          stroke-width="3" paint-order="stroke">${text}</text>
      `;
    });
  }
}

function formatTime(ms: number): string {
  return `${(Math.round(ms) / 1_000).toFixed(3)} s`;
}

/** Shortens `text` to about `width` pixels. */
function clip(text: string, width: number): string {
  const [characters, most] = [[...text], Math.round(width / CHAR_PX)];
  return characters.length <= most ? text : `${characters.slice(0, most - 1).join("")}…`;
}
