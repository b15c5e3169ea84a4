// The entry point of the simulation page and of reports. It opens the run in the URL fragment, or
// else the run that is embedded in the page.

import { render } from "preact";
import { readJson, readPacked } from "./islands.ts";
import type { CompressedPageData, PageData } from "../write_page.ts";
import { parseFragment, syncUrl } from "./state/url_fragment.ts";
import { App } from "./app.tsx";
import { SavedRunSource, SimulatedSource } from "./state/simulated_source.ts";
import { PageState } from "./state/page_state.ts";
import { isSameRun } from "./state/page_location.ts";

const start = readJson<PageData>("start");
const { stories, opening }: CompressedPageData = await readPacked("stock").json();
const { spec: home, kept: [kept, ...others] } = start;
const simulator = (): Promise<Blob> => readPacked("simulator").blob();
const { location: pageLocation, notice } = await parseFragment(location.hash, { home, stories });
const app = document.getElementById("app")!;
/** The section around the player of a report. */
const fold = app.closest("details");
if (fold !== null && (pageLocation !== undefined || notice !== undefined)) fold.open = true;
// A long trace takes seconds to load, so a folded player starts only when the reader opens it.
if (fold === null || fold.open) startPlayer();
else fold.addEventListener("toggle", startPlayer, { once: true });

function startPlayer(): void {
  const isReport = fold !== null;
  const isHome = pageLocation === undefined || isSameRun(pageLocation.spec, home);
  const source = kept !== undefined
    ? new SavedRunSource(simulator, [kept, ...others], (i) => readPacked(`run-${i}`).text())
    : new SimulatedSource(simulator, pageLocation?.spec ?? home, isHome ? opening : undefined);
  const first = pageLocation ?? (isReport ? { t: 0, isRunning: false } : undefined);
  const stage = new PageState(source, { home, stories, isReport, first });
  stage.notice.value = notice ?? (isHome ? start.notice : undefined);
  if (kept !== undefined && pageLocation === undefined) stage.focusKeyEvent();
  if (kept !== undefined && !isHome) stage.open(pageLocation);
  render(<App stage={stage} home={start} />, app);
  syncUrl(stage);
}
