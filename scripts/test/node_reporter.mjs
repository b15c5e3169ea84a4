// The reporter of a test process on Node. The built-in reporter `spec` of newer versions shows an
// error only after the last test of the process.
import { inspect } from "node:util";
import { formatNotice } from "./notices.mjs";
import { HEADING_TITLE } from "./sections.mjs";

/** @param {AsyncIterable<import("node:test/reporters").TestEvent>} events */
export default async function* report(events) {
  /** The titles of the current test and of its ancestors. @type {string[]} */
  const titles = [];
  let index = 0;
  let followsCancellation = false;
  for await (const { type, data } of events) {
    if (type === "test:diagnostic") yield `ℹ ${data.message}\n`;
    if (type === "test:start") titles[data.nesting] = data.name;
    if (type !== "test:pass" && type !== "test:fail") continue;

    const title = [...titles.slice(0, data.nesting), data.name].join(" > ");
    index = Number(HEADING_TITLE.exec(title)?.[1] ?? index);
    yield formatResult(title, data);

    const { error } = data.details;
    // A test that never settles cancels all later tests, so only the first cancellation is a cause.
    const isCanceled = error?.failureType === "cancelledByParent";
    const isConsequence = error?.failureType === "subtestsFailed" ||
      (isCanceled && followsCancellation);
    followsCancellation = isCanceled;
    if (type === "test:pass" || data.todo || isConsequence) continue;
    yield formatNotice({ kind: "failed", index, title, error: inspect(error.cause ?? error) });
  }
}

/** @param {string} title */
function formatResult(title, { details, skip }) {
  const result = `${title} (${Math.round(details.duration_ms)}ms)`;
  if (details.error !== undefined) return `✖ ${result}\n`;
  if (skip) return `﹣ ${result} # ${skip === true ? "skipped" : skip}\n`;
  return `${details.type === "suite" ? "▶" : "✔"} ${result}\n`;
}
