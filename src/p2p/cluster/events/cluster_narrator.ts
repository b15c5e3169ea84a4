// Describes the trace of a cluster for replays and for the web UI.

import { factsOf } from "./event_facts.ts";
import { type Narration, TraceNarrator } from "./narrate.ts";
import { PendingVotes } from "./pending_votes.ts";

type StoryLine = Parameters<TraceNarrator["describe"]>[0];

/** Like {@linkcode TraceNarrator}, but describes a vote only once its disk write has ended. */
export class ClusterNarrator<Line extends StoryLine> {
  readonly #narrator = new TraceNarrator();
  readonly #votes = new PendingVotes<Line>();

  /** Returns the messages that `line` completes, each with the line that it describes. */
  describe(line: Line): (Narration & { readonly line: Line })[] {
    const { kind, peer = "", data = {} } = line;
    const votes = this.#votes.add(kind, peer, data, line);
    if (kind === "election.grant") return [];
    const described: typeof votes = votes.length > 0 ? votes : [{ vote: line }];
    return described.flatMap(({ vote: line, failure }) => {
      const narration = this.#narrator.describe(line);
      if (narration === undefined) return [];
      if (failure === undefined) return { ...narration, line };
      const { text, inEpoch } = factsOf({ kind, data: { epoch: line.epoch, ...line.data } });
      const refusal = `${peer} cannot vote for ${text("candidate")}${inEpoch}: ${failure}`;
      return { ...narration, text: refusal, tone: "bad" as const, line };
    });
  }
}
