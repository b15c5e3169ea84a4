/**
 * Renders the text and charts of the HTML report for one or many runs.
 *
 * @module
 */
export type { TracedRun } from "./trace_digest.ts";
export { renderReport, type ReportInput, type ReportText } from "./render_report.ts";
