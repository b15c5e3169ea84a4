import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { EventJournal } from "../../../src/web/live/journal.ts";
import type { ClusterUpdate, LiveEvent } from "../../../src/web/live/protocol.ts";

const PEERS = [{ id: "peer-1", up: true, role: "follower", epoch: 1, tracker: undefined }] as const;

function elected(epoch: number): LiveEvent {
  const data = { peer: "peer-1", role: "tracker", epoch, tracker: "peer-1" };
  return { kind: "peer.role", at: epoch, node: "t1", data };
}

function news(journal: EventJournal, after?: number): ClusterUpdate {
  return JSON.parse(journal.serializeAfter(after, 1_000));
}

const epochs = ({ events }: ClusterUpdate) => events.map(({ at }) => at);

describe("Journal", () => {
  it("returns the initial peers first, and then each event once", () => {
    const journal = new EventJournal(PEERS);
    journal.add(elected(2));
    const first = news(journal);
    assert.equal(first.begin?.peers[0]?.role, "follower");
    assert.deepEqual([epochs(first), first.now], [[2], 1_000]);
    journal.add(elected(3));
    const next = news(journal, first.last);
    assert.deepEqual([epochs(next), next.begin], [[3], undefined]);
    assert.deepEqual(epochs(news(journal, next.last)), []);
  });

  it("evicts old events, and gives a late reader the state before the remaining events", () => {
    const journal = new EventJournal(PEERS, { events: 10 });
    const { last } = news(journal);
    for (let epoch = 2; epoch <= 101; epoch++) journal.add(elected(epoch));
    const late = news(journal, last);
    const kept = late.events.length;
    assert.ok(kept >= 10 && kept <= 11, `${kept} events are kept`);
    assert.equal(late.begin?.peers[0]?.epoch, 101 - kept, "the peers before the first event");
    assert.equal(late.events.at(-1)?.at, 101);
  });

  it("limits its total size if the events are large", () => {
    const journal = new EventJournal(PEERS, { characters: 10_000 });
    const long = { ...elected(2), name: "x".repeat(1_000) };
    for (let n = 0; n < 100; n++) journal.add(long);
    assert.ok(journal.serializeAfter(undefined, 0).length < 12_000);
  });

  it("restarts from the current peers after events were dropped", () => {
    const journal = new EventJournal(PEERS);
    journal.add(elected(2));
    const { last } = news(journal);
    journal.reset([{ ...PEERS[0], epoch: 9 }], 7);
    journal.add(elected(10));
    const { begin, events } = news(journal, last);
    assert.deepEqual([begin?.peers[0]?.epoch, events.length], [9, 1]);
  });
});
