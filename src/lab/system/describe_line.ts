// Describes the trace lines of a user's system, for replays and reports.

import { printable } from "../../actors/util/text.ts";
import { EVENTS } from "../../p2p/cluster/events/event_table.ts";
import { type Narration, TraceNarrator } from "../../p2p/cluster/events/narrate.ts";
import { ROOT_NAME } from "../../actors/runtime/core/system_api.ts";
import { formatTraceValue } from "../../actors/simulation/trace/format_value.ts";
import type { TraceLine } from "../results/run_result.ts";

/** Returns a function that describes each line of one trace, or omits it by returning `undefined`. */
export function createLineDescriber(): (line: TraceLine) => Narration | undefined {
  const story = new TraceNarrator();
  return (line) => {
    const { kind, data: { actor = "", ...data } = {} } = line;
    if (kind.startsWith("lab.")) {
      const narration = story.describe(line);
      return narration &&
        { ...narration, peer: printable(String(data["client"] ?? data["from"] ?? "")) };
    }
    const text = describeEvent(kind, actor, data);
    if (text === undefined) return undefined;
    const tone = kind === "actor.exited" || kind === "supervisor.gave_up" ? "bad" : "plain";
    const peer = actor === ROOT_NAME ? "root" : printable(String(actor));
    return { text: printable(text), level: undefined, tone, peer };
  };
}

/** Describes a lifecycle event or custom event. Returns undefined if the report omits it. */
function describeEvent(
  kind: string,
  actor: unknown,
  data: Readonly<Record<string, unknown>>,
): string | undefined {
  if (kind === "supervisor.gave_up") return `gives up on ${data["id"]}`;
  if (actor === "") return undefined;
  if (kind === "actor.started") return "starts";
  if (kind === "actor.exited") return `exits (${data["reason"]})`;
  if (kind === "supervisor.restart") return `restarts ${data["id"]}`;
  if (kind === "supervisor.start_failed") return `cannot start ${data["id"]}: ${data["error"]}`;
  // Show any other event only if its kind is not built in, which means that a user's actor emitted
  // it.
  return EVENTS.has(kind) ? undefined : `emits ${kind} ${formatTraceValue(data)}`;
}
