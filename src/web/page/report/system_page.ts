// The page around the report of a user's system. It needs none of the web UI's bundled scripts.

import { html, htmlPage } from "../../../lab/report/html.ts";
import type { ReportText } from "../../../lab/report/mod.ts";

export function renderSystemPage({ title, verdict, figures }: ReportText): string {
  return htmlPage({ title, style: STYLE, script: SCRIPT }, html`<main>${verdict}${figures}</main>`);
}

const SCRIPT = `
for (const button of document.querySelectorAll("[data-copy]")) {
  button.addEventListener("click", () => navigator.clipboard?.writeText(button.dataset.copy));
}`;

const STYLE = `
:root{--bg:#fff;--ink:#1c2024;--dim:#60686f;--rule:#d9dde1;--soft:#f3f5f7;--ok:#18714a;--fail:#b8232a;--maybe:#8a6a00}
@media (prefers-color-scheme:dark){:root{--bg:#14171a;--ink:#e6e9ec;--dim:#98a1a9;--rule:#333a40;--soft:#1d2226;--ok:#5fd39a;--fail:#ff8a8f;--maybe:#e5c558}}
body{margin:0 auto;max-width:76rem;padding:1.5rem;background:var(--bg);color:var(--ink);font:15px/1.5 system-ui,"DejaVu Sans",sans-serif}
.figures+.verdict-of{margin-top:2.5rem;border-top:1px solid var(--rule);padding-top:1.5rem}
h1,.verdict-of h2{display:inline;border:0;margin-left:.6rem;font-size:1.6rem}
h2{margin-top:2rem;border-bottom:1px solid var(--rule);font-size:1.2rem}
pre,code,.log{font:13px/1.45 ui-monospace,"DejaVu Sans Mono",monospace}
pre,code{border-radius:.3rem;background:var(--soft)}code{padding:.15rem .4rem}pre{padding:.7rem;overflow-x:auto}
.verdict{display:inline;padding:.2rem .6rem;border:2px solid;border-radius:.3rem}
.verdict,.badge,.culprit{font-weight:700}
.pass{color:var(--ok)}.fail,tr.bad,tr.culprit{color:var(--fail)}.inconclusive{color:var(--maybe)}
.dim,.legend,th{color:var(--dim)}.legend span{margin-right:1rem;white-space:nowrap}
.wide{overflow-x:auto}table{border-collapse:collapse}
th,td{padding:.2rem .9rem .2rem 0;border-bottom:1px solid var(--rule);text-align:left;vertical-align:top}
.lanes{width:100%}.chart{width:100%;max-width:46rem;height:auto}
.chart-grid{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(20rem,100%),27rem));gap:1rem 1.6rem}
.chart-grid figure{margin:0}
.log{max-height:32rem;overflow:auto}.log table{width:100%}.log td{padding-block:0;border:0}
.log td:not(:last-child){width:1%;white-space:nowrap}
tr.culprit{background:var(--soft);scroll-margin-top:16rem}
@media print{.log{max-height:none}button{display:none}}
`;
