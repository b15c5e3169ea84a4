// The report section that compares the settings of a matrix.

import { formatSettings } from "../run_folder/layout.ts";
import type { Matrix } from "../run_folder/matrix.ts";
import { renderFigureRow } from "./figure.ts";
import { html, type Markup, section, table } from "./html.ts";
import { buildMatrixTable } from "./matrix.ts";
import { renderDistributionPanels, renderTrendPanels } from "./matrix_charts.ts";
import { listMetrics, listReportColumns } from "./matrix_columns.ts";
import type { Palette } from "./palette.ts";
import { nameSettings } from "./setting_names.ts";
import { nameMetric } from "./titles.ts";
import { renderEstimate, renderRanges } from "./value_tables.ts";
import { capitalize } from "../../actors/util/text.ts";

export function renderMatrixSection(matrix: Matrix, palette: Palette): Markup {
  const columns = listReportColumns(matrix).map((column) => ({ ...column, title: column.caption }));
  const { head, settings, rows, notes } = buildMatrixTable(matrix, columns);
  const results = table(
    [...nameSettings(matrix).values(), ...head.slice(settings).map(capitalize)],
    rows.map((row) => [...row.slice(0, settings), ...row.slice(settings).map(renderResult)]),
  );
  return html`${[
    section(
      "matrix",
      "Results by setting",
      renderFigureRow(
        renderTrendPanels(matrix, palette),
        html`${results}<p class="note">${notes.join(" ")}</p>`,
      ),
    ),
    renderDistributions(matrix, palette),
  ]}`;
}

function renderResult(cell: string): Markup {
  return cell === "fail" ? html`<strong class="fail">FAIL</strong>` : renderEstimate(cell);
}

function renderDistributions(matrix: Matrix, palette: Palette): Markup | false {
  const charts = renderDistributionPanels(matrix, palette);
  if (charts.length === 0) return false;
  const sets = [...listMetrics(matrix)].flatMap(([metric, unit]) =>
    matrix.rows.map(({ settings, samples }) => ({
      name: `${capitalize(nameMetric(metric))}, ${formatSettings(settings)}`,
      unit,
      samples: samples?.[metric] ?? { values: [], unfinished: [] },
    }))
  );
  const row = renderFigureRow(charts, renderRanges(sets));
  return section("matrix-distributions", "Distributions by setting", row);
}
