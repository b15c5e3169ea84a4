// Renders the event trace of a failing seed as a sequence diagram. The page is self-contained HTML
// and SVG, so it does not need the bundled scripts of the web UI.

import { InvalidOptionError } from "../../actors/mod.ts";
import { pluralize } from "../../actors/util/text.ts";
import { html, htmlPage, type Markup } from "../../lab/report/html.ts";
import { ROW_HEIGHT_PX, SequenceGrid } from "../../lab/report/sequence_grid.ts";
import type { TraceLine } from "../../lab/run/mod.ts";
import type { SeedFailedError, TraceEntry } from "../../simulation/mod.ts";
import type { CrashFailedError } from "../../simulation/testing/every_crash.ts";
import { getCausalChain } from "./history/causes.ts";
import { RunHistory } from "./history/history.ts";

/**
 * Renders the event trace of a failure of `everySeed` or `everyCrash` as a self-contained HTML page
 * with a sequence diagram. The diagram shows at most the last 3,000 events.
 *
 * @example
 * ```ts
 * import { writeFile } from "node:fs/promises";
 * import { storyPage } from "troupe/lab";
 * import { everySeed, SeedFailedError } from "troupe/testing";
 * await everySeed(100, async (world) => void await world.advance(10)).catch(async (error) => {
 *   if (error instanceof SeedFailedError) await writeFile("race.html", storyPage(error));
 *   throw error;
 * });
 * ```
 */
export function storyPage(error: SeedFailedError | CrashFailedError): string {
  const { message, deeds: entries } = Object(error) as Partial<SeedFailedError>;
  if (!Array.isArray(entries)) {
    throw new InvalidOptionError("error", error, "the error of everySeed or everyCrash");
  }
  const subject = "crashes" in error ? "A crash point" : `Seed ${error.seed}`;
  const earlier = entries.length - MAX_DRAWN_EVENTS;
  return htmlPage(
    { title: `${subject}: troupe`, style: STYLE, script: SCRIPT },
    html`
      <main>
        <h1>${subject} failed</h1>
        <section id="space-time">
          <h2>Sequence diagram</h2>
          <p>Each actor has a lane, and each event has a row with its virtual time in milliseconds. Click a row to highlight the events that caused it.</p>
          ${earlier > 0 && html`<p>${pluralize(earlier, "earlier event")} omitted.</p>`}
          ${entries.length === 0
            ? html`<p>No events were recorded.</p>`
            : renderDiagram(buildHistory(entries.slice(-MAX_DRAWN_EVENTS)))}
        </section>
        <section id="story">
          <h2>Error message</h2>
          <pre>${message}</pre>
        </section>
      </main>
    `,
  );
}

/** The maximum number of events to draw. Earlier events are omitted. */
const MAX_DRAWN_EVENTS = 3_000;

/**
 * Converts actor events to an indexed trace, with the test in the first lane. The cause of each
 * event is the previous event of the same actor, or the last message that the actor received.
 */
function buildHistory(entries: readonly TraceEntry[]): RunHistory {
  const lines: TraceLine[] = [];
  const received = new Map<string, TraceLine[]>();
  const add = (line: Omit<TraceLine, "v" | "seq">): TraceLine => {
    lines.push({ v: 1, seq: lines.length, ...line });
    return lines.at(-1)!;
  };
  const addReceived = (who: string, line: TraceLine): void => {
    if (received.get(who)?.push(line) === undefined) received.set(who, [line]);
  };
  entries.forEach(({ kind, at, came, by, to, method, text, lost, random }, mid) => {
    const cause = received.get(by)?.findLast(({ t }) => t <= at)?.seq;
    const own = { peer: by, ...(cause !== undefined && { cause }) };
    if (to === undefined) {
      const data = { text: random ? `random fault: ${text}` : text };
      return addReceived(by, add({ ...own, t: came ?? at, kind, data }));
    }
    const isCall = kind === "ask" || kind === "tell";
    const message = isCall ? `${kind} ${method}${text}` : `reply to ${method}: ${text}`;
    const fate = came === undefined
      ? ` (never arrived${lost === undefined ? "" : `: ${lost}`})`
      : "";
    add({
      ...own,
      t: at,
      kind: "message.sent",
      data: { mid, to, message, text: `to ${to}: ${message}${fate}` },
    });
    if (came === undefined) return;
    const data = {
      mid,
      text: `receives ${isCall ? `${kind} ${method}` : `the reply to ${method}`} from ${by}`,
    };
    addReceived(to, add({ peer: to, t: came, kind: "message.received", data }));
  });
  const history = new RunHistory([
    ...new Set(["test", ...entries.flatMap(({ by, to = by }) => [by, to])]),
  ]);
  history.add(lines, Infinity);
  return history;
}

/**
 * Renders the sequence diagram as HTML and SVG, with a lane per actor and a row per event. The
 * causes of the last event are highlighted.
 */
function renderDiagram(history: RunHistory): Markup {
  const { peers, lines } = history;
  const grid = new SequenceGrid(peers.length, lines.length);
  const { laneWidth, width, height } = grid;
  const rows = new Map(lines.map(({ seq }, row) => [seq, row]));
  const arrivals = new Map(
    lines.flatMap(({ kind, seq, data }) =>
      kind === "message.received" ? [[history.sent(data?.["mid"])?.seq, seq]] : []
    ),
  );
  const led = new Set(getCausalChain(history, lines.at(-1)!.seq).map(({ seq }) => seq));
  const marked = (seq: number): Markup => html`data-seq="${seq}" class="${led.has(seq) && "led"}"`;
  const arrows = history.messages.all.map(({ seq, from, to }) => {
    const arrival = arrivals.get(seq);
    const end = { lane: to, row: arrival === undefined ? undefined : rows.get(arrival) };
    return grid.drawArrow({ lane: from, row: rows.get(seq)! }, end, marked(arrival ?? seq));
  });
  const dots = lines.map(({ seq, kind, peer }, row) =>
    kind !== "message.received" && grid.drawDot({ lane: peers.indexOf(peer!), row }, marked(seq))
  );
  const words = lines.map(({ seq, t, kind, cause, peer, data = {} }) => {
    const before = kind === "message.received" ? history.sent(data["mid"])?.seq : cause;
    const text = String(data["text"]);
    return html`
      <button ${marked(seq)} data-cause="${before}"
        title="${text}"><time>${t.toFixed(3)}</time> <b>${peer}</b> ${text}</button>
    `;
  });
  return html`
    <div class="diagram" style="--lane:${laneWidth}px;--row:${ROW_HEIGHT_PX}px;--width:${width}px">
      <div class="names">${peers.map((name) => html`<span title="${name}">${name}</span>`)}</div>
      <svg width="${width}" height="${height}" aria-hidden="true">
        ${grid.drawLanes()}${arrows}${dots}
      </svg>
      <div class="rows">${words}</div>
    </div>
  `;
}

/** The page's script, which highlights the causes of the clicked row. */
const SCRIPT = `
addEventListener("click", ({ target }) => {
  const rowOf = (seq) => document.querySelector('button[data-seq="' + seq + '"]');
  const led = new Set();
  let seq = target.closest("[data-seq]")?.dataset.seq;
  if (seq === undefined) return;
  for (; seq && !led.has(seq); seq = rowOf(seq).dataset.cause) led.add(seq);
  for (const one of document.querySelectorAll("[data-seq]")) one.classList.toggle("led", led.has(one.dataset.seq));
});`;

const STYLE = `
:root{--bg:#fff;--ink:#1c2024;--dim:#60686f;--rule:#d9dde1;--soft:#f3f5f7;--accent:#0b68cb}
@media (prefers-color-scheme:dark){:root{--bg:#14171a;--ink:#e6e9ec;--dim:#98a1a9;--rule:#333a40;--soft:#1d2226;--accent:#70b8ff}}
body{margin:0 auto;max-width:76rem;padding:1.5rem;background:var(--bg);color:var(--ink);font:15px/1.5 system-ui,"DejaVu Sans",sans-serif}
h2{margin-top:2rem;border-bottom:1px solid var(--rule);font-size:1.2rem}
pre,.diagram{font:13px/1.45 ui-monospace,"DejaVu Sans Mono",monospace}
pre{padding:.7rem;border-radius:.3rem;background:var(--soft);white-space:pre-wrap}
.diagram{display:grid;grid-template-columns:var(--width) minmax(24rem,1fr)}
.names{grid-column:1/3;position:sticky;top:0;display:flex;background:var(--bg);font-weight:700}
.names span{flex:0 0 var(--lane);text-align:center;overflow:hidden;text-overflow:ellipsis;white-space:nowrap}
line{stroke:var(--rule)}path{fill:none;stroke:var(--dim)}circle,polygon{fill:var(--dim)}
path.led{stroke:var(--accent);stroke-width:2.5}circle.led{fill:var(--accent)}
button{display:block;width:100%;height:var(--row);border:0;border-left:3px solid transparent;background:none;color:var(--dim);font:inherit;text-align:left;white-space:nowrap;overflow:hidden;text-overflow:ellipsis;cursor:pointer}
button.led{border-color:var(--accent);background:var(--soft);color:var(--ink)}
time{display:inline-block;min-width:9ch;text-align:right}
`;
