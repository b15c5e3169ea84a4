// Defines the events of peers, their shared files and their downloads.

import { pluralize } from "../../../../actors/util/text.ts";
import { formatBytes } from "../../../../actors/util/units.ts";
import { reasonSuffix } from "../event_facts.ts";
import { type Fields, headlineIfTracker, type Rows } from "../event_row.ts";

const DOWNLOAD: Fields = { id: "text", name: "text", fileId: "text" };

export const PEERS: Rows = {
  "peer.up": {
    fields: { incarnation: "number" },
    when: "A peer is ready. `incarnation` is 1 at the first start and increases with each restart.",
    message: ({ peer, number }) =>
      `${peer} is up${(number("incarnation") ?? 1) > 1 ? " again" : ""}`,
    level: "headline",
    tone: "good",
    story: true,
  },
  "peer.down": {
    fields: { reason: "object" },
    when: "A peer's thread exited.",
    message: ({ peer, text }) => `${peer} is down${reasonSuffix(text("reason"))}`,
    // If the connection to the peer's machine was lost, the `machine.down` event already reports
    // that prominently.
    level: ({ text }) => text("reason") === "noconnection" ? "detail" : "headline",
    tone: "bad",
    story: true,
  },
  "peer.stopped": {
    fields: { by: "text" },
    when: "Another machine stopped a peer.",
    message: ({ peer, text }) => `${text("by")} stopped ${peer}`,
    level: "headline",
    tone: "bad",
  },
  "peer.role": {
    fields: { role: "text", epoch: "number", tracker: "peer" },
    when: "A peer's role, epoch or tracker changed.",
    message: ({ peer, role, ofEpoch, text }) => {
      if (role === "tracker") return `${peer} is TRACKER${ofEpoch}`;
      if (role !== "follower") return undefined;
      const tracker = text("tracker");
      return `${peer} ${tracker === undefined ? "has no tracker" : `follows ${tracker}${ofEpoch}`}`;
    },
    level: headlineIfTracker,
    tone: ({ role }) => role === "tracker" ? "good" : "plain",
  },
  "tracker.registered": {
    fields: { epoch: "number", highest: "number" },
    when:
      "A new tracker registered itself in the name registry. `highest` is the latest epoch known to the registry.",
  },
  "tracker.unregistered": {
    fields: { epoch: "number", error: "object" },
    when: "A new tracker could not register itself in the name registry, and will retry.",
  },
  "catalogue.complete": {
    fields: { epoch: "number", files: "number" },
    when:
      "All peers have announced their files to the tracker. If `epoch` is 0, they have announced them to a peer that asked directly.",
    message: ({ peer, number }) =>
      `${peer} has indexed the files of all peers: ${pluralize(number("files") ?? 0, "file")}`,
    level: "detail",
  },
  "catalogue.direct": {
    fields: { asked: "list" },
    when:
      "The connected peers of a network have no common tracker, so a peer asks the peers in `asked` directly for their files.",
    message: ({ peer, list }) =>
      `${peer} bypasses the tracker and asks ${pluralize(list("asked").length, "peer")} directly`,
    level: "detail",
  },
  "catalogue.removed": {
    fields: { epoch: "number", gone: "peer" },
    when:
      "The tracker removed the files of a stopped peer from the file index. `gone` names that peer.",
  },
  "file.completed": {
    fields: { name: "text", size: "number" },
    when:
      "A peer downloaded the rest of a file that was still being written during the first download.",
    message: ({ peer, file }) =>
      `${peer} downloaded the rest of ${file}, which was still being written during the first download`,
    level: "detail",
    tone: "good",
  },
  "file.outdated": {
    fields: { name: "text", size: "number" },
    when: "A file changed at its source just after it was downloaded. Download the file again.",
    message: ({ peer, file }) =>
      `${file} changed at its source just after ${peer} downloaded it: download it again`,
    level: "headline",
    tone: "bad",
  },
  "folder.updated": {
    fields: { folder: "text", files: "number", deleted: "number" },
    when:
      "A synced folder was updated. `files` counts the downloaded files, and `deleted` counts the files moved to `.troupe/deleted`.",
    message: ({ peer, text, number }) =>
      `${peer} synced "${text("folder")}/": ${number("files")} downloaded, ${
        number("deleted")
      } moved to .troupe/deleted`,
    level: "detail",
    tone: "good",
  },
  "files.purged": {
    fields: { files: "number", bytes: "number", why: "text" },
    when:
      "A peer removed the oldest files from `.troupe/deleted` early, because of the folder's size limit or because a download needed the space.",
    message: ({ peer, text, number }) =>
      `${peer} removed the ${number("files")} oldest of the files in .troupe/deleted${
        reasonSuffix(text("why"))
      }`,
    level: "detail",
  },
  "file.beside": {
    fields: { name: "text", as: "text" },
    when:
      "A file in a synced folder was saved under a numbered name (`as`) because its name was taken.",
    message: ({ peer, file, text }) =>
      `${peer} saved ${file} as "${text("as")}" because the name was taken`,
    level: "detail",
  },
  "file.stranded": {
    fields: { name: "text", path: "text", why: "text" },
    when:
      "A file may have been edited while a peer replaced or deleted it, and a disk error kept the peer from moving the file back. The file is at `path`, in `.troupe/deleted`.",
    message: ({ peer, file, text }) =>
      `${peer} could not restore your version of ${file}${reasonSuffix(text("why"))}. ` +
      `Copy it from "${text("path")}"`,
    level: "headline",
    tone: "bad",
  },
  "file.left_out": {
    fields: { name: "text", why: "text" },
    when:
      "A peer skipped a file while syncing a folder or resuming a download. The file either could not be downloaded or had been edited locally. Emitted once per file.",
    message: ({ peer, file, text }) =>
      `${peer} did not download ${file}${reasonSuffix(text("why"))}`,
    level: "detail",
    tone: "bad",
  },
  "files.scanned": {
    fields: { files: "number", added: "number", removed: "number", refused: "number" },
    when: "A peer scanned its shared folders, at startup or after a change.",
  },
  "files.refused": {
    fields: { count: "number", name: "text", why: "text" },
    when:
      "A peer has files or folders that it cannot share, after it had none. `name` and `why` describe the first.",
    message: ({ peer, number, text }) =>
      `${peer} does not share ${number("count")} of its files and folders, such as ${
        text("name")
      }; status lists the reasons`,
    level: "headline",
    tone: "bad",
  },
  "files.failed": {
    fields: { error: "object" },
    when: "A peer could not scan its shared folders.",
    message: ({ peer, text }) =>
      `${peer} could not scan its shared folders${reasonSuffix(text("error"))}`,
    level: "headline",
    tone: "bad",
  },
  "files.damaged": {
    fields: { path: "text" },
    when: "A peer lost entries of a state file: followed folders, download records or hashes.",
    message: ({ peer, text }) =>
      `${peer} lost entries of the damaged file ${text("path")}; ` +
      "run transfers, and repeat the get command for any followed folder that is missing",
    level: "headline",
    tone: "bad",
  },
  "files.offline": {
    fields: { folder: "text", why: "text" },
    when: "A shared folder, or a disk inside it, went offline. `why` has the cause and the remedy.",
  },
  "files.unwatched": {
    fields: { folder: "text", error: "object" },
    when: "A shared folder cannot be watched for changes, so the peer rescans it periodically.",
    message: ({ peer, text }) =>
      `${peer} cannot watch ${text("folder")} for changes${
        reasonSuffix(text("error"))
      }; it rescans the folder periodically, or immediately when you run refresh`,
    level: "headline",
    tone: "bad",
  },
  "file.refused": {
    fields: { name: "text", why: "text" },
    when: "A file in a shared folder cannot be shared. Emitted once per file.",
    message: ({ peer, text }) =>
      `${peer} does not share ${text("name") ?? "a file"}${reasonSuffix(text("why"))}`,
    // An absolute path means that a whole shared folder is unavailable.
    level: ({ text }) => /^(?:[/\\]|\w:)/.test(text("name") ?? "") ? "headline" : "detail",
  },
  "file.withdrawn": {
    fields: { name: "text", why: "text" },
    when: "A peer stopped sharing a file.",
  },
  "files.too_many": {
    fields: { files: "number", limit: "number" },
    when:
      "A peer shares more files than it is allowed to report to the tracker. Other peers can find only the first `limit` files. Emitted once.",
    message: ({ peer, number }) =>
      `${peer} shares ${number("files")} files but may announce only ${
        number("limit")
      }: other peers cannot find the rest`,
    level: "headline",
    tone: "bad",
  },
  "files.hashing": {
    fields: { name: "text", done: "number", size: "number", file: "number", files: "number" },
    when:
      "Reports progress while a peer hashes its shared files. `done` is the number of bytes hashed in the current file, and `size` is that file's size. `file` is the file's position in the scan, and `files` is the total number of files.",
  },
  "announce.failed": {
    fields: { error: "object" },
    when: "The tracker did not accept a peer's file list. The peer will retry.",
  },
  "download.progress": {
    fields: {
      ...DOWNLOAD,
      size: "number",
      done: "number",
      rate: "number",
      holders: "list",
      sources: "list",
      secondsLeft: "number",
      note: "text",
    },
    when:
      "Progress of a download, emitted at most every 100 ms. `sources` has the transfer rate of each source peer. `note` says what the download is waiting for.",
  },
  "download.done": {
    fields: {
      ...DOWNLOAD,
      path: "text",
      size: "number",
      from: "object",
      resumed: "number",
      reused: "number",
      replaced: "text",
      ms: "number",
      already: "flag",
    },
    when:
      "A download completed. `from` maps each source peer to the number of bytes that it sent. `resumed` is the number of bytes kept from an earlier attempt. `reused` is the number of bytes copied from local files. If the download replaced an older version of the file, `replaced` is the path to which the older version was moved. `already` is true if the file was already present.",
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
    fields: { ...DOWNLOAD, error: "object" },
    when: "A download failed.",
    message: ({ peer, file, text }) =>
      `${peer} could not download ${file}${reasonSuffix(text("error"))}`,
    level: "detail",
    tone: "bad",
  },
  "download.holder_lost": {
    fields: { ...DOWNLOAD, holder: "peer", why: "text", banned: "flag" },
    when: "A source peer failed during a download. The download continues from other peers.",
  },
};
