import { printable } from "../../../actor/printable.ts";
import { counted } from "../../../actor/counted.ts";
import { listNetwork, listShared, withAddresses } from "../../text/listing.ts";
import { unlessAborted } from "../../waiting.ts";
import type { DamagedFile, RefreshResult } from "../../../cluster/api.ts";
import { fullPath } from "../../full_path.ts";
import { existingPath } from "../../run_folder.ts";
import type { ConsoleCommand } from "../command.ts";
import type { Session } from "../session.ts";
import { namesOf, namesText } from "../../names.ts";
import { ConsoleError } from "../../errors.ts";
import { formatBytes } from "../../text/units.ts";

/** `list my` */
export const listMy: ConsoleCommand = {
  name: "list my",
  aliases: ["lm"],
  usage: "",
  summary: "files that this peer shares",
  words: [0, 0],
  async run(session, _args, signal) {
    const files = await unlessAborted(session.handle.files(), signal);
    session.remember(files);
    session.found({ files });
    session.print(files.length === 0 ? `${session.peer} shares no files` : listShared(files));
  },
};

/** `list net` */
export const listNet: ConsoleCommand = {
  name: "list net",
  aliases: ["ln"],
  usage: "",
  summary: "files of the network and who holds them, as the tracker knows",
  words: [0, 0],
  async run(session, _args, signal) {
    const files = await unlessAborted(session.handle.network(), signal);
    session.remember(files);
    session.found({ files: withAddresses(files) });
    session.print(files.length === 0 ? "The network has no files" : listNetwork(files));
  },
};

/** `refresh` */
export const refresh: ConsoleCommand = {
  name: "refresh",
  aliases: ["r"],
  usage: "",
  summary: "scan what is shared again and tell the tracker",
  words: [0, 0],
  async run(session, _args, signal) {
    const { style } = session;
    const result = await unlessAborted(session.handle.refresh(), signal);
    for (const name of result.added) session.print(style.green(`+ ${printable(name)}`));
    for (const name of result.removed) session.print(style.red(`- ${printable(name)}`));
    tellShared(session, result);
  },
};

/** `share` */
export const share: ConsoleCommand = {
  name: "share",
  aliases: [],
  usage: "<folder|file>",
  summary: "share another folder as well, with all that is in it, or a single file",
  words: [1, Infinity],
  async run(session, args, signal) {
    const path = await existingPath("the path", args.join(" "), session.cwd);
    tellShared(session, await unlessAborted(session.handle.share(path), signal));
  },
};

/** `unshare` */
export const unshare: ConsoleCommand = {
  name: "unshare",
  aliases: [],
  usage: "<folder|file>",
  summary: "share a folder or a file no longer; it stays where it is",
  words: [1, Infinity],
  async run(session, args, signal) {
    const path = fullPath(session.cwd, args.join(" "));
    tellShared(session, await unlessAborted(session.handle.unshare(path), signal));
  },
};

function tellShared(session: Session, { files, added, removed, refused }: RefreshResult): void {
  const same = added.length + removed.length === 0;
  session.remember(files);
  session.print(
    `${session.peer} shares ${counted(files.length, "file")}${same ? ", as before" : ""}`,
  );
  for (const { name, why } of refused) {
    session.complain(`not shared: ${printable(name)}: ${printable(why)}`);
  }
}

/** `names [prefix]` */
export const names: ConsoleCommand = {
  name: "names",
  aliases: [],
  usage: "[prefix]",
  summary: "what the name server knows: names, who has them, and their metadata",
  words: [0, 1],
  completes: [["p2p.peer.", "p2p.tracker."]],
  async run(session, [prefix], signal) {
    const known = await unlessAborted(namesOf(session.cluster, prefix), signal);
    session.found({ names: known });
    session.print(namesText(known));
  },
};

/** `verify` */
export const verify: ConsoleCommand = {
  name: "verify",
  aliases: [],
  usage: "",
  summary: "hash again what this peer shares, and mend it from others",
  words: [0, 0],
  async run(session, _args, signal) {
    const { files, bytes, damaged, changed } = await unlessAborted(session.handle.verify(), signal);
    const { style } = session;
    for (const file of damaged) {
      if (file.repaired) session.print(style.green(damageOf(file)));
      else session.complain(damageOf(file));
    }
    for (const { name, why } of changed) session.print(`${printable(name)}: ${printable(why)}`);
    session.print(
      `${session.peer} verified ${counted(files, "file")}, ${formatBytes(bytes)}` +
        (damaged.length === 0 ? ": all as they were" : ""),
    );
    const left = damaged.filter(({ repaired }) => !repaired).length;
    if (left > 0) throw new ConsoleError(`${counted(left, "damaged file")} could not be mended`);
  },
};

function damageOf({ name, chunks, repaired, why }: DamagedFile): string {
  const fate = repaired ? "mended" : `not mended: ${printable(why ?? "nobody has it")}`;
  return `${printable(name)}: chunks ${chunks} were damaged, ${fate}`;
}
