// The supervision tree as a table. Only the rows in view are rendered, so its size does not matter.

import { formatCount, formatShare } from "../../../actors/util/units.ts";
import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { STUCK_MS } from "../../../actors/runtime/core/usage.ts";
import { printable } from "../../../actors/util/text.ts";
import {
  describeActivity,
  describeNote,
  describeStaleThreads,
  formatQuantity,
  listLosses,
} from "../../../actors/observer/describe.ts";
import { recentMean, type Series } from "../../../actors/observer/history.ts";
import type { ActorRow, Snapshot } from "../../../actors/observer/protocol.ts";
import {
  describeUnlistedMatches,
  listVisible,
  type TableView,
  type VisibleActor,
} from "../../../actors/observer/visible_actors.ts";
import { Sparkline } from "./chart.tsx";
import { StoredMatches } from "./durable_keys.tsx";
import { formatLatest, formatRate } from "./format.ts";
import { ThreadBadge } from "./resources.tsx";
import type { ObserverStore } from "./store.ts";

const ROW_HEIGHT_PX = 40;
/** The height of the scrolling area, in rows. */
const MAX_VISIBLE_ROWS = 14;
/** Rows that are rendered above and below the visible rows, so that Tab can reach them. */
const OVERSCAN_ROWS = 8;
/** An actor that blocks its thread for this fraction of the time is highlighted. */
const HIGH_BLOCKING_SHARE = 0.1;
/** An actor that is busy for less than this fraction of the time is dimmed. */
const LOW_BUSY_SHARE = 0.05;
/** A long label is shortened in the middle, and keeps this many characters of its end. */
const LABEL_TAIL_LENGTH = 10;

const ORDERS: readonly (readonly [TableView["order"], string])[] = [
  ["tree", "Tree"],
  ["busy", "Busiest"],
  ["mailbox", "Longest mailbox"],
  ["problems", "Most problems"],
];

export function ActorTable(
  { store, snapshot }: { readonly store: ObserverStore; readonly snapshot: Snapshot },
): JSX.Element {
  const view = store.view.value;
  const visible = useMemo(() => listVisible(store.history.actors, view), [snapshot, view]);
  const unlisted = describeStaleThreads(snapshot.threads) ??
    describeUnlistedMatches(store.history.actors, visible, view);
  const [topRow, setTopRow] = useState(0);
  const scroller = useRef<HTMLDivElement>(null);
  const first = Math.max(0, Math.min(topRow, visible.length - MAX_VISIBLE_ROWS) - OVERSCAN_ROWS);
  const rendered = visible.slice(first, first + MAX_VISIBLE_ROWS + 2 * OVERSCAN_ROWS);
  const changeList = (change: Partial<TableView>): void => {
    store.changeView(change);
    scroller.current?.scrollTo(0, 0);
  };
  return (
    <section class="card actors" aria-label="Actors">
      <div class="tools">
        <div class="sort-buttons" role="group" aria-label="Order">
          {ORDERS.map(([order, label]) => (
            <button
              key={order}
              type="button"
              aria-pressed={view.order === order}
              onClick={() => changeList({ order })}
            >
              {label}
            </button>
          ))}
        </div>
        <input
          type="search"
          placeholder="Find an actor"
          aria-label="Find an actor"
          onInput={(event) => changeList({ search: event.currentTarget.value })}
        />
      </div>
      {unlisted && <p key={unlisted} class="empty">{printable(unlisted)}</p>}
      <div
        class="scroller"
        ref={scroller}
        role="table"
        aria-label="Actors"
        aria-rowcount={visible.length + 1}
        style={{
          "--row": `${ROW_HEIGHT_PX}px`,
          maxHeight: `${(MAX_VISIBLE_ROWS + 1) * ROW_HEIGHT_PX}px`,
        }}
        onScroll={(event) => setTopRow(Math.floor(event.currentTarget.scrollTop / ROW_HEIGHT_PX))}
      >
        <div role="row" class="row heading" aria-rowindex={1}>
          <span role="columnheader">Actor</span>
          <span role="columnheader" class="thread">Thread</span>
          <span role="columnheader" class="activity">Running</span>
          <span role="columnheader" class="share">Busy</span>
          <span role="columnheader" class="measure">Msg/s</span>
          <span role="columnheader" class="measure">Mailbox</span>
          <span role="columnheader" class="problems">Problems</span>
        </div>
        <div
          role="rowgroup"
          translate={false}
          style={{
            height: `${visible.length * ROW_HEIGHT_PX}px`,
            paddingTop: `${first * ROW_HEIGHT_PX}px`,
          }}
        >
          {rendered.map((line, offset) => (
            <Row key={line.actor.row.key} store={store} line={line} index={first + offset} />
          ))}
        </div>
      </div>
      {visible.length === 0 && !unlisted && <p class="empty">No actor matches the search.</p>}
      <StoredMatches store={store} snapshot={snapshot} />
    </section>
  );
}

function Row({ store, line, index }: {
  readonly store: ObserverStore;
  readonly line: VisibleActor;
  readonly index: number;
}): JSX.Element {
  const { actor: { row, series, descendants }, indent, isExpanded } = line;
  const { key, kind, state, current, capacity } = row;
  const note = describeNote(row);
  const label = printable(row.label);
  const { times } = store.history;
  const isSelected = store.selected.value?.key === key;
  const isSlow = kind === "worker" && (current?.sinceMs ?? row.blockedMs ?? 0) >= STUCK_MS;
  const isImpaired = row.replica?.ready === false || row.durable?.storage.problem !== undefined;
  const toggle = (event: Event): void => {
    event.stopPropagation();
    store.changeView({ expanded: new Map(store.view.value.expanded).set(key, !isExpanded) });
  };
  return (
    <div
      role="row"
      aria-rowindex={index + 2}
      class={`row ${kind}`}
      data-state={(isSlow && state === "busy") || isImpaired ? "slow" : state}
      data-selected={isSelected ? "" : undefined}
      onClick={() =>
        store.selected.value = isSelected
          ? undefined
          : { key, label, member: row.isMember ? row.label : undefined }}
    >
      <span role="rowheader" class="name" style={{ "--indent": indent }}>
        {isExpanded === undefined ? <i class="dot" /> : (
          <button
            type="button"
            class="toggle"
            aria-label={`Children of ${label}`}
            aria-expanded={isExpanded}
            onClick={toggle}
          />
        )}
        <button
          type="button"
          class="label"
          title={label}
          aria-label={label}
          aria-pressed={isSelected}
        >
          <ShortenedLabel label={label} />
        </button>
        {isExpanded === false && kind !== "group" && <small>{formatCount(descendants)}</small>}
        {kind === "group" && <Sparkline tone="count" times={times} values={series.actors} />}
      </span>
      <span role="cell" class="thread">{row.thread && <ThreadBadge id={row.thread} />}</span>
      <span role="cell" class="activity">
        <span>{describeActivity(row)}</span>
        {note && <small title={note}>{note}</small>}
      </span>
      <TimeShare series={series} />
      <Measure tone="rate" times={times} values={series.rates} format={formatRate} />
      <Measure
        tone="queue"
        times={times}
        values={series.queued}
        format={(queued) =>
          formatCount(queued) + (capacity && kind === "worker" ? `/${formatCount(capacity)}` : "")}
      />
      <Problems row={row} />
    </div>
  );
}

/** Renders a label whose end stays visible, because long names often differ only there. */
function ShortenedLabel({ label }: { readonly label: string }): JSX.Element {
  const characters = [...label];
  if (characters.length <= LABEL_TAIL_LENGTH + 4) return <span>{label}</span>;
  return (
    <>
      <span>{characters.slice(0, -LABEL_TAIL_LENGTH).join("")}</span>
      <span class="tail">{characters.slice(-LABEL_TAIL_LENGTH).join("")}</span>
    </>
  );
}

/** Renders the share of time in handlers, and whether they mostly block the thread or await. */
function TimeShare({ series }: { readonly series: Series }): JSX.Element {
  const [busy, blocking] = [recentMean(series.busy), recentMean(series.blocking)];
  if (busy < LOW_BUSY_SHARE) return <span role="cell" class="share dim">{formatShare(busy)}</span>;
  return (
    <span role="cell" class="share" data-high={blocking >= HIGH_BLOCKING_SHARE ? "" : undefined}>
      <span>{formatShare(busy)}</span>
      <small>{2 * blocking >= busy ? "blocking" : "awaiting"}</small>
    </span>
  );
}

/** Renders the restarts of an actor or the crashes of a group, and the lost messages. */
function Problems({ row }: { readonly row: ActorRow }): JSX.Element {
  const { restarts = 0, crashes } = row;
  const exits = restarts > 0
    ? formatQuantity(restarts, "restart")
    : crashes > 0 && formatQuantity(crashes, "crash", "crashes");
  const losses = listLosses(row);
  return (
    <span role="cell" class="problems" title={losses.join(", ")}>
      {exits && <b key={exits}>{exits}</b>}
      {losses.slice(0, exits ? 1 : 3).map((loss, index) => <small key={index}>{loss}</small>)}
    </span>
  );
}

function Measure(
  { format, ...line }: Parameters<typeof Sparkline>[0] & { format(value: number): string },
): JSX.Element {
  const value = line.values.at(-1) ?? 0;
  return (
    <span role="cell" class="measure">
      <Sparkline {...line} />
      <span class={value === 0 ? "dim" : ""}>{formatLatest(line.values, format)}</span>
    </span>
  );
}
