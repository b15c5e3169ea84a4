// Defines the events of the network that connects several machines.

import { longestRoundTrip, PROFILES } from "../../../../distributed/election/mod.ts";
import { reasonSuffix } from "../event_facts.ts";
import { neededVoterText, REPAIR_COMMAND } from "../../voters/voter_outlook.ts";
import type { Rows } from "../event_row.ts";

export const MACHINES: Rows = {
  "gateway.up": {
    fields: { key: "text", addresses: "list" },
    when: "This machine is listening for connections from other machines.",
  },
  "network.waiting": {
    fields: { sought: "list", why: "text" },
    when: "This machine is waiting to join because no other machine has responded yet.",
    message: ({ list, text }) =>
      `waiting for ${list("sought").join(", ") || "other machines"}${reasonSuffix(text("why"))}`,
    level: "headline",
    tone: "bad",
  },
  "network.founded": {
    fields: { missed: "list" },
    when:
      "This machine created a new network. `missed` lists the previously known machines that did not respond.",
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
    fields: { network: "text", other: "text" },
    when:
      "Two networks with the same passphrase met and became one. `network` is the ID that remains.",
    message: () =>
      "merged with another network that has the same passphrase; the voters of the newer network remain",
    level: "headline",
    tone: "bad",
  },
  "network.passphrase": {
    fields: { why: "text" },
    when:
      "This machine continues a saved network, although the passphrase has `changed`, or is `unknown` because the saved network has no record of it.",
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
    fields: { downloads: "text", taken: "text" },
    when: "The chosen or previous download folder (`taken`) belongs to another network.",
    message: ({ text }) =>
      `${text("taken")} holds another network's downloads, so this network uses ${
        text("downloads")
      }. The other network's followed folders are paused`,
    level: "headline",
    tone: "bad",
  },
  "network.yields": {
    fields: { to: "text", join: "list" },
    when: "Never emitted. Listen for `network.merged` instead.",
  },
  "network.rejected": {
    fields: { address: "text", skipped: "number" },
    when:
      "A machine connected to this machine with a wrong passphrase. The event is emitted at most once per minute for each machine, and for at most ten machines per minute. `skipped` is the number of attempts that were not reported since the previous event.",
    message: ({ text, number }) =>
      `rejected a connection from ${text("address")}: wrong passphrase${
        number("skipped") ? ` (${number("skipped")} earlier attempts were not logged)` : ""
      }`,
    level: "headline",
    tone: "bad",
  },
  "network.unreachable": {
    fields: { addresses: "list" },
    when: "This machine no longer has any of the addresses that it listens on.",
    message: ({ list }) =>
      `this machine no longer has the address ${list("addresses").join(", ")}, so other ` +
      "machines cannot connect to it. To follow address changes, use --listen 0.0.0.0:<port>",
    level: "headline",
    tone: "bad",
  },
  "network.no_quorum": {
    fields: { missing: "list", rejections: "list" },
    when:
      "The network has had no tracker for ten seconds, and cannot elect one without the voters in `missing`, which is empty if no connected machine knows the voter set. If their machines are running but reject the connection, `rejections` lists the reasons. Emitted once until there is a tracker again.",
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
    fields: { why: "text", problem: "text" },
    when: "Another machine was reached, but the two machines cannot be in the same network.",
    message: ({ text }) => `cannot join another machine${reasonSuffix(text("why"))}`,
    level: "headline",
    tone: "bad",
  },
  "network.undiscoverable": {
    fields: { why: "text" },
    when: "Discovery by multicast DNS failed on a network interface. Emitted at most once.",
    message: ({ text }) =>
      `multicast DNS failed${reasonSuffix(text("why"))}. ` +
      "If machines do not find each other, connect them with --join",
    level: "headline",
    tone: "bad",
  },
  "network.known": {
    fields: { known: "object", port: "number", confirmed: "flag" },
    when:
      "The list of machines in the network changed. This event is internal: the cluster saves the list to disk, and your listeners do not receive the event.",
  },
  "network.sight": {
    fields: { sight: "object" },
    when:
      "The direct connections between machines changed. This event is internal, so your listeners do not receive it.",
  },
  "network.unsaved": {
    fields: { error: "object" },
    when:
      "The list of machines in the network could not be saved to disk. troupe keeps trying, and emits the event once per outage.",
    message: ({ text }) =>
      `could not save the network's member list for the next start${reasonSuffix(text("error"))}`,
    level: "headline",
    tone: "bad",
  },
  "machine.up": {
    fields: { machine: "text", address: "text", key: "text", through: "text" },
    when: "Another machine connected. `through` names the relay if the connection is indirect.",
    message: ({ text }) =>
      text("through") &&
      `the connection to machine ${text("machine")} is relayed through ${text("through")}`,
    level: "headline",
  },
  "machine.dropped": {
    fields: { machine: "text", method: "text", error: "object" },
    when:
      "A one-way message from another machine was dropped because that machine is not allowed to send it.",
  },
  "machine.down": {
    fields: { machine: "text", why: "text", left: "flag" },
    when: "Another machine disconnected. `left` is true if it left gracefully.",
    message: ({ text }) => `machine ${text("machine")} disconnected${reasonSuffix(text("why"))}`,
    level: "headline",
    tone: "bad",
  },
  "machine.slow": {
    fields: { machine: "text", ms: "number", patience: "number" },
    when:
      "The round-trip time to another machine (`ms`) exceeds the limit that the election timers allow (`patience`).",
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
    fields: { peer: "peer" },
    when: "This machine is stopping, and the other machines cannot elect a tracker without `peer`.",
    message: ({ peer }) => neededVoterText(peer),
    level: "headline",
    tone: "bad",
  },
  "machine.refused": {
    fields: { machine: "text", name: "text", error: "object" },
    when:
      "This machine could not create a proxy for a remote peer, because a local actor already uses that peer's name.",
  },
};
