// The panel for the selected actor, with the button that crashes it.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { formatCount, formatDuration, formatShare } from "../../../actors/util/units.ts";
import { printable } from "../../../actors/util/text.ts";
import {
  describeActivity,
  describeNote,
  describeSlowest,
  describeWait,
  listShards,
  shortenPaths,
} from "../../../actors/observer/describe.ts";
import { recentMean, type TrackedActor } from "../../../actors/observer/history.ts";
import type { ActorRow, Snapshot } from "../../../actors/observer/protocol.ts";
import { Chart } from "./chart.tsx";
import { listDurable, StoredData } from "./durable_keys.tsx";
import { formatRate } from "./format.ts";
import { ThreadBadge } from "./resources.tsx";
import type { ObserverStore } from "./store.ts";

/** Shows the selected actor, and follows it across restarts. */
export function ActorDetails(
  { store, snapshot }: { readonly store: ObserverStore; readonly snapshot: Snapshot },
): JSX.Element {
  const selected = store.selected.value;
  if (selected === undefined) {
    const action = store.program.faults ? "inspect or crash it" : "inspect it";
    return <p class="hint">Select an actor to {action}.</p>;
  }
  const actor = store.history.actors.find(({ row }) => row.key === selected.key);
  const { member = "" } = selected;
  const isDurable = listDurable(snapshot).some((child) => member.startsWith(`${child}/`));
  return (
    <section class="card details" aria-label="Selected actor" key={selected.key}>
      <div class="title">
        <h2 translate={false}>{selected.label}</h2>
        <button
          type="button"
          class="close"
          aria-label="Close"
          onClick={() => store.selected.value = undefined}
        >
          ×
        </button>
      </div>
      {isDurable && <StoredData name={member} time={snapshot.time} />}
      {actor === undefined
        ? (
          <p class="dim">
            {isDurable ? "This key has no actor in this process." : "This actor has exited."}
          </p>
        )
        : <Facts actor={actor} times={store.history.times} folder={store.program.folder} />}
      {actor && actor.row.kind !== "group" && <CrashButton store={store} row={actor.row} />}
    </section>
  );
}

function Facts(
  { actor, times, folder }: {
    readonly actor: TrackedActor;
    readonly times: readonly number[];
    readonly folder: string;
  },
): JSX.Element {
  const { row, series } = actor;
  const { id, kind, thread, source, group } = row;
  return (
    <>
      <p class="subtitle" translate={false}>
        {thread && <ThreadBadge id={thread} />} {kind} {id} · {describeActivity(row)}
      </p>
      {row.waitingFor && (
        <p class="origin" translate={false}>Currently {describeWait(row.waitingFor)}</p>
      )}
      {row.replica?.cause && (
        <p class="origin">Not ready, because {printable(row.replica.cause)}</p>
      )}
      {row.durable && <p class="origin" translate={false}>{describeNote(row)}</p>}
      {source && (
        <p class="origin">
          Defined at <code translate={false}>{printable(shortenPaths(source, folder))}</code>
        </p>
      )}
      {group?.spawnedBy && (
        <p class="origin">
          Spawned by <code translate={false}>{printable(group.spawnedBy)}</code>
        </p>
      )}
      <div class="charts">
        {group && (
          <Chart
            title="actors"
            tone="count"
            times={times}
            values={series.actors}
            format={formatCount}
          />
        )}
        {!group && (
          <Chart
            title="busy"
            tone="time"
            top={1}
            times={times}
            values={series.busy}
            format={formatShare}
          />
        )}
        <Chart
          title="msg/s"
          tone="rate"
          times={times}
          values={series.rates}
          format={formatRate}
        />
        <Chart
          title="queued"
          tone="queue"
          times={times}
          values={series.queued}
          format={formatCount}
        />
      </div>
      <dl>
        {listFacts(actor).map(([term, value]) => (
          <div key={term}>
            <dt>{term}</dt>
            <dd translate={false}>{value}</dd>
          </div>
        ))}
      </dl>
    </>
  );
}

function listFacts({ row, series }: TrackedActor): string[][] {
  const { kind, group, singleton, capacity, restarts, slowestMs } = row;
  const limit = capacity === undefined ? "" : ` of ${formatCount(capacity)}`;
  const blocking = recentMean(series.blocking);
  const losses = [
    ["Rejected", formatCount(row.rejected)],
    ["Timed out", formatCount(row.timeouts)],
  ];
  const work = [
    ["Blocking", formatShare(blocking)],
    ["Awaiting", formatShare(Math.max(0, recentMean(series.busy) - blocking))],
    ["Slowest call", slowestMs > 0 ? describeSlowest(row) : "none"],
    ["Handled", formatCount(row.handled)],
    ["Failed", formatCount(row.failed)],
    ["Dropped", formatCount(row.dropped)],
    ...losses,
  ];
  if (group !== undefined) {
    return [...work, ["Exited", formatCount(group.exited)], ["Crashed", formatCount(row.crashes)]];
  }
  return [
    ...singleton?.leader === undefined ? [] : [
      ["Leader", printable(singleton.leader.machine) + (singleton.leader.isLocal ? " (here)" : "")],
      ["Epoch", String(singleton.leader.epoch)],
    ],
    ...kind === "worker" ? [...work, ["Mailbox peak", formatCount(row.peak) + limit]] : [],
    ...row.replica === undefined
      ? []
      : [...listShards(row.replica), ["Awaiting owner", formatCount(row.replica.waiting)]],
    ...kind === "pool" ? losses : [],
    [
      "Restarts",
      restarts === undefined
        ? (row.keyed ? "on the next message" : "unsupervised")
        : formatCount(restarts),
    ],
    ["Age", formatDuration(row.ageMs)],
  ];
}

function CrashButton(
  { store, row: { id, label } }: { readonly store: ObserverStore; readonly row: ActorRow },
): JSX.Element {
  const [error, setError] = useState<string>();
  if (!store.program.faults) {
    return (
      <p class="dim note">
        Read-only. To crash actors from here, create the system with{" "}
        <code>faults: true</code>. For a cluster, use <code>troupe up --page</code>.
      </p>
    );
  }
  const crash = ({ detail: clicks }: MouseEvent): void => {
    // A double click injects one crash.
    if (clicks > 1) return;
    setError(undefined);
    store.crash(id!).catch((error: Error) => setError(printable(error.message)));
  };
  return (
    <>
      <button
        type="button"
        class="big"
        disabled={id === undefined || store.status.value !== "live"}
        onClick={crash}
      >
        Crash <span translate={false}>{printable(label)}</span>
      </button>
      {error !== undefined && <p role="alert" class="bad note">{error}</p>}
    </>
  );
}
