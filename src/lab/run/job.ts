// Worker thread of `runMany()` and `fuzz()`: simulates one schedule with one seed for each task.

import { serveJobs } from "../jobs/job_pool.ts";
import type { RunTask } from "./run_workers.ts";
import { runSchedule } from "./run_schedule.ts";

serveJobs(({ schedule, seed }: RunTask) => runSchedule(schedule, { seed, mode: "sim" }));
