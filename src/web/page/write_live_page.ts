// Writes the HTML of the live page. This module does not import the simulator.

import { html, htmlPage, jsonIsland } from "../../lab/report/html.ts";
import type { ClusterPlan } from "../../lab/scenario/mod.ts";
import { readPageAssets } from "./page_parts.ts";

/** The data that is embedded in the live page. The page fetches all other data from its server. */
export interface LiveStart {
  readonly name: string;
  /** The settings with which the cluster was created. */
  readonly plan: ClusterPlan;
}

/** Returns the HTML of the live page for a running cluster. The page needs the cluster's server. */
export async function livePage(start: LiveStart): Promise<string> {
  const [script, style] = await readPageAssets("live.js", "live.css");
  const app = html`<div id="app"></div>`;
  const title = `${start.name}: troupe`;
  return htmlPage({ title, style, script, served: true }, app, jsonIsland("start", start));
}
