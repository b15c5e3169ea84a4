// Formats a supervision tree, for both the console and the command line.

import { ActorTable, listThreads } from "../../actors/observer/actor_table.ts";
import type { SystemInfo } from "../../actors/runtime/mod.ts";
import { describeActivity, describeNote, listLosses } from "../../actors/observer/describe.ts";
import { listKeyProblems } from "../../actors/observer/durable_keys.ts";
import { findNotableMembers } from "../../actors/observer/notable_members.ts";
import type { ActorRow, Snapshot } from "../../actors/observer/protocol.ts";
import { formatDuration } from "../../actors/util/units.ts";
import { pluralize, printable } from "../../actors/util/text.ts";
import { formatTable } from "./columns.ts";

/** Formats the result of `inspect()`. Pass the same `table` for repeated inspections. */
export function formatInspection(info: SystemInfo, table: ActorTable = new ActorTable()): string {
  return formatTree({ actors: table.update(info), threads: listThreads(info), time: Date.now() });
}

export function formatTree(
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
