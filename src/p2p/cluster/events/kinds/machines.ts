// The messages for the events of the network that connects several machines.

import { longestRoundTrip, PROFILES } from "../../../../distributed/election/mod.ts";
import { reasonSuffix } from "../event_facts.ts";
import { neededVoterText, REPAIR_COMMAND } from "../../voters/voter_outlook.ts";
import type { Rows } from "../event_row.ts";
import type { MachineEvents } from "../../../../actors/runtime/core/events/machine_events.ts";

/** The start of the line for `network.waiting`, which `troupe up --detach` copies from the log. */
export const WAITING_PREFIX = "waiting for ";

export const MACHINES: Rows<MachineEvents> = {
  "network.waiting": {
    message: ({ list, text }) =>
      `${WAITING_PREFIX}${list("sought").join(", ") || "other machines"}${
        reasonSuffix(text("why"))
      }`,
    level: "headline",
    tone: "bad",
  },
  "network.founded": {
    message: ({ list }) =>
      list("missed").length === 0
        ? "created a new network"
        : `created a new network because ${
          list("missed").join(", ")
        } did not respond; the two networks merge when the machines meet`,
    level: "headline",
    tone: ({ list }) => list("missed").length === 0 ? "plain" : "bad",
  },
  "network.merged": {
    message: () =>
      "merged with another network that has the same passphrase; the voters of the newer network remain",
    level: "headline",
    tone: "bad",
  },
  "network.passphrase": {
    message: ({ text }) =>
      (text("why") === "unknown"
        ? "no member has confirmed the passphrase since the upgrade"
        : "the passphrase has changed") +
      ", and this machine continues its network with the same downloads " +
      "and members. To start a separate network instead, use --new",
    level: "headline",
    tone: "bad",
  },
  "network.downloads": {
    message: ({ text }) =>
      `${text("taken")} holds another network's downloads, so this network uses ${
        text("downloads")
      }. The other network's followed folders are paused`,
    level: "headline",
    tone: "bad",
  },
  "network.rejected": {
    message: ({ text, number }) =>
      `rejected a connection from ${text("address")}: wrong passphrase${
        number("skipped") ? ` (${number("skipped")} earlier attempts were not logged)` : ""
      }`,
    level: "headline",
    tone: "bad",
  },
  "network.unreachable": {
    message: ({ list }) =>
      `this machine no longer has the address ${list("addresses").join(", ")}, so other ` +
      "machines cannot connect to it. To follow address changes, use --listen 0.0.0.0:<port>",
    level: "headline",
    tone: "bad",
  },
  "network.no_quorum": {
    message: ({ list }) => {
      const missing = list("missing").join(", ") || "not known yet";
      const advice = list("rejections").join(". ") ||
        `If these voters will not return, run ${REPAIR_COMMAND} on one machine`;
      return `no tracker can be elected without the missing voters (${missing}). ` +
        `Connected machines can still share files. ${advice}`;
    },
    level: "headline",
    tone: "bad",
  },
  "network.apart": {
    message: ({ text }) => `cannot join another machine${reasonSuffix(text("why"))}`,
    level: "headline",
    tone: "bad",
  },
  "network.undiscoverable": {
    message: ({ text }) =>
      `multicast DNS failed${reasonSuffix(text("why"))}. ` +
      "If machines do not find each other, connect them with --join",
    level: "headline",
    tone: "bad",
  },
  "network.unsaved": {
    message: ({ text }) =>
      `could not save the network's member list for the next start${reasonSuffix(text("error"))}`,
    level: "headline",
    tone: "bad",
  },
  "machine.up": {
    message: ({ text }) =>
      text("through") &&
      `the connection to machine ${text("machine")} is relayed through ${text("through")}`,
    level: "headline",
  },
  "machine.down": {
    message: ({ text }) => `machine ${text("machine")} disconnected${reasonSuffix(text("why"))}`,
    level: "headline",
    tone: "bad",
  },
  "machine.slow": {
    message: ({ text, number, time }) => {
      const better = (["lan", "wan"] as const).find((name) =>
        longestRoundTrip(PROFILES[name]) >= (number("ms") ?? 0)
      );
      const remedy = better === undefined ? "a longer --timeout" : `--profile ${better}`;
      return `the round trip to ${text("machine")} takes ${
        time("ms")
      }, but the election timers allow only ${time("patience")}: start all machines with ${remedy}`;
    },
    level: "headline",
    tone: "bad",
  },
  "machine.needed": {
    message: ({ peer }) => neededVoterText(peer),
    level: "headline",
    tone: "bad",
  },
};
