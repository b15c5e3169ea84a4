// Turns the commits of different keys into a few SQL statements.

import { LargeClearError, markerName, MAX_CLEARED_WEIGHT, WEIGHT } from "../clears.ts";
import { jobsNameOf } from "../../jobs/stored_jobs.ts";
import type { Commit } from "../records.ts";
import { escapeKey } from "../table.ts";
import type { SqlValue } from "./driver.ts";
import type { Handle } from "./handle.ts";

/** A call into the driver costs more than a row. */
const ROWS_PER_STATEMENT = 32;

/** `CROSS JOIN` fixes the order of the loops, so that each row is one search in an index. */
function match(table: string, ...columns: string[]): string {
  const matches = ["name", "key", ...columns].map((column, i) => `${column} = column${i + 1}`);
  return `FROM (VALUES $) CROSS JOIN troupe_${table} t ON ${matches.join(" AND ")}`;
}

function remove(table: string, ...columns: string[]): string {
  return `DELETE FROM troupe_${table} WHERE rowid IN (SELECT t.rowid ${match(table, ...columns)})`;
}

function weigh(...columns: string[]): string {
  return `SELECT total(${WEIGHT}) AS weight
    FROM (SELECT size ${match("entries", ...columns)} LIMIT ${MAX_CLEARED_WEIGHT + 1})`;
}

/** The statements in the order of their execution. `$` stands for the rows. */
const STEPS = {
  eraseMessages: remove("messages", "status"),
  eraseOutcomes: remove("outcomes"),
  deleteRow: remove("state"),
  setRow: `INSERT INTO troupe_state (name, key, value, alarm) VALUES $
    ON CONFLICT (name, key) DO UPDATE SET value = excluded.value, alarm = excluded.alarm`,
  clearAll: remove("entries"),
  clear: remove("entries", "collection"),
  deleteEntry: remove("entries", "collection", "id"),
  // Some drivers bind an empty array as null.
  setEntry: `INSERT INTO troupe_entries (name, key, collection, id, size, value)
    SELECT column1, column2, column3, column4, column5, ifnull(column6, x'') FROM (VALUES $) WHERE 1
    ON CONFLICT (name, key, collection, id)
    DO UPDATE SET size = excluded.size, value = excluded.value`,
  handle: remove("messages", "id"),
  progress: `REPLACE INTO troupe_messages (id, name, key, status, due, attempts, error, size, body)
    SELECT id, name, key, column4, column5, column6, column7, size, body FROM (VALUES $)
    CROSS JOIN troupe_messages ON name = column1 AND key = column2 AND id = column3`,
  send: "INSERT INTO troupe_messages (name, key, status, due, size, body) VALUES $",
  setOutcome: "REPLACE INTO troupe_outcomes (name, key, id, expires, outcome) VALUES $",
  deleteSuspicion: remove("suspicions"),
  setSuspicion: "REPLACE INTO troupe_suspicions (name, key, attempts, retry_at) VALUES $",
};

type Step = keyof typeof STEPS;

/** The queries for the weight of the entries that a step would remove. */
const WEIGHTS: { [S in Step]?: string } = { clearAll: weigh(), clear: weigh("collection") };

export const STATUSES = ["queued", "delayed", "failed"] as const;

/** The commit of an escaped key. */
export interface KeyCommit {
  readonly key: string;
  readonly commit: Commit;
}

/**
 * Applies `commits` inside the caller's transaction.
 *
 * @throws LargeClearError if they clear too many entries together
 */
export function applyCommits(
  handle: Pick<Handle, "prepare">,
  name: string,
  commits: readonly KeyCommit[],
  maxClearedWeight: number = MAX_CLEARED_WEIGHT,
): void {
  const plan = planSteps(name, commits);
  let clearedWeight = 0;
  for (const step of Object.keys(STEPS) as Step[]) {
    const rows = plan[step] ?? [];
    for (let start = 0; start < rows.length; start += ROWS_PER_STATEMENT) {
      const part = rows.slice(start, start + ROWS_PER_STATEMENT);
      const marks = new Array(part.length).fill(`(${part[0]!.map(() => "?")})`).join();
      const values = ([] as SqlValue[]).concat(...part);
      if (WEIGHTS[step] !== undefined) {
        const found = handle.prepare(WEIGHTS[step].replace("$", marks)).get(...values);
        clearedWeight += (found as { weight: number }).weight;
        if (clearedWeight > maxClearedWeight) throw new LargeClearError();
      }
      handle.prepare(STEPS[step].replace("$", marks)).run(...values);
      if (step === "handle" && countChanges(handle) < part.length) {
        throw new Error("a handled message is no longer stored");
      }
    }
  }
}

export function countChanges(handle: Pick<Handle, "prepare">): number {
  return Number((handle.prepare("SELECT changes() AS n").get() as { n: number | bigint }).n);
}

type Plan = { [S in Step]?: SqlValue[][] };

function addRow(plan: Plan, step: Step, row: SqlValue[]): void {
  plan[step] ??= [];
  plan[step].push(row);
}

function planSteps(name: string, commits: readonly KeyCommit[]): Plan {
  const plan: Plan = {};
  const addCommit = (name: string, key: string, commit: Commit): void => {
    const add = (step: Step, ...values: SqlValue[]): void =>
      addRow(plan, step, [name, key, ...values]);
    const { row, cleared = [] } = commit;
    if (commit.erases) {
      for (const status of STATUSES) add("eraseMessages", status);
      add("eraseOutcomes");
    }
    if (row) addRow(plan, "setRow", [name, key, row.value, row.alarm]);
    else if (row === null) add("deleteRow");
    if (cleared === "all") add("clearAll");
    else for (const collection of cleared) add("clear", escapeKey(collection));
    for (const [collection, id, value] of commit.entries ?? []) {
      if (value === null) add("deleteEntry", escapeKey(collection), id);
      else add("setEntry", escapeKey(collection), id, value.length, value);
    }
    for (const [scope, value] of commit.markers ?? []) {
      const address = [markerName(name), key, escapeKey(scope), ""];
      if (value === null) addRow(plan, "deleteEntry", address);
      else addRow(plan, "setEntry", [...address, value.length, value]);
    }
    for (const id of commit.handled ?? []) add("handle", id);
    for (const { id, status, due, attempts, error } of commit.progress ?? []) {
      add("progress", id, status, due, attempts, error && escapeKey(error));
    }
    for (const { name, key, status, due, body } of commit.sent ?? []) {
      const values = [escapeKey(name), escapeKey(key), status, due, body.length, body];
      addRow(plan, "send", values);
    }
    for (const { id, expires, outcome } of commit.outcomes ?? []) {
      add("setOutcome", escapeKey(id), expires, outcome);
    }
    for (const [row, value] of commit.suspicions ?? []) {
      const address = [name, escapeKey(row)];
      if (value === null) addRow(plan, "deleteSuspicion", address);
      else addRow(plan, "setSuspicion", [...address, value.attempts, value.retryAt]);
    }
    if (commit.jobs) addCommit(jobsNameOf(name), key, commit.jobs);
  };
  for (const { key, commit } of commits) addCommit(name, key, commit);
  return plan;
}
