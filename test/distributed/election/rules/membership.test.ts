// Tests changes of the voter set on one peer, event by event.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isConfigAgreed, isServing } from "../../../../src/distributed/election/mod.ts";
import {
  boot,
  bootedPeer,
  type ByHand,
  feed,
  makeCandidate,
  makePeer,
  makeTracker,
  receive,
  sent,
  sentKinds,
  steps,
  timeOut,
  traced,
  writeFails,
  written,
} from "../support/by_hand.ts";

const ABC = ["a", "b", "c"];
/** The time after which the tracker gives up on a silent voter. */
const SILENCE_MS = 3_000;

/** Each voter acknowledges the last heartbeat, and has stored the tracker's voter set. */
function acknowledge(tracker: ByHand, ...voters: string[]): void {
  for (const voter of voters) {
    const { epoch, seq, config } = tracker.state;
    const stored = { configEpoch: config.epoch, configVersion: config.version };
    receive(tracker, voter, { kind: "HB_R", epoch, seq, ...stored });
  }
}

/** Returns the tracker `a` of epoch 1. */
function elected(voters = ABC): ByHand {
  const tracker = bootedPeer("a", voters);
  makeTracker(tracker, voters.slice(1));
  return tracker;
}

/** Returns a tracker whose voter set a quorum has stored in the tracker's epoch. */
function settled(): ByHand {
  const tracker = elected();
  feed(tracker, { kind: "reconfigure", change: { add: "a" } });
  written(tracker);
  acknowledge(tracker, "b");
  tracker.now++;
  return tracker;
}

/** Sends heartbeats that `voters` acknowledge until an event of `kind` occurs, and returns it. */
function beatUntil(tracker: ByHand, kind: "config_refused" | "voters_missing", voters: string[]) {
  for (let round = 0; round < 100; round++) {
    timeOut(tracker);
    const [event] = traced(tracker, kind);
    acknowledge(tracker, ...voters);
    if (event !== undefined) return event;
  }
}

function receiveConfig(
  peer: ByHand,
  configEpoch: number,
  configVersion: number,
  voters,
  more = {},
) {
  receive(peer, "b", { kind: "CONFIG", epoch: 0, configEpoch, configVersion, voters, ...more });
}

describe("a request to change the voters", () => {
  it("is rejected by a follower, and by a tracker with a pending change", () => {
    const change = { add: "d" };
    const [follower, tracker] = [bootedPeer("b", ABC), elected()];
    feed(tracker, { kind: "reconfigure", change: { add: "e" } });
    for (const [peer, why] of [[follower, "not_tracker"], [tracker, "busy"]] as const) {
      feed(peer, { kind: "reconfigure", change });
      assert.deepEqual(steps(peer), [{ kind: "config_refused", change, why }]);
    }
  });

  it("first waits until a quorum has stored the current set in the tracker's epoch", () => {
    const tracker = elected();
    const config = { epoch: 1, version: 1, voters: ABC };
    acknowledge(tracker, "b", "c");
    assert.deepEqual([steps(tracker), isConfigAgreed(tracker.state)], [[], false]);
    feed(tracker, { kind: "reconfigure", change: { remove: "c" } });
    assert.deepEqual(steps(tracker), [{ kind: "config", ...config, before: ABC }]);
    assert.deepEqual(sentKinds(tracker), ["CONFIG b", "CONFIG c", "HB b", "HB c"]);
    assert.deepEqual(tracker.record.config, config);
    // A reply counts only once, only from a voter, and only for this voter set.
    acknowledge(tracker, "b", "b", "d");
    receive(tracker, "c", { kind: "HB_R", epoch: 1, seq: 2 });
    feed(tracker, { kind: "persisted", write: tracker.state.writes - 1, incarnation: 2 });
    assert.equal(isConfigAgreed(tracker.state), false);
    written(tracker);
    assert.deepEqual(steps(tracker), [
      { kind: "config_agreed", ...config },
      { kind: "config", epoch: 1, version: 2, voters: ["a", "b"], before: ABC },
    ]);
    assert.equal(isConfigAgreed(tracker.state), false);
    assert.deepEqual(sentKinds(tracker), ["CONFIG b", "CONFIG c", "HB b", "HB c"]);
  });

  it("completes at once if the agreed set already has the change", () => {
    const tracker = settled();
    for (const change of [{ add: "b" }, { remove: "d" }]) {
      feed(tracker, { kind: "reconfigure", change });
      assert.deepEqual(steps(tracker), [{
        kind: "config_agreed",
        epoch: 1,
        version: 1,
        voters: ABC,
      }]);
    }
    acknowledge(tracker, "c");
    assert.deepEqual(steps(tracker), []);
  });

  it("completes a change without effect only after a quorum has stored the set", () => {
    const tracker = elected();
    feed(tracker, { kind: "reconfigure", change: { add: "b" } });
    assert.deepEqual(traced(tracker, "config_agreed"), []);
  });

  it("adds a voter when a quorum of the new set has replied to a later heartbeat", () => {
    const tracker = settled();
    acknowledge(tracker, "c");
    feed(tracker, { kind: "reconfigure", change: { add: "d" } });
    assert.deepEqual(steps(tracker), []);
    timeOut(tracker);
    acknowledge(tracker, "b", "e");
    assert.deepEqual(tracker.state.config.voters, ABC);
    acknowledge(tracker, "d");
    assert.deepEqual(tracker.record.config, { epoch: 1, version: 2, voters: [...ABC, "d"] });
  });

  it("keeps the newest reply of the new voter, but not for the next request", () => {
    const tracker = settled();
    timeOut(tracker);
    feed(tracker, { kind: "reconfigure", change: { add: "d" } });
    acknowledge(tracker, "d");
    receive(tracker, "d", { kind: "HB_R", epoch: 1, seq: 1, configEpoch: 1 });
    acknowledge(tracker, "b");
    assert.deepEqual(tracker.state.config.voters, [...ABC, "d"]);
    written(tracker);
    acknowledge(tracker, "b");
    receive(tracker, "c", { kind: "HB_R", epoch: 1, seq: 1, configEpoch: 1, configVersion: 2 });
    feed(tracker, { kind: "reconfigure", change: { add: "e" } });
    assert.deepEqual(steps(tracker), []);
  });

  it("does not count a reply that is older than a lease, or that preceded system sleep", () => {
    for (const isAsleep of [false, true]) {
      const tracker = settled();
      feed(tracker, { kind: "reconfigure", change: { add: "d" } });
      timeOut(tracker);
      acknowledge(tracker, "d");
      if (isAsleep) feed(tracker, { kind: "slept", ms: 1_000 });
      else {
        tracker.now += tracker.state.settings.lease;
        // The lag keeps the tracker from stepping down.
        feed(tracker, { kind: "lag", ms: 1 });
        timeOut(tracker);
      }
      acknowledge(tracker, "b");
      assert.deepEqual([tracker.state.role, tracker.state.config.voters], ["tracker", ABC]);
    }
  });

  it("is rejected after three seconds if the new set would have no quorum", () => {
    const tracker = settled();
    timeOut(tracker);
    const [change, requestedAt] = [{ remove: "b" }, tracker.now];
    feed(tracker, { kind: "reconfigure", change });
    assert.deepEqual(beatUntil(tracker, "config_refused", ["b"]), {
      kind: "config_refused",
      change,
      why: "no_quorum",
      missing: ["c"],
    });
    assert.deepEqual([tracker.now - requestedAt, tracker.state.config.voters], [SILENCE_MS, ABC]);
  });

  it("asks the tracker to resign instead of removing itself", () => {
    const tracker = elected();
    const change = { remove: "a" };
    feed(tracker, { kind: "reconfigure", change });
    acknowledge(tracker, "b", "c");
    assert.deepEqual(steps(tracker), [{ kind: "config_refused", change, why: "resign_first" }]);
  });

  it("is dropped when the tracker steps down", () => {
    const tracker = settled();
    const change = { add: "d" };
    feed(tracker, { kind: "reconfigure", change });
    feed(tracker, { kind: "resign" });
    assert.deepEqual(traced(tracker, "config_dropped"), [{ kind: "config_dropped", change }]);
    assert.equal(isConfigAgreed(tracker.state), false);
    makeTracker(tracker, ["b"]);
    feed(tracker, { kind: "reconfigure", change });
    assert.deepEqual(traced(tracker, "config_refused"), []);
  });

  it("repeats the tracker's write only after a failure", () => {
    const tracker = elected();
    const isWrittenAgain = () => timeOut(tracker).some(({ kind }) => kind === "persist");
    feed(tracker, { kind: "reconfigure", change: { add: "a" } });
    acknowledge(tracker, "b");
    assert.equal(isWrittenAgain(), false);
    writeFails(tracker);
    assert.equal(isWrittenAgain(), true);
    written(tracker);
    acknowledge(tracker, "b");
    assert.deepEqual([isConfigAgreed(tracker.state), isWrittenAgain()], [true, false]);
  });
});

describe("the tracker's lease in a new voter set", () => {
  it("needs the new quorum, and the tracker has one lease duration to collect it", () => {
    const tracker = settled();
    feed(tracker, { kind: "reconfigure", change: { add: "d" } });
    timeOut(tracker);
    timeOut(tracker);
    acknowledge(tracker, "b", "d");
    assert.equal(isServing(tracker.state, tracker.now), false);
    timeOut(tracker);
    timeOut(tracker);
    assert.equal(tracker.state.role, "tracker");
    timeOut(tracker);
    assert.equal(tracker.state.role, "follower");
  });

  it("keeps the replies of the remaining voters", () => {
    const tracker = settled();
    feed(tracker, { kind: "reconfigure", change: { add: "d" } });
    timeOut(tracker);
    acknowledge(tracker, "b", "c");
    assert.equal(tracker.state.config.voters.length, 4);
    const end = tracker.now + tracker.state.settings.lease;
    assert.deepEqual(
      [isServing(tracker.state, end - 1), isServing(tracker.state, end)],
      [true, false],
    );
  });

  it("never ends for the last voter", () => {
    const tracker = elected(["a", "b"]);
    feed(tracker, { kind: "reconfigure", change: { remove: "b" } });
    written(tracker);
    acknowledge(tracker, "b");
    assert.equal(isServing(tracker.state, 1e12), true);
  });
});

describe("a missing voter", () => {
  const FIVE = [...ABC, "d", "e"];

  it("is reported once after three seconds, and again when it returns", () => {
    const tracker = elected(FIVE);
    const electedAt = tracker.now;
    const report = (missing: string[], spare) => ({
      kind: "voters_missing",
      epoch: 1,
      missing,
      spare,
    });
    assert.deepEqual(beatUntil(tracker, "voters_missing", ["b", "c"]), report(["d", "e"], 0));
    assert.equal(tracker.now - electedAt, SILENCE_MS);
    assert.equal(beatUntil(tracker, "voters_missing", ["b", "c"]), undefined);
    assert.deepEqual(beatUntil(tracker, "voters_missing", ["b", "c", "d"]), report(["e"], 1));
    const lastReplyAt = tracker.now;
    assert.deepEqual(beatUntil(tracker, "voters_missing", ["b", "c"]), report(["d", "e"], 0));
    assert.equal(tracker.now - lastReplyAt, SILENCE_MS);
  });

  it("is reported again in the tracker's next term", () => {
    const tracker = elected();
    beatUntil(tracker, "voters_missing", ["b"]);
    feed(tracker, { kind: "resign" });
    makeTracker(tracker, ["b"]);
    assert.deepEqual(beatUntil(tracker, "voters_missing", ["b"])?.missing, ["c"]);
  });
});

describe("a voter set from another peer", () => {
  it("turns a removed voter into a learner, and back into a voter with a full timeout", () => {
    const peer = bootedPeer("c", ABC, { epoch: 1 });
    receiveConfig(peer, 1, 2, ["a", "b"]);
    assert.deepEqual(steps(peer), [
      { kind: "config", epoch: 1, version: 2, voters: ["a", "b"], before: ABC },
      { kind: "learner", why: "removed", detail: "a, b" },
    ]);
    assert.deepEqual([peer.state.role, peer.record.config.version], ["learner", 2]);
    receiveConfig(peer, 1, 2, ABC);
    assert.deepEqual(peer.effects, []);
    receiveConfig(peer, 2, 3, ABC);
    assert.deepEqual(steps(peer), [
      { kind: "adopt", epoch: 2, before: 1, why: "config" },
      { kind: "config", epoch: 2, version: 3, voters: ABC, before: ["a", "b"] },
      { kind: "voter", epoch: 2 },
    ]);
    assert.deepEqual([peer.state.role, peer.state.deadline - peer.now], ["follower", 225]);
    receiveConfig(peer, 2, 4, [...ABC, "d"]);
    assert.deepEqual(steps(peer).map(({ kind }) => kind), ["config"]);
  });

  it("ends an election round", () => {
    for (const [role, grants] of [["precandidate", []], ["candidate", ["b"]]] as const) {
      const peer = bootedPeer("a", ABC);
      makeCandidate(peer, grants);
      receiveConfig(peer, 0, 2, [...ABC, "d"]);
      const { epoch, deadline } = peer.state;
      assert.deepEqual(steps(peer)[0], { kind: "stepdown", epoch, role, why: "config" });
      assert.equal(deadline - peer.now, 225);
    }
  });

  it("gives no vote to a peer that lost its record", () => {
    const peer = makePeer("a", ABC);
    boot(peer, { kind: "missing" });
    receiveConfig(peer, 1, 2, ["a", "b"]);
    assert.deepEqual([peer.state.role, peer.state.writes], ["learner", 0]);
  });

  it("is answered with the peer's own set if it is older", () => {
    const peer = bootedPeer("a", ABC);
    receiveConfig(peer, 0, 2, [...ABC, "d"]);
    receive(peer, "c", { kind: "RESIGN", epoch: 0 });
    assert.deepEqual(sentKinds(peer), ["CONFIG c"]);
    receive(peer, "c", { kind: "RESIGN", epoch: 0, configVersion: 2 });
    assert.deepEqual(sentKinds(peer), []);
  });

  it("is overridden by the tracker unless it comes from a later epoch", () => {
    const configAfter = (role: string, kind: "CONFIG" | "RESIGN", configEpoch: number) => {
      const peer = role === "tracker" ? elected() : bootedPeer("a", ABC, { epoch: 1 });
      receiveConfig(peer, configEpoch, 2, ["a", "b"], { kind });
      const { epoch, version } = peer.state.config;
      return [peer.state.role, epoch, version];
    };
    assert.deepEqual(configAfter("tracker", "CONFIG", 0), ["tracker", 1, 1]);
    assert.deepEqual(configAfter("tracker", "CONFIG", 1), ["tracker", 1, 1]);
    assert.deepEqual(configAfter("tracker", "CONFIG", 2), ["follower", 2, 2]);
    assert.deepEqual(configAfter("tracker", "RESIGN", 0), ["tracker", 1, 1]);
    assert.deepEqual(configAfter("tracker", "RESIGN", 1), ["tracker", 0, 1]);
    assert.deepEqual(configAfter("follower", "RESIGN", 0), ["follower", 0, 1]);
  });
});

describe("a forced voter set", () => {
  const forced = { kind: "config_forced", epoch: 5, version: 1, voters: ["a", "b"], before: ABC };

  it("needs a higher epoch", () => {
    const peer = bootedPeer("a", ABC, { epoch: 4 });
    assert.deepEqual(feed(peer, { kind: "force", epoch: 4, voters: ["a", "b"] }), []);
    feed(peer, { kind: "force", epoch: 5, voters: ["a", "b"] });
    assert.deepEqual(steps(peer)[0], forced);
    assert.deepEqual(peer.record.config, { epoch: 5, version: 1, voters: ["a", "b"] });
  });

  it("starts and announces a generation only if both its ID and its epoch are newer", () => {
    const peer = bootedPeer("a", ABC, { epoch: 4 });
    const force = (epoch: number, generation: string) =>
      feed(peer, { kind: "force", epoch, voters: ["a", "b"], generation });
    assert.deepEqual(force(4, "g2"), []);
    force(5, "g2");
    assert.deepEqual(steps(peer).slice(0, 3), [
      { ...forced, generation: "g2" },
      { kind: "generation", generation: "g2", epoch: 5 },
      { kind: "adopt", epoch: 5, before: 4, why: "config" },
    ]);
    assert.deepEqual(sentKinds(peer), ["CONFIG b", "CONFIG c"]);
    assert.deepEqual([force(6, "g2"), force(6, "g1")], [[], []]);
  });

  it("replaces the set of an older generation, in an epoch that the peer has not used", () => {
    for (const [own, next] of [[2, 5], [8, 9]] as const) {
      const peer = bootedPeer("a", ABC, { epoch: own });
      receiveConfig(peer, 5, 1, ["a", "b"], { generation: "g2" });
      const config = { epoch: 5, version: 1, voters: ["a", "b"], generation: "g2" };
      assert.deepEqual([peer.record.epoch, peer.record.config], [next, config]);
    }
  });

  it("is the only reply to any other message from another generation", () => {
    const peer = bootedPeer("a", ABC);
    receiveConfig(peer, 5, 1, ABC, { generation: "g2" });
    for (const more of [{ generation: "g1" }, {}, { generation: "g3", kind: "VOTE", epoch: 9 }]) {
      receiveConfig(peer, 9, 1, ["b"], more);
      assert.deepEqual([steps(peer), sentKinds(peer)], [[], ["CONFIG b"]]);
      assert.equal(sent(peer)[0]!.message.generation, "g2");
    }
  });
});
