// The report section with the sequence diagram of one run of a user's system.

import { formatSeconds } from "../../actors/util/units.ts";
import { largest } from "../../actors/util/largest.ts";
import { pluralize } from "../../actors/util/text.ts";
import { formatLines } from "../summary/csv.ts";
import { Drawing } from "./diagram_drawing.ts";
import { type Excerpt, selectExcerpt } from "./diagram_excerpt.ts";
import { listSteps } from "./diagram_steps.ts";
import { renderSaveButtons } from "./figure.ts";
import { html, type Markup, section } from "./html.ts";
import type { SystemDigest } from "./system_digest.ts";
import type { TracedRun } from "./trace_digest.ts";

const LEGEND = "Time runs downward, and is not to scale. A dashed arrow is a reply, and a cross " +
  "is a message that never arrived. A lane is red while its actor is down, and orange during " +
  "another fault. Blue text beside a lane lists the changed fields of a state event. A dashed line " +
  "between two rows marks omitted steps. Point at an arrow or a row for details.";

const LIVE_NOTE = "A run on real threads does not trace its messages, so it has no diagram. Run " +
  "the scenario with --sim to get one.";

/**
 * Returns no section if the trace has no messages with times of sending.
 *
 * @param until the time at which the checks begin, in milliseconds
 */
export function renderMessageDiagram(
  { result }: TracedRun,
  digest: SystemDigest,
  until: number,
): Markup | false {
  if (result.mode === "live") return section("messages", "Messages", html`<p>${LIVE_NOTE}</p>`);
  if (!digest.rows.some(({ line }) => line.kind === "lab.message" && "sent" in line.data!)) {
    return false;
  }
  const steps = listSteps(digest, result.fired, until);
  const excerpt = selectExcerpt(steps, digest.focus);
  const sends = excerpt.rows.flat().filter(({ kind }) => kind === "send");
  if (excerpt.actors.length === 0) return false;
  const csv = formatLines(
    ["from", "to", "sentMs", "arrivedMs", "message"],
    sends.map(({ actors: [from], t, detail, message }) => [
      from!,
      message!.to,
      t,
      message!.arrival?.t ?? "",
      detail,
    ]),
  );
  const failures = result.checks.filter(({ verdict }) => verdict === "fail")
    .map(({ check, message }) => `The check ${check} fails: ${message}`);
  const { culprit } = digest;
  const isWhole = !culprit && excerpt.omittedTimes.length + digest.omittedRows === 0;
  const caption =
    (culprit
      ? `The diagram ends with the failure at ${formatSeconds(culprit.t)}. `
      : `The run ends at ${formatSeconds(result.ms)}. `) +
    describeOmissions(excerpt, digest, sends.length);
  return section(
    "messages",
    "Messages",
    html`<p class="legend">${LEGEND}</p>`,
    html`<figure class="wide">${
      new Drawing(excerpt, isWhole ? result.ms : undefined).draw(
        steps,
        result.fired,
        caption,
        failures,
      )
    }${renderSaveButtons("messages", csv)}</figure>`,
  );
}

function describeOmissions(
  { rows, omittedTimes, omittedActors }: Excerpt,
  { culprit, messageCount, omittedRows }: SystemDigest,
  shown: number,
): string {
  const [from, to] = [rows[0]![0]!.t, largest(rows.flat().map(({ t }) => t))];
  const omitted: string[] = [];
  if (omittedTimes.some((t) => t < from)) omitted.push(`the time before ${formatSeconds(from)}`);
  if (omittedTimes.some((t) => t >= to)) omitted.push(`the time after ${formatSeconds(to)}`);
  if (omittedTimes.some((t) => t >= from && t < to)) omitted.push("steps at the dashed lines");
  if (omitted.length === 0 && omittedRows > 0) omitted.push("distant steps");
  if (omittedActors > 0) omitted.push(pluralize(omittedActors, "actor"));
  if (omitted.length === 0 && shown < messageCount) {
    omitted.push(culprit ? "the time after the failure" : "the calls of the checks");
  }
  const total = pluralize(messageCount, "message");
  return omitted.length === 0
    ? `Shown: ${total}.`
    : `Shown: ${shown} of ${total}. Omitted: ${omitted.join(", ")}.`;
}
