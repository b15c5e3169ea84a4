// Notices the peers that `chooseUpload` refuses for long. Uses no clock and no I/O.

/** A shorter refusal is part of a policy's ordinary work. */
const LONG_REFUSAL_MS = 2_000;
/** The hook is not called while no peer waits, so a refusal that is not repeated has ended. */
const EXPIRY_MS = 2_000;

interface RefusalPeriod {
  readonly since: number;
  readonly lastAt: number;
}

function isLong({ since, lastAt }: RefusalPeriod): boolean {
  return lastAt - since >= LONG_REFUSAL_MS;
}

/** All times are milliseconds on one clock. */
export class Refusals {
  readonly #byPeer = new Map<string, RefusalPeriod>();

  /** Records that `peer` was refused. Returns whether the refusal has just become long. */
  add(peer: string, now: number): boolean {
    const before = this.#find(peer, now) ?? { since: now, lastAt: now };
    const after = { since: before.since, lastAt: now };
    this.#byPeer.set(peer, after);
    return isLong(after) && !isLong(before);
  }

  end(peer: string): void {
    this.#byPeer.delete(peer);
  }

  /** Returns the peers whose long refusal continues. */
  listLong(now: number): string[] {
    return [...this.#byPeer].filter(([peer, refusal]) => this.#find(peer, now) && isLong(refusal))
      .map(([peer]) => peer);
  }

  #find(peer: string, now: number): RefusalPeriod | undefined {
    const refusal = this.#byPeer.get(peer);
    return refusal !== undefined && now - refusal.lastAt <= EXPIRY_MS ? refusal : undefined;
  }
}
