/** What a system and a pool know of themselves, in the text format of Prometheus. */
import process from "node:process";
import type { ActorTree, Pool, Protocol, SystemInfo } from "../../src/actor.ts";

/** One number, or one for each value of a label. */
type Samples = number | readonly [label: string, values: Iterable<readonly [unknown, number]>];

function metric(name: string, help: string, samples: Samples): string {
  // For what names of actors may hold, JSON's escapes are those of this format.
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

/** @param answers how many had each status */
export function metrics(
  { tree, threads }: SystemInfo,
  pool: Pick<Pool<Protocol>, "state" | "waiting" | "running">,
  answers: ReadonlyMap<number, number>,
): string {
  // Ids change with each restart, and would make a new series each time; names do not.
  const actors = flat(tree);
  const named = actors.filter(({ name, stale }) => name !== undefined && !stale);
  const byName = (
    read: (actor: ActorTree) => number,
  ): Samples => ["actor", named.map((actor) => [actor.name, read(actor)])];
  const byState = ["starting", "running", "unresponsive", "zombie"].map((state) =>
    [state, threads.filter((thread) => thread.state === state).length] as const
  );
  const heap = threads.reduce((sum, { heapUsed }) => sum + heapUsed, 0);
  return [
    metric("http_responses_total", "Requests that were answered.", ["status", answers]),
    metric("troupe_pool_ready_threads", "Threads that take tasks.", pool.state.ready),
    metric("troupe_pool_running_threads", "Threads that are at work.", pool.running),
    metric("troupe_pool_waiting_tasks", "Tasks that wait for a thread.", pool.waiting),
    metric("troupe_actors", "Actors that live.", actors.length),
    metric("troupe_mailbox_messages", "Messages that wait.", byName(({ mailbox }) => mailbox.size)),
    metric("troupe_handled_total", "Requests that were begun.", byName(({ handled }) => handled)),
    metric("troupe_failed_total", "Requests that threw.", byName(({ failed }) => failed)),
    metric("troupe_restarts_total", "Restarts by a supervisor.", [
      "actor",
      named.flatMap(({ name, restarts }) =>
        restarts === undefined ? [] : [[name, restarts] as const]
      ),
    ]),
    metric("troupe_threads", "Threads.", ["state", byState]),
    metric("troupe_heap_bytes", "What the heaps of all threads hold.", heap),
    metric("process_resident_memory_bytes", "Memory of the process.", process.memoryUsage.rss()),
  ].join("");
}
