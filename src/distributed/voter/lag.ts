// Estimates how far a peer's event loop lags. If the peer runs late, the tracker's heartbeats may be
// waiting unread, so their absence does not prove a failure.

import { type Heartbeat, lagAllowance, type Settings, stallAllowance } from "../election/mod.ts";

/** The estimate of one peer's lag. All times are in milliseconds on the peer's clock. */
export class LagEstimate {
  #ms = 0;
  /** When the current period of lag was noticed. */
  #since = 0;
  /** The longest delay that was observed since the election timer last fired. */
  #recentDelay = 0;
  #heartbeat: { readonly epoch: number; readonly seq: number; readonly at: number } | undefined;

  get ms(): number {
    return this.#ms;
  }

  /** Raises the estimate, if it does not cover `delay` yet. */
  addDelay(delay: number, now: number, settings: Settings): void {
    if (this.#ms === 0) this.#since = now;
    // A delay counts in full only if the lag has lasted as long. Otherwise, a machine that slept for
    // a minute would be treated as slow for another minute.
    const lasting = lagAllowance(settings, Math.min(delay, now - this.#since));
    const counted = Math.max(stallAllowance(settings, delay), lasting);
    this.#recentDelay = Math.max(this.#recentDelay, counted);
    this.#ms = Math.max(this.#ms, nextLag(0, counted, settings.timeoutMin));
  }

  /**
   * Counts the delay between two consecutive heartbeats, if this peer lags already. The election
   * timer alone misses a stall that ends before the timer is due, so the estimate would decay while
   * stalls recur. A peer without lag blames the tracker for the delay, and still replaces it.
   */
  addHeartbeat({ epoch, seq }: Heartbeat, now: number, settings: Settings): void {
    const last = this.#heartbeat;
    this.#heartbeat = { epoch, seq, at: now };
    if (this.#ms === 0 || last?.epoch !== epoch || last.seq !== seq - 1) return;
    this.addDelay(now - last.at - settings.heartbeat, now, settings);
  }

  /** Call when the election timer has fired. Lowers the estimate, if recent delays were shorter. */
  decay({ timeoutMin }: Settings): void {
    this.#ms = nextLag(this.#ms, this.#recentDelay, timeoutMin);
    this.#recentDelay = 0;
  }
}

/** How late a timer normally fires on an idle machine. Smaller delays never count as lag. */
const NORMAL_TIMER_DELAY_MS = 2;
/**
 * A timer counts as lagging if it is late by at least this fraction of the minimum election
 * timeout. A heartbeat that is less late still arrives before that timeout, even if the heartbeat
 * interval is as long as a third of the timeout.
 */
const LAG_THRESHOLD_FRACTION = 0.25;

/**
 * Returns the new estimate of event loop lag, in milliseconds. A punctual timer only halves the
 * estimate, because delays come in bursts. Lag below a small threshold counts as 0. Larger values
 * are rounded up to 1, 2, 4, ... times that threshold, so that the estimate rarely changes.
 *
 * @param previousLagMs the previous estimate
 * @param lateByMs how many milliseconds late the latest timer fired
 * @param timeoutMin the minimum election timeout, from which the threshold is derived
 */
export function nextLag(previousLagMs: number, lateByMs: number, timeoutMin: number): number {
  const threshold = Math.max(NORMAL_TIMER_DELAY_MS, LAG_THRESHOLD_FRACTION * timeoutMin);
  const lag = Math.max(lateByMs, previousLagMs / 2);
  return lag < threshold ? 0 : threshold * 2 ** Math.ceil(Math.log2(lag / threshold));
}
