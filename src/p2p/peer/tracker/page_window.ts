// Decides how many pages of an announcement may be in flight to a tracker on another machine.

/** The target for the time that a heartbeat waits behind pages, on the line or in the mailbox. */
const TARGET_QUEUE_DELAY_MS = 75;
const MAX_PAGES_IN_FLIGHT = 32;

/** Grows while pages are confirmed about as fast as a small request, and shrinks otherwise. */
export class PageWindow {
  pages = 1;
  /** The round trip of a small request in milliseconds. Without it, the window stays at one page. */
  idleRoundTripMs: number | undefined;

  /** @param inFlight the number of pages in flight when this page was sent, including itself */
  addSample(roundTripMs: number, inFlight: number): void {
    if (this.idleRoundTripMs === undefined) return;
    // The small request may have waited in the tracker's backlog, such as after an election.
    const idleMs = Math.min(this.idleRoundTripMs, roundTripMs);
    this.idleRoundTripMs = idleMs;
    // A queue that is longer than the round trip gains nothing, and nearby machines use short timers.
    const queueMs = Math.min(TARGET_QUEUE_DELAY_MS, idleMs);
    const factor = roundTripMs <= idleMs + queueMs / 2 ? 2 : (idleMs + queueMs) / roundTripMs;
    const pages = Math.min(Math.max(1, Math.floor(inFlight * factor)), MAX_PAGES_IN_FLIGHT);
    this.pages = factor >= 1 ? Math.max(this.pages, pages) : pages;
  }
}
