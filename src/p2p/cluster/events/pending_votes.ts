// Follows each granted vote until it is on disk, because a peer does not send a vote before then.

interface PendingVote<Vote> {
  /** The sequence number of the disk write. */
  readonly write: number;
  readonly candidate: unknown;
  readonly vote: Vote;
}

/** A vote whose disk write has ended. */
interface SettledVote<Vote> {
  readonly vote: Vote;
  /** Why the write failed, in which case the vote was never cast. */
  readonly failure?: string;
}

/** The granted votes whose disk writes are pending. `Vote` is the caller's record of a vote. */
export class PendingVotes<Vote> {
  readonly #byPeer = new Map<string, PendingVote<Vote>[]>();

  /**
   * Call this method with every event. Returns the votes that the event settles.
   *
   * @param vote is kept if the event is an `election.grant`
   */
  add(
    kind: string,
    peer: string,
    data: Readonly<Record<string, unknown>>,
    vote: Vote,
  ): SettledVote<Vote>[] {
    if (kind === "peer.down") this.#byPeer.delete(peer);
    const pending = this.#byPeer.get(peer) ?? [];
    const write = Number(data["write"]);
    if (kind === "election.grant") {
      this.#byPeer.set(peer, [...pending, { write, candidate: data["candidate"], vote }]);
    }
    const hasFailed = kind === "election.persist_failed";
    const settled = pending.filter((one) => {
      // An unsafe protocol replies without waiting for the disk.
      if (kind === "message.sent") {
        return data["message"] === "vote_reply" && data["to"] === one.candidate;
      }
      return hasFailed ? one.write === write : kind === "election.persisted" && one.write <= write;
    });
    if (settled.length === 0) return [];
    this.#byPeer.set(peer, pending.filter((one) => !settled.includes(one)));
    return settled.map(({ vote }) => ({ vote, ...hasFailed && { failure: String(data["why"]) } }));
  }
}
