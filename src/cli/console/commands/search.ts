import type { FoundFile } from "../../../cluster/api.ts";
import { ConsoleError } from "../../errors.ts";
import { formatBytes } from "../../text/units.ts";
import { counted } from "../../../actor/counted.ts";
import { dateOf, shortId, withAddresses } from "../../text/listing.ts";
import { printable } from "../../../actor/printable.ts";
import { formatTable } from "../../text/format_table.ts";
import { unlessAborted } from "../../waiting.ts";
import { untold } from "../awaited.ts";
import type { ConsoleCommand } from "../command.ts";
import { usageOf } from "../command.ts";
import type { Choice, Session } from "../session.ts";

/** Names that a tracker gives at most. */
const MOST = 1_000;

/** `search [name]` */
export const search: ConsoleCommand = {
  name: "search",
  aliases: ["s", "find"],
  usage: "[name]",
  summary: "find a file by name, part of a name, pattern or id; then get <number>",
  words: [0, Infinity],
  completes: ["file"],
  async run(session, args, signal) {
    const name = args.length > 0 ? args.join(" ") : await askName(session);
    if (name === undefined) return;
    const found = await unlessAborted(session.handle.search(name), signal);
    session.remember(found);
    session.choices = inOrder(found, session.peer).flatMap((file) =>
      file.holders.map((holder) => ({ file, holder }))
    );
    session.found({ files: withAddresses(found) });
    if (found.length === 0) {
      session.print(`Nothing matches "${printable(name)}"`);
      const late = await untold(session.cluster, signal) ?? [];
      const verb = late.length === 1 ? "shares" : "share";
      if (late.length > 0) session.note(`not all is known yet of what ${late.join(", ")} ${verb}`);
      return;
    }
    session.print(results(session, name, found));
    session.note(
      session.background ? "a number gets that file, Ctrl-G the first" : "a number gets that file",
    );
  },
};

/** Of several contents of one name the first is the one that `get` takes: neither an older copy nor what is here already. */
function inOrder(found: readonly FoundFile[], peer: string): FoundFile[] {
  const versions = new Map<string, FoundFile[]>();
  for (const file of found) versions.set(file.name, [...versions.get(file.name) ?? [], file]);
  const rank = ({ copy, holders }: FoundFile): number =>
    (copy === true ? 2 : 0) + (holders.includes(peer) ? 1 : 0);
  return [...versions.values()].flatMap((files) => files.sort((a, b) => rank(a) - rank(b)));
}

async function askName(session: Session): Promise<string | undefined> {
  if (session.ask === undefined) {
    throw new ConsoleError(`Search for what? Usage: ${usageOf(search)}`);
  }
  const answer = (await session.ask("name of the file: "))?.trim();
  return answer === "" ? undefined : answer;
}

function results(session: Session, name: string, found: readonly FoundFile[]): string {
  const holders = new Set(found.flatMap((file) => file.holders));
  const rows = session.choices.length;
  const copies = rows === found.length || found.length === 1 ? "" : `, ${rows} copies`;
  const head = `${printable(name)}: ${counted(found.length, "file")}, ${
    counted(holders.size, "holder")
  }${copies}`;
  const table = formatTable(
    [
      { title: "#", align: "right" },
      "name",
      { title: "size", align: "right" },
      "file id",
      "holder",
      "written",
    ],
    session.choices.map(({ file, holder }: Choice, index) => [
      String(index + 1),
      printable(file.name),
      formatBytes(file.size),
      shortId(file.fileId),
      holder === session.peer ? `${holder} (this peer)` : holder,
      dateOf(file),
    ]),
  );
  const names = new Set(found.map(({ name }) => name)).size;
  const rest = names < MOST ? "" : `\nThe first ${MOST} names; there may be more: say more of it`;
  return `${head}\n${table}${rest}`;
}
