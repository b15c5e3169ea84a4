// The list of recent crashes with their stacks, and the responses of supervisors.

import { formatCount } from "../../../actors/util/units.ts";
import type { JSX } from "preact";
import { printable } from "../../../actors/util/text.ts";
import { shortenPaths } from "../../../actors/observer/describe.ts";
import { clockTime } from "../../../actors/observer/time_of_day.ts";
import { HISTORY_MS } from "../../../actors/observer/history.ts";
import type { Incident, Snapshot } from "../../../actors/observer/protocol.ts";

/** The stack traces of this many of the latest incidents are expanded. */
const MAX_EXPANDED_STACKS = 3;

/** The text before and after the actor's name, for each kind of incident. */
const SENTENCES: Readonly<Record<Incident["kind"], readonly [string, string]>> = {
  crash: ["", " crashed"],
  injected: ["A crash is injected into ", ""],
  restart: ["The supervisor restarts ", ""],
  start_failed: ["", " failed to start"],
  gave_up: ["The supervisor gives up because of ", ""],
};

/** Lists the incidents, newest first. Recent repetitions do not reorder the entries. */
export function Incidents(
  { snapshot, folder }: { readonly snapshot: Snapshot; readonly folder: string },
): JSX.Element {
  const recency = ({ time }: Incident): number => Math.min(time, snapshot.time - HISTORY_MS);
  const incidents = snapshot.incidents.toSorted((a, b) =>
    recency(b) - recency(a) || b.firstTime - a.firstTime || b.number - a.number
  );
  const withStack = incidents.filter(({ stack }) => stack !== undefined);
  const expanded = withStack.slice(0, MAX_EXPANDED_STACKS);
  return (
    <section class="card incidents" aria-label="Crashes and restarts">
      <h2>Crashes and restarts</h2>
      {incidents.length === 0 ? <p class="dim">No actor has crashed.</p> : (
        <ol tabIndex={0}>
          {incidents.map((incident) => (
            <Entry
              key={incident.number}
              folder={folder}
              incident={incident}
              isExpanded={expanded.includes(incident)}
            />
          ))}
        </ol>
      )}
    </section>
  );
}

function Entry(
  { incident, folder, isExpanded }: {
    readonly folder: string;
    readonly incident: Incident;
    readonly isExpanded: boolean;
  },
): JSX.Element {
  const { kind, count, firstTime, time, subject, member, detail, stack } = incident;
  const [before, after] = SENTENCES[kind];
  return (
    <li data-kind={kind}>
      <p class="event">
        <span>
          {before}
          <b translate={false}>{printable(subject)}</b>
          {after}
          {count > 1 && (
            <>
              {" "}
              <small
                class="repeats"
                translate={false}
                title={`Since ${clockTime(new Date(firstTime))}`}
              >
                {formatCount(count)} times
              </small>
            </>
          )}
        </span>
        <time>{clockTime(new Date(time))}</time>
      </p>
      {member !== undefined && (
        <p class="detail">
          Latest: <span translate={false}>{printable(member)}</span>
        </p>
      )}
      {detail !== "" && <p class="detail">{printableLines(detail)}</p>}
      {stack !== undefined && (
        <details open={isExpanded}>
          <summary>Stack trace</summary>
          <pre tabIndex={0} translate={false}>{printableLines(shortenPaths(stack, folder))}</pre>
        </details>
      )}
    </li>
  );
}

/** Escapes the unprintable characters in `text`, but keeps its line breaks. */
function printableLines(text: string): string {
  return text.split(/\r?\n/).map(printable).join("\n");
}
