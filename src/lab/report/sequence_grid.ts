// Draws the parts of a sequence diagram, which has a vertical lane per actor and a row per step.

import { html, type HtmlChild, type Markup } from "./html.ts";

export const ROW_HEIGHT_PX = 22;

/** The total width that the lanes share, and the limits for the width of one lane. */
const TOTAL_LANES_WIDTH_PX = 600;
const MAX_LANE_WIDTH_PX = 96;
const MIN_LANE_WIDTH_PX = 24;

/** A position in a diagram, as the indexes of a lane and a row. */
interface Cell {
  readonly lane: number;
  readonly row: number;
}

/** The geometry of a sequence diagram, in pixels. The caller sets the colors of the shapes. */
export class SequenceGrid {
  readonly laneWidth: number;
  readonly width: number;
  readonly height: number;
  readonly #laneCount: number;

  /** @param maxLaneWidth in pixels */
  constructor(laneCount: number, rowCount: number, maxLaneWidth: number = MAX_LANE_WIDTH_PX) {
    this.#laneCount = laneCount;
    const share = Math.floor(TOTAL_LANES_WIDTH_PX / laneCount);
    this.laneWidth = Math.max(MIN_LANE_WIDTH_PX, Math.min(maxLaneWidth, share));
    this.width = laneCount * this.laneWidth;
    this.height = rowCount * ROW_HEIGHT_PX;
  }

  x(lane: number): number {
    return (lane + 0.5) * this.laneWidth;
  }

  y(row: number): number {
    return (row + 0.5) * ROW_HEIGHT_PX;
  }

  /** Draws a line for each lane, and defines the head of the arrows. */
  drawLanes(): Markup {
    const lines = Array.from(
      { length: this.#laneCount },
      (_, lane) => html`<line x1="${this.x(lane)}" x2="${this.x(lane)}" y2="${this.height}" />`,
    );
    return html`
      <marker id="head" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="9" markerHeight="9"
        markerUnits="userSpaceOnUse" orient="auto">
        <polygon points="0,0 8,4 0,8" stroke="none" />
      </marker>
      ${lines}
    `;
  }

  /** If `to` has no row, the message never arrived, so its arrow stops partway in a cross. */
  drawArrow(
    from: Cell,
    to: { readonly lane: number; readonly row: number | undefined },
    attributes?: HtmlChild,
  ): Markup {
    const [x, y, half] = [this.x(from.lane), this.y(from.row), this.laneWidth / 2];
    if (to.row === undefined) {
      return this.drawLoss(from, { lane: to.lane, row: from.row + 0.5 }, attributes);
    }
    const curve = from.lane === to.lane ? `Q${x + half} ${y + ROW_HEIGHT_PX / 2} ` : "L";
    const path = `M${x} ${y}${curve}${this.x(to.lane)} ${this.y(to.row)}`;
    return html`<path ${attributes} d="${path}" marker-end="url(#head)" />`;
  }

  /** Draws a message that was lost at `to`, as an arrow that ends in a cross before that lane. */
  drawLoss(from: Cell, to: Cell, attributes?: HtmlChild): Markup {
    const end = this.x(to.lane) + (to.lane > from.lane ? -1 : 1) * this.laneWidth / 4;
    const path = `M${this.x(from.lane)} ${this.y(from.row)}L${end} ${this.y(to.row)}`;
    return html`<path ${attributes} d="${path}m-3-3l6 6m0-6l-6 6" />`;
  }

  drawDot({ lane, row }: Cell, attributes?: HtmlChild): Markup {
    return html`<circle ${attributes} cx="${this.x(lane)}" cy="${this.y(row)}" r="3" />`;
  }
}
