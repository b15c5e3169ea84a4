// The messages for the events of peers, their shared files and their downloads.

import { pluralize } from "../../../../actors/util/text.ts";
import { formatBytes } from "../../../../actors/util/units.ts";
import { reasonSuffix } from "../event_facts.ts";
import { headlineIfTracker, type Rows } from "../event_row.ts";
import type { PeerEvents } from "../../../peer/events.ts";

export const PEERS: Rows<PeerEvents> = {
  "peer.up": {
    message: ({ peer, number }) =>
      `${peer} is up${(number("incarnation") ?? 1) > 1 ? " again" : ""}`,
    level: "headline",
    tone: "good",
    story: true,
  },
  "peer.down": {
    message: ({ peer, text }) => `${peer} is down${reasonSuffix(text("reason"))}`,
    // If the connection to the peer's machine was lost, the `machine.down` event already reports
    // that prominently.
    level: ({ text }) => text("reason") === "noconnection" ? "detail" : "headline",
    tone: "bad",
    story: true,
  },
  "peer.stopped": {
    message: ({ peer, text }) => `${text("by")} stopped ${peer}`,
    level: "headline",
    tone: "bad",
  },
  "peer.veto": {
    message: ({ peer, ofEpoch, text, why }) =>
      `${peer} vetoes ${text("candidate")} as tracker${ofEpoch}: ${
        why === "policy" ? "the policy does not support it" : "another peer was chosen"
      }`,
    level: "detail",
    story: true,
  },
  "peer.role": {
    message: ({ peer, role, ofEpoch, text }) => {
      if (role === "tracker") return `${peer} is TRACKER${ofEpoch}`;
      if (role !== "follower") return undefined;
      const tracker = text("tracker");
      return `${peer} ${tracker === undefined ? "has no tracker" : `follows ${tracker}${ofEpoch}`}`;
    },
    level: headlineIfTracker,
    tone: ({ role }) => role === "tracker" ? "good" : "plain",
  },
  "catalogue.complete": {
    message: ({ peer, number }) =>
      `${peer} has indexed the files of all peers: ${pluralize(number("files") ?? 0, "file")}`,
    level: "detail",
  },
  "catalogue.direct": {
    message: ({ peer, list }) =>
      `${peer} bypasses the tracker and asks ${pluralize(list("asked").length, "peer")} directly`,
    level: "detail",
  },
  "file.completed": {
    message: ({ peer, file }) =>
      `${peer} downloaded the rest of ${file}, which was still being written during the first download`,
    level: "detail",
    tone: "good",
  },
  "policy.failed": {
    message: ({ peer, why }) => `${peer}: ${why}`,
    level: "headline",
    tone: "bad",
  },
  "policy.refused": {
    message: ({ peer, text }) => `the policy of ${peer} refuses to upload to ${text("requester")}`,
    level: "detail",
  },
  "file.outdated": {
    message: ({ peer, file }) =>
      `${file} changed at its source just after ${peer} downloaded it: download it again`,
    level: "headline",
    tone: "bad",
  },
  "folder.updated": {
    message: ({ peer, text, number }) =>
      `${peer} synced "${text("folder")}/": ${number("files")} downloaded, ${
        number("deleted")
      } moved to .troupe/deleted`,
    level: "detail",
    tone: "good",
  },
  "files.purged": {
    message: ({ peer, text, number }) =>
      `${peer} removed the ${number("files")} oldest of the files in .troupe/deleted${
        reasonSuffix(text("why"))
      }`,
    level: "detail",
  },
  "file.beside": {
    message: ({ peer, file, text }) =>
      `${peer} saved ${file} as "${text("as")}" because the name was taken`,
    level: "detail",
  },
  "file.stranded": {
    message: ({ peer, file, text }) =>
      `${peer} could not restore your version of ${file}${reasonSuffix(text("why"))}. ` +
      `Copy it from "${text("path")}"`,
    level: "headline",
    tone: "bad",
  },
  "file.left_out": {
    message: ({ peer, file, text }) =>
      `${peer} did not download ${file}${reasonSuffix(text("why"))}`,
    level: "detail",
    tone: "bad",
  },
  "files.refused": {
    message: ({ peer, number, text }) =>
      `${peer} does not share ${number("count")} of its files and folders, such as ${
        text("name")
      }; status lists the reasons`,
    level: "headline",
    tone: "bad",
  },
  "files.failed": {
    message: ({ peer, text }) =>
      `${peer} could not scan its shared folders${reasonSuffix(text("error"))}`,
    level: "headline",
    tone: "bad",
  },
  "files.damaged": {
    message: ({ peer, text }) =>
      `${peer} lost entries of the damaged file ${text("path")}; ` +
      "run transfers, and repeat the get command for any followed folder that is missing",
    level: "headline",
    tone: "bad",
  },
  "files.unmounted": {
    message: ({ peer, text }) => `${peer} ${text("warning")}`,
    level: "headline",
    tone: "bad",
  },
  "files.unwatched": {
    message: ({ peer, text }) =>
      `${peer} cannot watch ${text("folder")} for changes${
        reasonSuffix(text("error"))
      }; it rescans the folder periodically, or immediately when you run refresh`,
    level: "headline",
    tone: "bad",
  },
  "file.refused": {
    message: ({ peer, text }) =>
      `${peer} does not share ${text("name") ?? "a file"}${reasonSuffix(text("why"))}`,
    // An absolute path means that a whole shared folder is unavailable.
    level: ({ text }) => /^(?:[/\\]|\w:)/.test(text("name") ?? "") ? "headline" : "detail",
  },
  "files.too_many": {
    message: ({ peer, number }) =>
      `${peer} shares ${number("files")} files but may announce only ${
        number("limit")
      }: other peers cannot find the rest`,
    level: "headline",
    tone: "bad",
  },
  "download.done": {
    message: ({ peer, file, number, time }) => {
      const size = number("size");
      const amount = size === undefined ? "" : `, ${formatBytes(size)} in ${time("ms")}`;
      return `${peer} downloaded ${file}${amount}`;
    },
    level: "detail",
    tone: "good",
    story: true,
  },
  "download.failed": {
    message: ({ peer, file, text }) =>
      `${peer} could not download ${file}${reasonSuffix(text("error"))}`,
    level: "detail",
    tone: "bad",
  },
};
