// The report section that compares the settings of a matrix.

import type { Matrix } from "../run_folder/matrix.ts";
import { renderFigureRow } from "./figure.ts";
import { html, type HtmlChild, type Markup, section, table } from "./html.ts";
import { buildMatrixTable } from "./matrix.ts";
import { renderDistributionPanels, renderTrendPanels } from "./matrix_charts.ts";
import { listReportColumns } from "./matrix_columns.ts";
import { nameSettings } from "./setting_names.ts";
import { capitalize } from "./titles.ts";

export function renderMatrixSection(matrix: Matrix): Markup {
  const columns = listReportColumns(matrix).map((column) => ({ ...column, title: column.caption }));
  const { head, settings, rows, notes } = buildMatrixTable(matrix, columns);
  const results = table(
    [...nameSettings(matrix).values(), ...head.slice(settings).map(capitalize)],
    rows.map((row) => [...row.slice(0, settings), ...row.slice(settings).map(renderResult)]),
  );
  const distributions = renderDistributionPanels(matrix);
  return html`${[
    section(
      "matrix",
      "Results by setting",
      renderFigureRow(
        renderTrendPanels(matrix),
        html`${results}<p class="note">${notes.join(" ")}</p>`,
      ),
    ),
    distributions.length > 0 &&
    section("matrix-distributions", "Distributions by setting", renderFigureRow(distributions)),
  ]}`;
}

/** Emphasizes the value of a cell over its interval and its letters. */
function renderResult(cell: string): HtmlChild {
  if (cell === "fail") return html`<strong class="fail">FAIL</strong>`;
  const [, value, rest] = /^((?:> )?\S+(?: (?:m?s|%|\w*B)(?!\S))?)(.*)$/.exec(cell) ?? [];
  return html`<b>${value}</b> <small>${rest?.trim()}</small>`;
}
