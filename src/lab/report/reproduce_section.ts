// The report section with the commands, the scenario and the code that reproduce the runs.

import { seedsText } from "../core/results/run_result.ts";
import { html, type Markup, section } from "./html.ts";
import type { ReportInput } from "./report_input.ts";
import { capitalize } from "../../actors/util/text.ts";

export function renderReproduceSection(
  { commands, sources = [], facts, results }: ReportInput,
): Markup {
  const seeds = seedsText(results.map(({ seed }) => seed));
  const listings = sources.map(({ name, text }) => html`
    <div>
      <h3>${name}</h3>
      <pre>${text}</pre>
    </div>
  `);
  return section(
    "repeat",
    "Reproduce this run",
    commands.map(renderCommand),
    renderFacts(Object.entries({ seeds, ...facts })),
    html`<div class="listings">${listings}</div>`,
  );
}

export function renderFacts(facts: readonly (readonly [name: string, value: string])[]): Markup {
  const items = facts.map(([name, value]) => html`
    <div>
      <dt>${capitalize(name)}</dt>
      <dd>${value}</dd>
    </div>
  `);
  return html`<dl class="facts">${items}</dl>`;
}

export function renderCommand(command: string): Markup {
  return html`
    <p class="command">
      <code>${command}</code> <button type="button" class="copy" data-copy="${command}">copy</button>
    </p>
  `;
}
