// Tests the `election.*` events of each change of role, and the state that the change resets.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  candidacyOf,
  firstRecord,
  isServing,
  leaseUntil,
  NEVER,
  sentAt,
} from "../../../../src/distributed/election/mod.ts";
import {
  boot,
  bootedPeer,
  type ByHand,
  denied,
  feed,
  makeCandidate,
  makePeer,
  makeTracker,
  receive,
  sent,
  sentAfterWrite,
  sentKinds,
  steps,
  timeOut,
  traced,
  written,
} from "../support/by_hand.ts";

const ABC = ["a", "b", "c"];
const FIVE = [...ABC, "d", "e"];
/** The durations with the default timers, for the random number 0.5. */
const [TIMEOUT_MS, ROUND_MS] = [225, 150];

function timeLeft({ state, now }: ByHand): number {
  return state.deadline - now;
}

function elected(): ByHand {
  const peer = bootedPeer("a", ABC);
  makeTracker(peer, ["b"]);
  return peer;
}

/** Returns a peer that follows the tracker `a` in epoch 1. */
function following(id: string, voters = ABC, options = {}): ByHand {
  const peer = bootedPeer(id, voters, { epoch: 1, ...options });
  receive(peer, "a", { kind: "HB", epoch: 1 });
  return peer;
}

describe("a boot", () => {
  it("explains why a peer cannot vote", () => {
    for (
      const [disk, detail] of [
        [{ kind: "missing" }, "there is no record"],
        [{ kind: "torn", why: "bad checksum" }, "bad checksum"],
        [{ kind: "foreign", owner: "b" }, "the record belongs to b"],
        [{ kind: "newer", version: 9 }, "the record has the newer format version 9"],
      ] as const
    ) {
      const peer = makePeer("a", ABC);
      boot(peer, disk);
      assert.deepEqual(steps(peer), [{ kind: "learner", why: disk.kind, detail }]);
    }
    const outsider = makePeer("d", ABC);
    boot(outsider, { kind: "ok", record: firstRecord(ABC) });
    assert.deepEqual(steps(outsider), [
      { kind: "boot", epoch: 0, incarnation: 1 },
      { kind: "learner", why: "not_in_electorate", detail: "a, b, c" },
    ]);
  });

  it("reports a stored voter set only if it has other members than the option", () => {
    for (const [stored, count] of [["cba", 0], ["ab", 1], ["abd", 1]] as const) {
      const peer = makePeer("a", ABC);
      boot(peer, { kind: "ok", record: firstRecord([...stored]) });
      assert.equal(traced(peer, "config_kept").length, count, stored);
    }
  });

  it("lets a restarted sole voter serve as soon as its vote is on disk", () => {
    const peer = makePeer("a", ["a"]);
    boot(peer, { kind: "ok", record: { ...firstRecord(["a"]), incarnation: 1 } });
    written(peer);
    const kinds = steps(peer).map(({ kind }) => kind);
    assert.deepEqual(kinds, ["count", "win", "lease_gained", "register"]);
  });
});

describe("a term", () => {
  it("emits each step from the pre-vote to the loss of the lease", () => {
    const peer = bootedPeer("a", ABC);
    const epoch = 1;
    timeOut(peer);
    assert.deepEqual(steps(peer), [{ kind: "prevote", epoch, fails: 0 }]);
    peer.now += 10;
    receive(peer, "b", { kind: "PREVOTE_R", epoch, myEpoch: 0 });
    assert.deepEqual(steps(peer), [{ kind: "candidate", epoch, write: 2 }]);
    assert.equal(timeLeft(peer), ROUND_MS);
    written(peer);
    assert.deepEqual(steps(peer), [{ kind: "count", epoch, from: "a", votes: 1, needed: 2 }]);
    receive(peer, "d", { kind: "VOTE_R", epoch });
    assert.deepEqual(steps(peer), []);
    receive(peer, "b", { kind: "VOTE_R", epoch });
    assert.deepEqual(steps(peer).slice(1), [
      { kind: "win", epoch, tally: ["a", "b"], quorum: 2 },
      { kind: "register", epoch },
    ]);
    assert.deepEqual(peer.effects.at(-1), { kind: "register", epoch });
    const until = peer.now + peer.state.settings.lease;
    receive(peer, "b", { kind: "HB_R", epoch });
    assert.deepEqual(steps(peer), [{ kind: "lease_gained", epoch, until }]);
    receive(peer, "c", { kind: "HB_R", epoch });
    assert.deepEqual(steps(peer), []);
    peer.now = until;
    timeOut(peer);
    assert.deepEqual(steps(peer), [
      { kind: "lease_lost", epoch, until },
      { kind: "stepdown", epoch, role: "tracker", why: "lease_lost" },
      { kind: "unregister", epoch },
    ]);
    assert.deepEqual([peer.state.tracker, peer.state.trackerUri], [undefined, ""]);
  });

  it("reports no lost lease if the tracker never had one", () => {
    const peer = elected();
    assert.equal(leaseUntil(peer.state), NEVER);
    peer.now += peer.state.settings.lease;
    timeOut(peer);
    assert.deepEqual(steps(peer).map(({ kind }) => kind), ["stepdown", "unregister"]);
  });

  it("remembers only the heartbeats that can still extend the lease", () => {
    const peer = elected();
    for (let seq = 1; seq < 10; seq++) {
      receive(peer, "b", { kind: "HB_R", epoch: 1, seq });
      timeOut(peer);
    }
    assert.deepEqual([sentAt(peer.state, 6), sentAt(peer.state, 7)], [NEVER, peer.now - 150]);
  });

  it("ends with a resignation, which only a tracker sends", () => {
    const peer = elected();
    feed(peer, { kind: "resign" });
    assert.deepEqual(steps(peer).slice(0, 2), [
      { kind: "resign", epoch: 1 },
      { kind: "stepdown", epoch: 1, role: "tracker", why: "resign" },
    ]);
    assert.deepEqual(feed(peer, { kind: "resign" }), []);
  });

  it("ends with a higher epoch in the registry, which the peer stores", () => {
    const peer = elected();
    assert.deepEqual(feed(peer, { kind: "registry_epoch", epoch: 1 }), []);
    feed(peer, { kind: "registry_epoch", epoch: 3 });
    assert.deepEqual(steps(peer), [
      { kind: "stepdown", epoch: 1, role: "tracker", why: "higher_epoch" },
      { kind: "unregister", epoch: 1 },
      { kind: "adopt", epoch: 3, before: 1, why: "registry" },
    ]);
    assert.equal(peer.record.epoch, 3);
  });

  it("ends with a heartbeat from a rival that has priority", () => {
    const peer = elected();
    receive(peer, "b", { kind: "HB", epoch: 1, uri: "peer://0" });
    assert.deepEqual(steps(peer).slice(0, 2), [
      { kind: "violation", invariant: "I1", epoch: 1, peers: ["a", "b"] },
      { kind: "stepdown", epoch: 1, role: "tracker", why: "violation" },
    ]);
  });

  it("continues after system sleep, but needs a new lease", () => {
    const peer = elected();
    receive(peer, "b", { kind: "HB_R", epoch: 1 });
    feed(peer, { kind: "lag", ms: 100 });
    peer.now += 100;
    feed(peer, { kind: "slept", ms: 9_000 });
    assert.deepEqual(steps(peer), [{ kind: "slept", epoch: 1, ms: 9_000 }]);
    assert.deepEqual([isServing(peer.state, peer.now), sentKinds(peer)], [false, ["HB b", "HB c"]]);
    peer.now += peer.state.settings.lease + 99;
    timeOut(peer);
    assert.equal(peer.state.role, "tracker");
    assert.deepEqual(feed(following("b"), { kind: "slept", ms: 9_000 }), []);
  });

  it("begins with a longer grace period on a lagging thread", () => {
    const peer = bootedPeer("a", ABC);
    feed(peer, { kind: "lag", ms: 100 });
    assert.deepEqual(steps(peer), [{ kind: "lag", ms: 100, deadline: peer.state.deadline }]);
    assert.deepEqual(feed(peer, { kind: "lag", ms: 100 }), []);
    makeTracker(peer, ["b"]);
    peer.now += peer.state.settings.lease + 99;
    timeOut(peer);
    assert.equal(peer.state.role, "tracker");
    feed(peer, { kind: "resign" });
    assert.equal(timeLeft(peer), TIMEOUT_MS + 100);
  });

  it("resets the backoff of failed rounds, for the tracker and for a follower", () => {
    for (const role of ["tracker", "follower"]) {
      const peer = bootedPeer("b", ABC);
      timeOut(peer);
      timeOut(peer);
      receive(peer, "a", { kind: "PREVOTE", epoch: 1 });
      if (role === "tracker") makeTracker(peer, ["c"]);
      else receive(peer, "a", { kind: "HB", epoch: 1 });
      feed(peer, { kind: "resign" });
      peer.now = peer.state.deadline;
      receive(peer, "c", { kind: "PREVOTE", epoch: 2, configVersion: 1 });
      assert.equal(timeLeft(peer), ROUND_MS, role);
    }
  });
});

describe("a follower", () => {
  it("reports a new tracker once", () => {
    const peer = bootedPeer("b", ABC);
    timeOut(peer);
    receive(peer, "a", { kind: "HB", epoch: 0 });
    assert.deepEqual(steps(peer), [
      { kind: "stepdown", epoch: 0, role: "precandidate", why: "tracker_found" },
      { kind: "follow", epoch: 0, tracker: "a" },
    ]);
    receive(peer, "a", { kind: "HB", epoch: 1 });
    assert.deepEqual(steps(peer), [
      { kind: "adopt", epoch: 1, before: 0, why: "heartbeat" },
      { kind: "follow", epoch: 1, tracker: "a" },
    ]);
    receive(peer, "a", { kind: "HB", epoch: 1, seq: 2 });
    assert.deepEqual([steps(peer), peer.state.trackerUri], [[], "peer://a"]);
  });

  it("follows a tracker outside its voter set only if that tracker has a newer set", () => {
    const peer = bootedPeer("b", ABC);
    receive(peer, "d", { kind: "HB", epoch: 1 });
    assert.equal(peer.state.tracker, undefined);
    receive(peer, "d", { kind: "HB", epoch: 1, configVersion: 2 });
    assert.equal(peer.state.tracker, "d");
  });

  it("reports why it forgets its tracker", () => {
    const causes = {
      timeout: timeOut,
      campaign: (peer: ByHand) => feed(peer, { kind: "campaign" }),
      resigned: (peer: ByHand) => receive(peer, "a", { kind: "RESIGN", epoch: 1 }),
      down: (peer: ByHand) => feed(peer, { kind: "peer_down", peer: "a" }),
    };
    for (const [why, cause] of Object.entries(causes)) {
      const peer = following("c", ABC, { downDetector: true });
      cause(peer);
      assert.deepEqual(steps(peer)[0], { kind: "forget", epoch: 1, tracker: "a", why });
      assert.deepEqual([peer.state.tracker, peer.state.trackerUri], [undefined, ""]);
    }
  });

  it("forgets a silent tracker even if it cannot campaign", () => {
    const [learner, isolated] = [following("d"), following("b")];
    feed(isolated, { kind: "reach", voters: 0 });
    for (const peer of [learner, isolated]) {
      timeOut(peer);
      assert.deepEqual(steps(peer), [{ kind: "forget", epoch: 1, tracker: "a", why: "timeout" }]);
    }
    assert.equal(timeLeft(isolated), ROUND_MS);
  });

  it("keeps a slow disk from costing the tracker its lease, but claims no stored voter set", () => {
    const peer = following("b");
    const replies = () => sent(peer).map(({ message: m }) => [m.seq, m.configVersion]);
    const beat = (seq: number) =>
      receive(peer, "a", { kind: "HB", epoch: 1, seq, configVersion: 2 });
    receive(peer, "a", { kind: "CONFIG", epoch: 1, configVersion: 2, voters: FIVE });
    assert.deepEqual([beat(2), beat(2)].flat().filter(({ kind }) => kind === "send"), []);
    beat(3);
    assert.deepEqual(replies(), [[3, 0]]);
    written(peer);
    assert.deepEqual(replies(), [[3, 2]]);
    written(peer);
    assert.deepEqual(replies(), []);
  });

  it("acknowledges nothing before the tracker's epoch is on disk", () => {
    const entries = {
      boot(peer: ByHand) {
        boot(peer, { kind: "ok", record: { ...firstRecord(ABC), epoch: 1 } });
      },
      candidacy(peer: ByHand) {
        Object.assign(peer, bootedPeer("b", ABC));
        makeCandidate(peer, ["c"]);
      },
      heartbeat: (peer: ByHand) => Object.assign(peer, bootedPeer("b", ABC)),
    };
    for (const [name, enter] of Object.entries(entries)) {
      const peer = makePeer("b", ABC);
      enter(peer);
      for (const seq of [1, 2, 3]) receive(peer, "a", { kind: "HB", epoch: 1, seq });
      assert.deepEqual(sent(peer), [], name);
    }
  });

  it("does not send a deferred reply to the next tracker", () => {
    const peer = following("b");
    receive(peer, "a", { kind: "CONFIG", epoch: 1, configVersion: 2, voters: ABC });
    receive(peer, "a", { kind: "HB", epoch: 1, seq: 7, configVersion: 2 });
    receive(peer, "c", { kind: "HB", epoch: 2, configVersion: 2 });
    written(peer);
    assert.deepEqual(sent(peer), []);
  });

  it("suspects its tracker later while its thread lags, and earlier again afterwards", () => {
    const peer = following("c");
    const heardAt = peer.now;
    const fire = () => {
      peer.now = Math.max(peer.now, peer.state.armed);
      feed(peer, { kind: "timer", generation: peer.state.generation });
    };
    feed(peer, { kind: "lag", ms: 100 });
    fire();
    assert.deepEqual([sent(peer), peer.state.armed - heardAt], [[], 250]);
    feed(peer, { kind: "lag", ms: 10 });
    fire();
    assert.deepEqual(steps(peer), [{ kind: "prevote_grant", epoch: 2, candidate: "b" }]);
    assert.deepEqual([peer.now - heardAt, peer.state.armed], [160, peer.state.deadline]);
  });

  it("sends no unsolicited pre-vote if the successor option is off", () => {
    const peer = following("c", ABC, { successor: false });
    peer.now += TIMEOUT_MS - 1;
    feed(peer, { kind: "timer", generation: peer.state.generation });
    assert.deepEqual(sent(peer), []);
  });

  it("campaigns soon after a quorum returns, unless it has a tracker or owes a promise", () => {
    const timeAfterReturn = (peer: ByHand) => {
      feed(peer, { kind: "reach", voters: 0 });
      feed(peer, { kind: "reach", voters: 1 });
      return timeLeft(peer);
    };
    const failed = bootedPeer("b", ABC);
    timeOut(failed);
    feed(failed, { kind: "reach", voters: 0 });
    timeOut(failed);
    assert.deepEqual(steps(failed), [{
      kind: "stepdown",
      epoch: 0,
      role: "precandidate",
      why: "timeout",
    }]);
    assert.equal(timeAfterReturn(failed), 45);
    timeOut(failed);
    assert.deepEqual([timeLeft(failed), timeAfterReturn(failed)], [ROUND_MS, ROUND_MS]);
    const silent = following("b");
    silent.now += 150;
    assert.equal(timeAfterReturn(silent), TIMEOUT_MS - 150);
    const promised = following("b");
    receive(promised, "c", { kind: "VOTE_R", epoch: 1, myEpoch: 2 });
    assert.deepEqual([timeAfterReturn(promised), promised.state.trackerUri], [TIMEOUT_MS, ""]);
  });

  it("retries a requested election when its promise ends, and ignores a second request", () => {
    const peer = following("b");
    peer.now += 100;
    feed(peer, { kind: "campaign" });
    assert.equal(timeLeft(peer), 50.5);
    assert.deepEqual(feed(peer, { kind: "campaign" }), []);
    const free = bootedPeer("b", ABC);
    feed(free, { kind: "campaign" });
    assert.equal(timeLeft(free), ROUND_MS);
  });
});

describe("a request for a vote or a pre-vote", () => {
  it("emits the decision", () => {
    const peer = bootedPeer("b", ABC);
    const request = { epoch: 1, candidate: "a" };
    receive(peer, "a", { kind: "PREVOTE", epoch: 1 });
    assert.deepEqual(steps(peer), [{ kind: "prevote_grant", ...request }]);
    receive(peer, "a", { kind: "VOTE", epoch: 1 });
    assert.deepEqual(steps(peer), [
      { kind: "adopt", epoch: 1, before: 0, why: "vote" },
      { kind: "grant", ...request, write: 2, again: false },
    ]);
    assert.deepEqual(receive(peer, "a", { kind: "VOTE", epoch: 1 }), []);
    written(peer);
    receive(peer, "a", { kind: "VOTE", epoch: 1 });
    assert.deepEqual(steps(peer), [{ kind: "grant", ...request, write: 2, again: true }]);
    for (const [kind, why] of [["PREVOTE", "stale_epoch"], ["VOTE", "voted"]] as const) {
      receive(peer, "c", { kind, epoch: 1 });
      assert.deepEqual(steps(peer), [
        { kind: "deny", request: kind.toLowerCase(), epoch: 1, candidate: "c", why },
      ]);
      assert.deepEqual([sent(peer)[0]!.message.granted, sentAfterWrite(peer)], [false, []]);
    }
  });

  it("is denied by a tracker only while it holds its lease", () => {
    const peer = elected();
    receive(peer, "b", { kind: "HB_R", epoch: 1 });
    receive(peer, "c", { kind: "VOTE", epoch: 2 });
    assert.deepEqual([denied(peer), peer.state.role], ["lease", "tracker"]);
    peer.now += peer.state.settings.lease;
    receive(peer, "c", { kind: "VOTE", epoch: 2 });
    assert.equal(peer.state.votedFor, "c");
  });

  it("is denied without a write in the epoch of a known tracker", () => {
    const peer = following("b");
    receive(peer, "c", { kind: "VOTE", epoch: 1 });
    assert.deepEqual([denied(peer), peer.state.writes], ["tracker_known", 1]);
  });

  it("makes a rival with a larger URI give way, but at most twice in the pre-vote", () => {
    const peer = bootedPeer("b", ABC);
    for (const count of [1, 1, 0]) {
      timeOut(peer);
      peer.now += 10;
      receive(peer, "a", { kind: "PREVOTE", epoch: 1 });
      assert.deepEqual(
        traced(peer, "yield"),
        Array(count).fill({ kind: "yield", epoch: 1, to: "a" }),
      );
      assert.equal(timeLeft(peer), count === 1 ? ROUND_MS : ROUND_MS - 10);
    }
    makeCandidate(peer, ["c"]);
    receive(peer, "a", { kind: "VOTE", epoch: 1 });
    assert.deepEqual(steps(peer)[0], { kind: "cede", epoch: 1, to: "a" });
    assert.equal(candidacyOf(peer.state), undefined);
  });

  it("follows the end of a candidacy that timed out", () => {
    const peer = bootedPeer("a", ABC);
    makeCandidate(peer, ["b"]);
    written(peer);
    timeOut(peer);
    assert.deepEqual(steps(peer), [
      { kind: "stepdown", epoch: 1, role: "candidate", why: "timeout" },
      { kind: "prevote", epoch: 2, fails: 1 },
    ]);
  });
});
