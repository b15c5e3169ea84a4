/**
 * Renders the text and charts of the HTML report for one or many runs.
 *
 * @module
 */
export type { TracedRun } from "./trace_digest.ts";
export type { ReportInput } from "./report_input.ts";
export { renderReport, type ReportText } from "./render_report.ts";
