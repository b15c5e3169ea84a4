/** Formats the state of an actor system and a pool as Prometheus metrics. */
import process from "node:process";
import type { ActorTree, Pool, Protocol, SystemInfo } from "../../src/actor.ts";
import type { Histogram } from "./histogram.ts";

/** A single number, or one number for each value of a label. */
type Samples = number | readonly [label: string, values: Iterable<readonly [unknown, number]>];

function metric(name: string, help: string, samples: Samples): string {
  // For the characters that actor names can contain, JSON escaping matches Prometheus escaping.
  const lines = typeof samples === "number"
    ? [`${name} ${samples}`]
    : [...samples[1]].map(([value, n]) =>
      `${name}{${samples[0]}=${JSON.stringify(String(value))}} ${n}`
    );
  const type = name.endsWith("_total") ? "counter" : "gauge";
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...lines, ""].join("\n");
}

function flat(actors: readonly ActorTree[]): ActorTree[] {
  return actors.flatMap((actor) => [actor, ...flat(actor.children)]);
}

/** Omits keys and their children, because each user ID in a label would create a series. */
function withoutKeys(actors: readonly ActorTree[]): ActorTree[] {
  return actors.flatMap((actor) => actor.keyed ? [] : [actor, ...withoutKeys(actor.children)]);
}

function sumByName(samples: readonly (readonly [string | undefined, number])[]): Samples {
  const sums = new Map<string | undefined, number>();
  for (const [name, n] of samples) sums.set(name, (sums.get(name) ?? 0) + n);
  return ["actor", sums];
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
  ): Samples => ["actor", named.map((actor) => [actor.name, read(actor)])];
  const queued = [...named, ...keys].map(({ keyed, name, mailbox }) =>
    [keyed ?? name, mailbox.size] as const
  );
  const unrouted = actors.flatMap(({ keyBacklog = {} }) => Object.entries(keyBacklog));
  const byState = ["starting", "running", "unresponsive", "zombie"].map((state) =>
    [state, threads.filter((thread) => thread.state === state).length] as const
  );
  const heap = threads.reduce((sum, { heapUsed }) => sum + heapUsed, 0);
  return [
    metric("http_responses_total", "HTTP responses by status code.", ["status", responses]),
    durations.format("http_request_duration_seconds", "Duration of POST requests."),
    metric("troupe_pool_ready_threads", "Pool threads that accept tasks.", pool.state.ready),
    metric("troupe_pool_running_threads", "Pool threads that are running a task.", pool.running),
    metric("troupe_pool_waiting_tasks", "Tasks waiting for a thread.", pool.waiting),
    metric("troupe_actors", "Running actors.", actors.length),
    metric("troupe_keys", "Running keys.", sumByName(keys.map(({ keyed }) => [keyed, 1]))),
    metric("troupe_mailbox_messages", "Queued messages.", sumByName([...queued, ...unrouted])),
    metric("troupe_handled_total", "Requests started.", byName(({ handled }) => handled)),
    metric("troupe_failed_total", "Requests that threw an error.", byName(({ failed }) => failed)),
    metric("troupe_restarts_total", "Restarts by a supervisor.", [
      "actor",
      named.flatMap(({ name, restarts }) =>
        restarts === undefined ? [] : [[name, restarts] as const]
      ),
    ]),
    metric("troupe_threads", "Threads by state.", ["state", byState]),
    metric("troupe_heap_bytes", "Heap usage of all threads, in bytes.", heap),
    metric(
      "process_resident_memory_bytes",
      "Resident memory, in bytes.",
      process.memoryUsage.rss(),
    ),
  ].join("");
}
