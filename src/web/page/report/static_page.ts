// The page around a report without a player. It needs none of the web UI's bundles.

import { html, htmlPage } from "../../../lab/report/html.ts";
import type { ReportText } from "../../../lab/report/mod.ts";
import { REPORT_SCRIPT } from "./report_script.ts";
import { REPORT_STYLE } from "./report_style.ts";

export function renderStaticPage({ title, before, after }: ReportText): string {
  return htmlPage(
    { title, style: BASE_STYLE + REPORT_STYLE, script: REPORT_SCRIPT },
    html`<main class="report prose">${before}${after}</main>`,
  );
}

const BASE_STYLE = `
:root {
  --paper: #fff; --card: #fff; --tint: #f3f5f7; --line: #d9dde1; --ink: #1c2024; --quiet: #60686f;
  --ok: #18714a; --fail: #b8232a; --maybe: #8a6a00;
}
@media screen and (prefers-color-scheme: dark) {
  :root {
    --paper: #14171a; --card: #1d2226; --tint: #1d2226; --line: #333a40; --ink: #e6e9ec;
    --quiet: #98a1a9; --ok: #5fd39a; --fail: #ff8a8f; --maybe: #e5c558;
  }
}
body {
  margin: 0; background: var(--paper); color: var(--ink);
  font: 15px/1.5 system-ui, "DejaVu Sans", sans-serif;
}
`;
