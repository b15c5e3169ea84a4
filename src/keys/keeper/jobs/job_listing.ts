// Reads the stored jobs of one key, on behalf of `storedKeys()`.

import type { StoredJob, StoredJobs } from "../../../actors/key_protocol/stored_key.ts";
import { idAfter } from "../../storage/entry_ids.ts";
import { type BegunJob, dueOf, listBegun, type Position } from "../../jobs/schedule.ts";
import { jobsIn, parseSchedule, SCHEDULE_ENTRY } from "../../jobs/stored_jobs.ts";
import {
  AFTER_QUEUED,
  BEFORE_QUEUED,
  isQueued,
  type LaneSchedule,
  type QueuedRecord,
} from "../../jobs/queued/stored_lanes.ts";
import type { StoredEntry } from "../../storage/records.ts";
import type { StateTable } from "../../storage/table.ts";

const MAX_SHOWN_JOBS = 20;
const MAX_SHOWN_RECORD_LENGTH = 16 * 2 ** 10;
const JOBS_PER_SEARCH_STEP = 1_000;

/** Where a job is stored. */
export interface JobAddress {
  readonly name: string;
  readonly position: Position;
}

export async function listJobs(table: StateTable, key: string): Promise<StoredJobs[]> {
  const { queues, lanes = [] } = await readSchedule(table, key);
  const names = new Set([...queues, ...lanes].map(({ name }) => name));
  return await Promise.all(Array.from(names, async (name) => {
    const { waiting = 0, next = null, begun = [] } = queues.find((each) => each.name === name) ??
      {};
    const lane = lanes.find((each) => each.name === name);
    const first = await readJobs(table, key, name, "", MAX_SHOWN_JOBS);
    return {
      name,
      ...lane && { queue: lane.queue },
      waiting: waiting + (lane?.count ?? 0) - begun.filter(isQueued).length,
      due: next === null ? null : dueOf(next),
      begun: begun.map(toStoredJob),
      first: first.map((entry) => describeEntry(entry, begun)),
    };
  }));
}

/** Returns undefined unless the job has begun. The jobs of a queue are searched one by one. */
export async function findBegunJob(
  table: StateTable,
  key: string,
  idempotencyKey: string,
): Promise<JobAddress | undefined> {
  const schedule = await readSchedule(table, key);
  for (const [name, job] of listBegun(schedule)) {
    if (job.idempotencyKey === idempotencyKey) return { name, position: job.position };
  }
  for (const { name } of schedule.lanes ?? []) {
    let page = await readJobs(table, key, name, BEFORE_QUEUED, JOBS_PER_SEARCH_STEP);
    while (page.length > 0) {
      for (const [position, json] of page) {
        const record: QueuedRecord = JSON.parse(json as string);
        if (record.idempotencyKey === idempotencyKey) return record.progress && { name, position };
      }
      page = await readJobs(table, key, name, idAfter(page.at(-1)![0]), JOBS_PER_SEARCH_STEP);
    }
  }
}

async function readSchedule(table: StateTable, key: string): Promise<LaneSchedule> {
  // The table of entries does not exist in every database.
  const [listed] = await table.jobs.listKeys(key, undefined, 1);
  return parseSchedule(listed === key ? await table.jobs.readEntries(key, SCHEDULE_ENTRY) : []);
}

function readJobs(
  table: StateTable,
  key: string,
  name: string,
  from: Position,
  limit: number,
): Promise<readonly StoredEntry[]> {
  const range = { collection: jobsIn(name), from, to: AFTER_QUEUED, reverse: false, limit };
  return table.jobs.readEntries(key, range);
}

function describeEntry(
  [position, json]: StoredEntry,
  begun: readonly BegunJob[],
): StoredJobs["first"][0] {
  const { id, idempotencyKey, input, progress }: QueuedRecord = JSON.parse(json as string);
  const latest = begun.find((job) => job.position === position) ?? progress ??
    { at: dueOf(position), attempts: 0, error: null };
  const job = toStoredJob({ ...latest, position, id, idempotencyKey });
  return json.length > MAX_SHOWN_RECORD_LENGTH ? job : { ...job, input };
}

function toStoredJob({ id, idempotencyKey, at, attempts, error }: BegunJob): StoredJob {
  return { id, idempotencyKey, due: at, attempts, error };
}
