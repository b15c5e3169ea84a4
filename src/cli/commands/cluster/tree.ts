// `troupe tree`: shows the supervisors and actors of a cluster or an observed system.

import type { Command } from "commander";
import { ActorTable, listThreads } from "../../../actors/observer/actor_table.ts";
import { describeActivity, describeNote, listLosses } from "../../../actors/observer/describe.ts";
import { listKeyProblems } from "../../../actors/observer/durable_keys.ts";
import { findNotableMembers } from "../../../actors/observer/notable_members.ts";
import type { ActorRow, Snapshot } from "../../../actors/observer/protocol.ts";
import { RemoteSystem } from "../../control/remote_system.ts";
import { EXIT } from "../../exit_codes.ts";
import { jsonLine } from "../../text/json.ts";
import { formatDuration } from "../../../actors/util/units.ts";
import { pluralize, printable } from "../../../actors/util/text.ts";
import { formatTable } from "../../text/columns.ts";
import type { WatchOption } from "../../terminal/watch.ts";
import { addWatchOption, watch } from "../../terminal/watch.ts";
import type { CliCommand } from "../command.ts";
import type { ClusterOption } from "./with_cluster.ts";
import { addProcessOperand, getRequestedCluster, withProcess } from "./with_cluster.ts";

export const tree: CliCommand = {
  examples: [
    ["troupe tree", "show the supervision tree of the only cluster or program"],
    ["troupe tree --watch", "refresh the tree every second"],
    ["troupe tree brisk-otter --json", "print the tree as JSON, including threads and heap sizes"],
  ],
  completes: ["cluster"],
  configure(command: Command): void {
    addWatchOption(
      addProcessOperand(command),
    );
  },
  async run(options, context) {
    const { io, json, signal } = context;
    const typed = getRequestedCluster(context.args[0], options as ClusterOption, context);
    return await withProcess(context, typed, async (remote) => {
      const table = new ActorTable();
      const render = async (): Promise<string> => {
        if (!json && remote instanceof RemoteSystem) return formatTree(await remote.snapshot());
        const info = await remote.inspect();
        return json ? jsonLine({ cluster: remote.info.name, ...info }) : formatTree({
          actors: table.update(info),
          threads: listThreads(info),
          time: Date.now(),
        });
      };
      if ((options as WatchOption).watch === true) {
        await watch({
          ends: AbortSignal.any([signal, remote.gone]),
          render: async () => ({ text: await render() }),
        }, context);
      } else io.stdout.write(json ? await render() : `${await render()}\n`);
      return EXIT.ok;
    });
  },
};

function formatTree(
  snapshot: Pick<Snapshot, "actors" | "threads" | "queues" | "time">,
): string {
  const { actors, threads } = snapshot;
  const right = "right" as const;
  // The row of a group stands for its members, unless a member is notable or has children.
  const notable = findNotableMembers(actors);
  const rows = actors.filter((row, index) =>
    !row.isMember || notable.has(row) || (actors[index + 1]?.depth ?? 0) > row.depth
  );
  const table = formatTable(
    [
      "actor",
      "kind",
      "state",
      { title: "mailbox", align: right },
      { title: "peak", align: right },
      { title: "handled", align: right },
      { title: "failed", align: right },
      { title: "restarts", align: right },
      { title: "age", align: right },
      { title: "busy", align: right },
      "thread",
      "doing",
    ],
    rows.map(listCells),
  );
  const zombies = threads.filter(({ state }) => state === "zombie").length;
  const sick = threads.filter(({ state }) => state !== "running");
  const notes = sick.map(({ id, state, silentMs }) =>
    `thread ${id} is ${state}, unresponsive for ${formatDuration(silentMs)}`
  );
  const problems = listKeyProblems(snapshot).flatMap(({ keyed, text, examples }) => [
    `${printable(keyed)}: ${text}`,
    ...examples.map(({ key, text }) => `  ${printable(`${keyed}/${key}`)}: ${text}`),
  ]);
  return [
    ...problems.length > 0 ? [...problems, ""] : [],
    table,
    `${pluralize(threads.length, "thread")}${zombies > 0 ? `, ${zombies} of them zombies` : ""}`,
    ...notes,
  ].join("\n");
}

function listCells(row: ActorRow): string[] {
  const { label, depth, kind, state, id, busyMs, group, source, crashes } = row;
  const activity = describeActivity(row);
  const doing = [
    activity === state || activity === "supervising" ? undefined : activity,
    describeNote(row),
    ...listLosses(row),
    group && crashes > 0 ? `${crashes} crashed` : undefined,
    group && source && `defined at ${printable(source)}`,
  ];
  return [
    "  ".repeat(depth) + printable(label),
    kind,
    group === undefined ? state : "-",
    String(row.queued),
    String(row.peak),
    String(row.handled),
    String(row.failed),
    String(row.restarts ?? "-"),
    id === undefined ? "-" : formatDuration(row.ageMs),
    busyMs > 0 ? formatDuration(busyMs) : "-",
    row.thread ?? "-",
    doing.filter(Boolean).join("; ") || "-",
  ];
}
