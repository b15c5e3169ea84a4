// Worker thread of `shrink()`. Receives simplified schedules, and tests whether they still fail.

import { serveJobs } from "../run/job_pool.ts";
import { runTrial, type Trial, type TrialResult } from "./trial.ts";

serveJobs<Trial, TrialResult>((trial) => runTrial(trial));
