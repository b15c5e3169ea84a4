// The messages for the events of the leader election.

import { pluralize } from "../../../../actors/util/text.ts";
import type { ElectionSteps } from "../../../../distributed/election/mod.ts";
import { peerOf } from "../../../peer/args.ts";
import { reasonSuffix } from "../event_facts.ts";
import { headlineIfTracker, type Rows } from "../event_row.ts";
import type { VoterEvents } from "../../../../distributed/voter/events.ts";

const MAX_NAMED_VOTERS = 7;

export const ELECTIONS: Rows<ElectionSteps & VoterEvents> = {
  "election.prevote": {
    message: ({ peer, inEpoch }) => `${peer} starts a pre-vote${inEpoch}`,
    story: true,
  },
  "election.candidate": {
    message: ({ peer, inEpoch }) => `${peer} asks for votes${inEpoch}`,
    level: "headline",
    story: true,
  },
  "election.grant": {
    message: ({ peer, inEpoch, text, data }) =>
      data["again"] === true
        ? undefined
        : `${peer} votes for ${peerOf(text("candidate") ?? "")}${inEpoch}`,
    story: true,
  },
  "election.cede": {
    message: ({ peer, inEpoch, text }) =>
      `${peer} gives its vote to ${peerOf(text("to") ?? "another candidate")}${inEpoch}`,
    level: "detail",
    story: true,
  },
  "election.win": {
    message: ({ peer, ofEpoch, list, number }) => {
      const tally = list("tally").map(peerOf);
      const names = tally.length > MAX_NAMED_VOTERS ? "" : ` (${tally.join(" ")})`;
      return `${peer} is elected tracker${ofEpoch}: ${pluralize(tally.length, "vote")}${names}, ` +
        `${number("quorum") ?? "a quorum"} needed`;
    },
    level: "detail",
    tone: "good",
    story: true,
  },
  "election.stepdown": {
    message: ({ peer, role, inEpoch, why }) =>
      `${peer} ${role === "tracker" ? "steps down" : "is no longer a candidate"}${inEpoch}${
        reasonSuffix(why)
      }`,
    level: headlineIfTracker,
    story: true,
  },
  "election.slept": {
    message: ({ peer, time }) =>
      `${peer} detected a clock jump of ${
        time("ms")
      }, probably from system sleep: it resumes serving when a quorum responds`,
    level: "headline",
  },
  "election.learner": {
    message: ({ peer, recordProblem: problem, why }) =>
      problem ?? `${peer} cannot vote${reasonSuffix(why)}`,
    level: "headline",
    // A peer outside the voter set is a learner by design.
    tone: ({ text }) =>
      ["not_in_electorate", "removed"].includes(text("why") ?? "") ? "plain" : "bad",
    story: true,
  },
  "election.voter": {
    // Show no message in epoch (election term) 0, because every initial voter emits this event at
    // startup.
    message: ({ peer, number }) => number("epoch") ? `${peer} is now a voter` : undefined,
    tone: "good",
    story: true,
  },
  "election.voters_missing": {
    message: ({ peer, list, number }) => {
      const missing = list("missing").map(peerOf);
      if (missing.length === 0) return `all voters respond to ${peer}`;
      const risk = (number("spare") ?? 1) > 0
        ? ""
        : ": if one more voter fails, no tracker can be elected";
      return `${missing.join(", ")} ${
        missing.length === 1 ? "does" : "do"
      } not respond to ${peer}${risk}`;
    },
    level: ({ list, number }) =>
      list("missing").length > 0 && (number("spare") ?? 1) <= 0 ? "headline" : "detail",
    tone: ({ list }) => list("missing").length > 0 ? "bad" : "plain",
  },
  "election.config_agreed": {
    message: ({ list }) => `voters: ${list("voters").map(peerOf).join(" ")}`,
    story: true,
  },
  "election.config_forced": {
    message: ({ peer, inEpoch, list }) =>
      `the voter set of ${peer} was replaced by force${inEpoch}: ${
        list("voters").map(peerOf).join(", ")
      }`,
    level: "headline",
    tone: "bad",
  },
  "election.violation": {
    message: ({ inEpoch, list }) =>
      `TWO TRACKERS${inEpoch}: ${list("peers").join(", ") || "unknown"}`,
    level: "headline",
    tone: "bad",
    story: true,
  },
  "election.disk": {
    message: ({ peer, recordProblem: problem }) =>
      problem ?? `the disk of ${peer} has recovered and stores votes normally`,
    level: "headline",
    tone: ({ recordProblem: problem }) => problem === undefined ? "good" : "bad",
  },
};
