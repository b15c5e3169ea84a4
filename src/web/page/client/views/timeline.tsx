// The playback controls: buttons, clock and slider. The slider shows a strip colored by epoch, or
// the peer lanes in the advanced view.

import { formatSeconds } from "../../../../actors/util/units.ts";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { RunHistory } from "../../history/history.ts";
import type { Span } from "../../history/pace.ts";
import { listLeadershipPeriods } from "../../history/frame.ts";
import { Lanes } from "./lanes.tsx";
import { epochColor } from "../diagram/ring.tsx";
import type { PageState } from "../state/page_state.ts";
import { formatRunTime } from "../times.ts";

/**
 * Renders a strip that shows the tracker's epoch color over `range`, revealed up to `until`.
 * Periods without a tracker are hatched, and periods with two trackers have two colors.
 */
export function LeadershipStrip(
  { history, range: { from, to }, until, t }: {
    readonly history: RunHistory;
    readonly range: Span;
    readonly until: number;
    readonly t: number;
  },
): JSX.Element {
  const part = (at: number): number => Math.min(1, Math.max(0, (at - from) / (to - from || 1)));
  const bars = useMemo(
    () =>
      listLeadershipPeriods(history).filter((one) => one.to > from && one.from < to).map((one) => {
        const [a, b = a] = one.epochs.map(epochColor);
        const style = {
          left: `${100 * part(one.from)}%`,
          width: `${100 * (part(one.to) - part(one.from))}%`,
          ...(a !== undefined && { background: `linear-gradient(${a} 50%, ${b} 50%)` }),
        };
        return <i key={one.from} class={a === undefined ? "none" : ""} style={style} />;
      }),
    [history, history.known, from, to],
  );
  return (
    <div class="strip">
      <div style={{ clipPath: `inset(0 ${(100 - 100 * part(until)).toFixed(1)}% 0 0)` }}>
        {bars}
      </div>
      <u style={{ left: `${(100 * part(t)).toFixed(1)}%` }} />
    </div>
  );
}

function IconButton(
  { name, keys, path, press }: {
    readonly name: string;
    readonly keys: string;
    readonly path: string;
    readonly press: () => void;
  },
): JSX.Element {
  return (
    <button
      type="button"
      class="round"
      aria-label={name}
      title={`${name} (${keys})`}
      onClick={press}
    >
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d={path} />
      </svg>
    </button>
  );
}

export function Timeline({ stage }: { readonly stage: PageState }): JSX.Element {
  const { player } = stage;
  const isAdvanced = stage.view.value === "desk";
  const isMoving = player.isMoving.value || player.following.value;
  return (
    <section class="time" aria-label="Time">
      <div class="transport">
        {isAdvanced && (
          <IconButton
            name="previous event"
            keys="←"
            path="M11 3v10L4.5 8zM3 3h1.6v10H3z"
            press={() => player.seekToEvent(-1)}
          />
        )}
        <IconButton
          name={isMoving ? "pause" : "play"}
          keys="space"
          path={isMoving ? "M4 2.5h3v11H4zM9 2.5h3v11H9z" : "M4.5 2.5v11L13.5 8z"}
          press={() => stage.toggle()}
        />
        {isAdvanced && (
          <IconButton
            name="next event"
            keys="→"
            path="M5 3v10l6.5-5zM11.4 3H13v10h-1.6z"
            press={() => player.seekToEvent(1)}
          />
        )}
      </div>
      <div class="scale">
        {isAdvanced && <Lanes stage={stage} />}
        <Slider stage={stage} hasStrip={!isAdvanced} />
      </div>
      <Clock stage={stage} />
      {isAdvanced && (
        <div class="speed">
          <button
            type="button"
            aria-label="slower"
            title="slower ([)"
            onClick={() => player.changeSpeed(-1)}
          >
            −
          </button>
          <span translate={false}>{player.speed.value}×</span>
          <button
            type="button"
            aria-label="faster"
            title="faster (])"
            onClick={() => player.changeSpeed(1)}
          >
            +
          </button>
          <label title="slow down playback during elections, which last only milliseconds">
            <input
              type="checkbox"
              checked={player.slowing.value}
              onChange={() => player.toggleSlowing()}
            />
            slow elections
          </label>
        </div>
      )}
    </section>
  );
}

/** `hasStrip` adds a strip that shows the tracker's epoch over time. */
function Slider(
  { stage: { player }, hasStrip }: { readonly stage: PageState; readonly hasStrip: boolean },
): JSX.Element | null {
  const loaded = player.loaded.value;
  if (loaded === undefined) return null;
  const { history, known, run } = loaded;
  const t = player.t.value;
  const from = Math.max(history.start, hasStrip ? Math.min(player.beginning, t) : -Infinity);
  const to = Math.max(known, run.until ?? 0);
  return (
    <>
      {hasStrip && <LeadershipStrip history={history} range={{ from, to }} until={t} t={t} />}
      <input
        type="range"
        aria-label="moment"
        aria-valuetext={formatRunTime(t, player.source)}
        min={from}
        max={to}
        step="any"
        value={t}
        onInput={(event) => player.seek(event.currentTarget.valueAsNumber)}
      />
    </>
  );
}

function Clock({ stage: { player } }: { readonly stage: PageState }): JSX.Element {
  const t = player.t.value;
  const isSeconds = t >= 0 && player.source.dateOf === undefined;
  return (
    <span class="moment" translate={false}>
      {isSeconds ? formatSeconds(t) : formatRunTime(t, player.source)}
    </span>
  );
}
