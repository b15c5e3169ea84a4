// Orders the peers that wait for an upload, so that each gets an equal share of the bytes.

/** Start-time fair queuing. A peer that has not been served lately is first, but saves up no turns. */
export class Turns {
  /** The bytes that each other peer may receive before the next turn of a peer. */
  readonly #leads = new Map<string, number>();

  /** Sorts `requests` in place, and keeps the order of equals. */
  sort<R extends { readonly requester: string }>(requests: R[]): R[] {
    return requests.sort((a, b) => this.#leadOf(a.requester) - this.#leadOf(b.requester));
  }

  record(requester: string, bytes: number): void {
    const passed = this.#leadOf(requester);
    for (const [peer, lead] of this.#leads) {
      if (lead > passed) this.#leads.set(peer, lead - passed);
      else this.#leads.delete(peer);
    }
    this.#leads.set(requester, bytes);
  }

  #leadOf(requester: string): number {
    return this.#leads.get(requester) ?? 0;
  }
}
