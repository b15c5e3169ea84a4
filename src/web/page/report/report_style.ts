// The styles of a report's text, tables and charts. They are not bundled, so that a report without a
// player needs no build of the web UI. The page defines the colors, such as `--ink`.

import { COLORS } from "../../../lab/report/palette.ts";

function defineSeries(scheme: "light" | "dark"): string {
  return COLORS.map((color, k) => `.series${k} { --c: ${color[scheme]}; }`).join("\n");
}

export const REPORT_STYLE: string = `
.report { box-sizing: border-box; max-width: 112rem; margin: 0 auto; padding: 1.4rem clamp(1rem, 2.4vw, 3rem) 3rem; }
:where(.prose) :is(h1, h2, h3, p, dl, dd, figure, pre) { margin: 0; }
.prose p + p { margin-top: 0.3rem; }
.prose :is(.dim, .note, .legend, th, small) { color: var(--quiet); }
.prose :is(.note, .legend, .caveat) { font-size: 0.875rem; }
.prose :is(code, pre, .history) { font: 0.8rem/1.5 ui-monospace, "DejaVu Sans Mono", monospace; }
.prose :is(code, pre) { border-radius: 0.3rem; padding: 0.15rem 0.4rem; background: var(--tint); overflow-wrap: anywhere; }
.prose pre { margin-bottom: 0.6rem; padding: 0.7rem; white-space: pre-wrap; }
.prose button { border: 0; padding: 0.25rem; background: none; color: var(--quiet); font: inherit; font-size: 0.8rem; text-decoration: underline; text-underline-offset: 3px; cursor: pointer; }
.prose button:hover { color: var(--ink); }
.prose .pass { color: var(--ok); }
.prose :is(.fail, .bad, .culprit) { color: var(--fail); }
.prose .inconclusive { color: var(--maybe); }

/* The heading and the key figures */
.title { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(28rem, 100%), 1fr)); align-items: start; gap: 0.7rem 3rem; overflow-wrap: anywhere; }
.title h1 { font-size: clamp(1.4rem, 2.2vw, 2rem); line-height: 1.15; letter-spacing: -0.015em; }
.title .teaches { margin-top: 0.3rem; font-size: clamp(1rem, 1.3vw, 1.15rem); line-height: 1.35; }
.prose .outcome { display: flex; flex-wrap: wrap; align-items: baseline; gap: 0.25rem 0.5rem; margin-top: 0.6rem; font-size: 0.94rem; }
.outcome span { flex: 1 1 auto; }
.prose .verdict { border-radius: 0.3rem; padding: 0 0.55rem; background: var(--maybe); color: var(--paper); print-color-adjust: exact; }
.verdict.pass { background: var(--ok); }
.verdict.fail { background: var(--fail); }
.caveat { border-left: 3px solid var(--maybe); padding-left: 0.5rem; }
.facts { display: grid; grid-template-columns: auto minmax(0, 1fr); gap: 0.15rem 0.8rem; font-size: 0.875rem; line-height: 1.35; }
.facts div { display: contents; }
.facts dd { white-space: pre-line; }
.facts dt { color: var(--quiet); }
.one-setting { margin-top: 2.5rem; border-top: 3px solid var(--ink); padding-top: 1rem; }
.one-setting h2 { font-size: 1.3rem; }
#measured { display: grid; grid-template-columns: repeat(auto-fit, minmax(max(10rem, 22%), 1fr)); gap: 0.6rem; margin-top: 1rem; }
#measured div { border: 1px solid var(--line); border-radius: 0.5rem; padding: 0.55rem 0.8rem; background: var(--card); line-height: 1.3; overflow-wrap: anywhere; }
#measured .value { font-size: 1.75rem; font-weight: 700; }

/* Sections */
.prose > section, .fold { margin-top: 1.4rem; }
.prose > section > h2, .fold > summary { margin-bottom: 0.7rem; border-bottom: 1px solid var(--line); padding-bottom: 0.25rem; }
.prose > section > h2, .fold > summary h2 { font-size: 1.1rem; }
.fold > summary { cursor: pointer; }
.fold > summary h2 { display: inline; margin-right: 0.5rem; }
.listings { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(30rem, 100%), 1fr)); gap: 0 2rem; }
.listings pre { columns: 34rem; }
.listings h3, #repeat .facts { margin: 0.8rem 0 0.3rem; font-size: 0.875rem; }

/* Tables */
.wide { margin-block: 0.2rem 0.6rem; overflow-x: auto; }
.prose table { width: 100%; border-collapse: collapse; font-size: 0.9rem; }
.prose :is(th, td) { border-bottom: 1px solid var(--line); padding: 0.25rem 0.8rem 0.25rem 0; text-align: left; vertical-align: baseline; }
.prose th { font-size: 0.9em; font-weight: 600; line-height: 1.25; vertical-align: bottom; }
.prose .number { text-align: right; font-variant-numeric: tabular-nums; }
.prose td :is(b, small), td.number { white-space: nowrap; }
.prose .badge, .culprit { font-weight: 700; }
.checks td:not(:last-child), .history td:not(:last-child) { width: 1%; white-space: nowrap; }
#failover small { display: block; line-height: 1.1; }
#failover td b { font-weight: inherit; }
#peers td { white-space: pre; }
#peers td:has(svg) { white-space: normal; }
.history { max-height: 32rem; overflow: auto; }
.history table td { border: 0; padding-block: 0; font-size: 0.8rem; }
.history td:last-child { white-space: pre-wrap; }
tr.culprit { background: var(--tint); scroll-margin-top: 16rem; }

/* Charts */
.figure-row { display: flex; flex-wrap: wrap; align-items: flex-start; gap: 0.8rem 2rem; margin-bottom: 0.5rem; }
.figure-row figure { flex: 1 1 max(19rem, 27%); max-width: max(30rem, 33%); }
.figure-row .details { flex: 1.3 1 26rem; min-width: 0; }
#peers .details { flex-basis: 46rem; }
.chart { display: block; width: 100%; height: auto; }
.chart :is(.tick, .label) { fill: var(--quiet); }
.chart .grid { stroke: var(--line); }
.chart .line { stroke: var(--c); }
.chart .part, .progress-area { fill: var(--c); }
.chart .shade { fill: var(--fail); }
#peers .line:hover { stroke-width: 3; stroke-opacity: 1; }
.progress-area { background: var(--tint); vertical-align: middle; }
.actor-lanes { width: 100%; min-width: 42rem; }
.message-diagram { height: auto; max-width: 100%; min-width: 42rem; }
.message-diagram .label { stroke: var(--paper); }
.legend span { display: inline-block; margin-right: 1rem; }
.series-plain { --c: var(--ink); }
${defineSeries("light")}
@media screen and (prefers-color-scheme: dark) {
${defineSeries("dark")}
}

/* A long table scrolls beside its chart, under its column headings. */
@media screen and (min-width: 80rem) {
  #peers .wide { max-height: 85vh; }
  #peers th { position: sticky; top: 0; background: var(--paper); }
}

/* On a phone, a matrix leads with its table, and each result goes under its check. */
@media screen and (max-width: 40rem) {
  .report { padding-top: 1rem; }
  .facts, #measured .note { font-size: 0.78rem; }
  #measured dt { font-size: 0.875rem; }
  #matrix .details { order: -1; }
  .checks :is(table, tbody) { display: block; }
  .checks thead { display: none; }
  .checks tr { display: flex; flex-wrap: wrap; border-bottom: 1px solid var(--line); padding: 0.2rem 0; }
  .checks tr td:nth-child(n) { width: auto; border: 0; padding-block: 0; white-space: normal; overflow-wrap: anywhere; }
  .checks tr td:last-child { width: 100%; color: var(--quiet); }
}

@media print {
  :root { --paper: #fff; font-size: 13px; }
  .report { padding: 0; font-size: 1rem; }
  .prose button, #election:not([open]) { display: none; }
  .prose details::details-content { content-visibility: visible; }
  .fold > summary { list-style: none; }
  .wide, .history { max-height: none; overflow: visible; }
  #peers table { width: 100%; font-size: 0.72rem; }
  #peers :is(th, td) { padding-inline: 0.2rem; }
  #peers th { white-space: normal; }
  #peers td:not(.number, :first-child, :has(svg)) { white-space: pre-line; }
  .figure-row figure { max-width: 48%; }
  .prose :is(figure, tr), #measured, #election { break-inside: avoid; }
  .prose :is(h2, h3, summary, h2 + .note) { break-after: avoid; }
}
`;
