// The panels for the worker pools and the threads of a system.

import type { JSX } from "preact";
import { formatBytes, formatCount, formatDuration } from "../../../actors/util/units.ts";
import { printable } from "../../../actors/util/text.ts";
import type { PoolInfo, Snapshot, ThreadRow } from "../../../actors/observer/protocol.ts";
import { formatQuantity } from "../../../actors/observer/describe.ts";
import { threadColor } from "./format.ts";

/** A pool with more threads than this is shown without a mark for each thread. */
const MAX_THREAD_MARKS = 64;

/** The ID of a thread in the color of that thread. */
export function ThreadBadge({ id }: { readonly id: string }): JSX.Element {
  return <span class="badge" style={{ "--c": threadColor(id) }}>{id}</span>;
}

export function Pools({ snapshot }: { readonly snapshot: Snapshot }): JSX.Element | null {
  const pools = snapshot.actors.filter(({ pool }) => pool !== undefined);
  if (pools.length === 0) return null;
  return (
    <section class="card pools" aria-label="Pools">
      <h2>Pools</h2>
      <ul translate={false}>
        {pools.map(({ key, label, pool }) => <Pool key={key} label={label} pool={pool!} />)}
      </ul>
    </section>
  );
}

function Pool({ label, pool }: { readonly label: string; readonly pool: PoolInfo }): JSX.Element {
  const { state, size, ready, running, waiting } = pool;
  const marks = Array.from(
    { length: size > MAX_THREAD_MARKS ? 0 : size },
    (_, index) => index < running ? "busy" : index < ready ? "ready" : "off",
  );
  return (
    <li>
      <b>{printable(label)}</b>
      <span class={state === "up" ? "good" : "bad"}>{state}</span>
      <span class="marks" aria-hidden="true">
        {marks.map((mark, index) => <i key={index} class={mark} />)}
      </span>
      <span class="dim">
        {ready} of {formatQuantity(size, "thread")} ready · {running} busy · {formatCount(waiting)}
        {" "}
        {waiting === 1 ? "task" : "tasks"} waiting
      </span>
    </li>
  );
}

export function Threads({ snapshot }: { readonly snapshot: Snapshot }): JSX.Element {
  return (
    <section class="card threads" aria-label="Threads">
      <h2>Threads</h2>
      <ul translate={false}>
        {snapshot.threads.map((thread) => (
          <li key={thread.id}>
            <ThreadBadge id={thread.id} />
            <span class={thread.state === "running" || thread.state === "starting" ? "" : "bad"}>
              {describeThread(thread)}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** Returns a running thread's actor count and heap size, or else the thread's state. */
function describeThread({ state, actors, heapUsed, silentMs, pool, isStale }: ThreadRow): string {
  if (state === "starting") return state;
  if (state !== "running") return `${state} for ${formatDuration(silentMs)}`;
  if (isStale) return "does not reply";
  const usage = `${formatQuantity(actors, "actor")} · ${formatBytes(heapUsed)}`;
  return pool === undefined ? usage : `${usage} · ${printable(pool)}`;
}
