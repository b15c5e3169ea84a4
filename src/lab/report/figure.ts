// Puts a chart into a report, with buttons that save the chart and its samples.

import { html, type Markup, pack } from "./html.ts";
import type { Panel } from "./panel.ts";

function renderFigure({ title, svg, csv }: Panel): Markup {
  const name = title.toLowerCase().match(/[\p{L}\p{N}]+/gu)?.join("-") ?? "chart";
  return html`<figure>${svg}${renderSaveButtons(name, csv())}</figure>`;
}

/** The buttons must be inside the `figure` element of their chart. */
export function renderSaveButtons(name: string, csv: readonly string[]): Markup {
  return html`
    <p class="save">
      <button type="button" data-save="${name}.svg">Save as SVG</button>
      ${renderCsvButton("Save samples as CSV", name, csv)}
    </p>
  `;
}

/** @param name the file's name, without an extension */
export function renderCsvButton(label: string, name: string, lines: readonly string[]): Markup {
  const packed = pack(`${lines.join("\r\n")}\r\n`);
  return html`<button type="button" data-save="${name}.csv" data-packed="${packed}">${label}</button>`;
}

/** Lays out charts side by side. `details`, such as a table, follows in the same row if it fits. */
export function renderFigureRow(panels: readonly Panel[], details?: Markup): Markup {
  const aside = details && html`<div class="details">${details}</div>`;
  return html`<div class="figure-row">${panels.map(renderFigure)}${aside}</div>`;
}
