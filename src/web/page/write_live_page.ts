// Writes the HTML of the live page. This module does not import the simulator.

import { html, htmlPage, jsonIsland } from "../../lab/report/html.ts";
import { readPageAssets } from "./page_parts.ts";
import type { PeerSupervisor } from "./source.ts";

/** The data that is embedded in the live page. The page fetches all other data from its server. */
export interface LiveStart {
  readonly name: string;
  /** Set if the peers have their own supervisor, which can be crashed. */
  readonly supervisor: Pick<PeerSupervisor, "strategy"> | undefined;
  /** Whether crashed peers are restarted automatically. */
  readonly restartsPeers: boolean;
}

/** Returns the HTML of the live page for a running cluster. The page needs the cluster's server. */
export async function livePage(start: LiveStart): Promise<string> {
  const [script, style] = await readPageAssets("live.js", "live.css");
  const app = html`<div id="app"></div>`;
  const title = `${start.name}: troupe`;
  return htmlPage({ title, style, script, served: true }, app, jsonIsland("start", start));
}
