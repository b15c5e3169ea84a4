/** Formats the state of an actor system and a pool as Prometheus metrics. */
import process from "node:process";
import type { ActorTree, Pool, Protocol, QueueStatus, SystemInfo } from "../../src/mod.ts";
import type { Histogram } from "./histogram.ts";

type Labels = Readonly<Record<string, unknown>>;
type Samples = number | readonly (readonly [Labels, number])[];

function metric(name: string, help: string, samples: Samples): string {
  const lines = typeof samples === "number"
    ? [`${name} ${samples}`]
    : samples.map(([labels, n]) => `${name}{${formatLabels(labels)}} ${n}`);
  const type = name.endsWith("_total") ? "counter" : "gauge";
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...lines, ""].join("\n");
}

/** For the characters that names can contain, JSON escaping matches Prometheus escaping. */
function formatLabels(labels: Labels): string {
  return Object.entries(labels).map(([label, value]) => `${label}=${JSON.stringify(String(value))}`)
    .join();
}

/** Returns one sample for each value of `label`. */
function by(label: string, values: Iterable<readonly [unknown, number]>): Samples {
  return Array.from(values, ([value, n]) => [{ [label]: value }, n]);
}

function flat(actors: readonly ActorTree[]): ActorTree[] {
  return actors.flatMap((actor) => [actor, ...flat(actor.children)]);
}

/** Omits keys and their children, because each user ID in a label would create a series. */
function withoutKeys(actors: readonly ActorTree[]): ActorTree[] {
  return actors.flatMap((actor) => actor.keyed ? [] : [actor, ...withoutKeys(actor.children)]);
}

/** Omits the machine and the term from the name of a singleton's actor, because both keep changing. */
function toStableName(name: string): string {
  const [prefix, singleton, _machine, role] = name.split("/");
  return prefix === "troupe.singleton" ? `${prefix}/${singleton}/${role}` : name;
}

function sumByName(samples: readonly (readonly [string | undefined, number])[]): Samples {
  const sums = new Map<string | undefined, number>();
  for (const [name, n] of samples) {
    const label = name && toStableName(name);
    sums.set(label, (sums.get(label) ?? 0) + n);
  }
  return by("actor", sums);
}

/** The status of each durable `keyed()` child, as in `keyedStatus()`. */
function durableMetrics(actors: readonly ActorTree[]): string[] {
  const children = actors.flatMap(({ durable }) => durable ?? []);
  const each = (name: string, help: string, read: (status: typeof children[0]) => number): string =>
    metric(
      `troupe_${name}`,
      help,
      by("actor", children.map((child) => [child.keyed, read(child)])),
    );
  const longest = ({ examples }: { examples: readonly { ms: number }[] }): number =>
    (examples[0]?.ms ?? 0) / 1e3;
  return [
    each("alarm_delay_seconds", "Delay of the oldest due alarm.", (s) => s.alarmDelayMs / 1e3),
    each("message_delay_seconds", "Delay of the oldest message.", (s) => s.messageDelayMs / 1e3),
    each("failing_starts", "Keys that fail to start.", (s) => s.failingStarts.count),
    each("failing_alarms", "Keys with a failing alarm.", (s) => s.failingAlarms.count),
    each("failing_messages", "Keys with a failing message.", (s) => s.failingMessages.count),
    each("running_jobs", "Jobs that are running.", (s) => s.runningJobs.count),
    each("longest_job_seconds", "Duration of the oldest attempt.", (s) => longest(s.runningJobs)),
    each(
      "late_job_queues",
      "Job names with a due job that does not run, for each key. Excludes waits in a job queue.",
      (s) => s.lateJobs.count,
    ),
    each(
      "job_delay_seconds",
      "Delay of the oldest due job outside a job queue.",
      (s) => longest(s.lateJobs),
    ),
    each("failing_jobs", "Jobs that failed and will be retried.", (s) => s.failingJobs.count),
    each(
      "failed_messages",
      "Messages and jobs kept as failed. Each replica reports the same total, so use max, not sum.",
      (s) => s.failedMessages.count,
    ),
    each("large_value_bytes", "Largest value above 1 MiB.", (s) => s.largeValues[0]?.bytes ?? 0),
    each("commits_total", "Commits.", (s) => s.storage.commits),
    each("commit_bytes_total", "Size of the committed data.", (s) => s.storage.bytes),
    each("commit_seconds_total", "Duration of the commits.", (s) => s.storage.commitMs / 1e3),
    each("storage_problem", "1 while the storage cannot save.", (s) => s.storage.problem ? 1 : 0),
    each("timed_out_total", "Calls to keys that timed out.", (s) => s.timedOut),
    each("shed_total", "Calls to keys that were shed under overload.", (s) => s.shed),
  ];
}

/** The status of each job queue. Only the replica that runs a queue reports it. */
function queueMetrics(actors: readonly ActorTree[]): string[] {
  const queues = actors.flatMap(({ keyed, queue }) => queue ? [[keyed, queue] as const] : []);
  const each = (name: string, help: string, read: (status: QueueStatus) => number): string =>
    metric(`troupe_queue_${name}`, help, by("queue", queues.map(([id, s]) => [id, read(s)])));
  return [
    each("waiting_jobs", "Due jobs that wait for a slot.", (s) => s.waiting),
    each("running_jobs", "Attempts that hold a slot.", (s) => s.running),
    each("oldest_wait_seconds", "Wait of the oldest due job.", (s) => s.oldestWaitMs / 1e3),
    each("paused", "1 from pause() until resume().", (s) => s.isPaused ? 1 : 0),
    each("retry_after_seconds", "Rest of a retryAfter's pause.", (s) => s.retryAfterMs / 1e3),
    each("consecutive_failures", "Failed attempts in a row.", (s) => s.failing?.attempts ?? 0),
  ];
}

/** The attempts at jobs, by name and queue. Prometheus reserves the label `job` for its targets. */
function attemptMetrics(actors: readonly ActorTree[]): string[] {
  const rows = actors.flatMap(({ durable }) =>
    durable?.jobAttempts.map(({ job, queue = "", ...totals }) => (
      { labels: { actor: durable.keyed, job_name: job, queue }, ...totals }
    )) ?? []
  );
  const each = (name: string, help: string, read: (row: typeof rows[0]) => number): string =>
    metric(`troupe_job_${name}_total`, help, rows.map((row) => [row.labels, read(row)]));
  return [
    each("attempts_finished", "Attempts that succeeded.", (row) => row.finished),
    each("attempts_failed", "Attempts that failed.", (row) => row.failed),
    each("run_seconds", "Duration of the attempts.", (row) => row.durationMs / 1e3),
    each("wait_seconds", "Wait of the attempts after they were due.", (row) => row.waitMs / 1e3),
  ];
}

/** @param responses the number of responses for each status code */
export function metrics(
  { tree, threads }: SystemInfo,
  pool: Pick<Pool<Protocol>, "state" | "waiting" | "running">,
  responses: ReadonlyMap<number, number>,
  durations: Histogram,
): string {
  // Label by name, because an ID changes with each restart and would create a new series.
  const actors = flat(tree);
  const keys = actors.filter(({ keyed }) => keyed !== undefined);
  // A `keyed()` child counts the requests of all its keys, including the keys that have stopped.
  const named = withoutKeys(tree).filter(({ name, stale }) => name !== undefined && !stale);
  const byName = (
    read: (actor: ActorTree) => number,
  ): Samples => sumByName(named.map((actor) => [actor.name, read(actor)]));
  const queued = [...named, ...keys].map(({ keyed, name, mailbox }) =>
    [keyed ?? name, mailbox.size] as const
  );
  const unrouted = actors.flatMap(({ keyBacklog = {} }) => Object.entries(keyBacklog));
  const byState = ["starting", "running", "unresponsive", "zombie"].map((state) =>
    [state, threads.filter((thread) => thread.state === state).length] as const
  );
  const restarts = named.flatMap(({ name, restarts }) =>
    restarts === undefined ? [] : [[name, restarts] as const]
  );
  const heap = threads.reduce((sum, { heapUsed }) => sum + heapUsed, 0);
  return [
    metric("http_responses_total", "HTTP responses by status code.", by("status", responses)),
    durations.format("http_request_duration_seconds", "Duration of POST requests."),
    metric("troupe_pool_ready_threads", "Pool threads that accept tasks.", pool.state.ready),
    metric("troupe_pool_running_threads", "Pool threads that are running a task.", pool.running),
    metric("troupe_pool_waiting_tasks", "Tasks waiting for a thread.", pool.waiting),
    metric("troupe_actors", "Running actors.", actors.length),
    metric("troupe_keys", "Running keys.", sumByName(keys.map(({ keyed }) => [keyed, 1]))),
    metric("troupe_mailbox_messages", "Queued messages.", sumByName([...queued, ...unrouted])),
    metric("troupe_handled_total", "Requests started.", byName(({ handled }) => handled)),
    metric("troupe_failed_total", "Requests that threw an error.", byName(({ failed }) => failed)),
    metric("troupe_restarts_total", "Restarts by a supervisor.", sumByName(restarts)),
    ...durableMetrics(actors),
    ...queueMetrics(actors),
    ...attemptMetrics(actors),
    metric("troupe_threads", "Threads by state.", by("state", byState)),
    metric("troupe_heap_bytes", "Heap usage of all threads, in bytes.", heap),
    metric(
      "process_resident_memory_bytes",
      "Resident memory, in bytes.",
      process.memoryUsage.rss(),
    ),
  ].join("");
}
