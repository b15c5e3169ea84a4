import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { judge } from "../../../../src/p2p/peer/link/judge.ts";
import { PeerLink } from "../../../../src/p2p/peer/link/peer_link.ts";
import { LOCAL_FLOORS } from "../../../../src/p2p/peer/link/timing.ts";
import { createTime, never } from "../../sharing/download/rules/support.ts";

/** Creates a link to a peer that answers each probe after `peer.ms`, or never. */
function createLink(ms = Infinity) {
  const time = createTime();
  const peer = { ms, ownLagMs: 0 };
  const probes: number[] = [];
  const clock = {
    now: time.clock.now,
    setTimeout: (fn, ms) => time.clock.setTimeout(fn, ms + peer.ownLagMs),
  };
  const link = new PeerLink(clock, LOCAL_FLOORS, () => {
    probes.push(time.clock.now());
    return peer.ms === Infinity ? never() : time.after(peer.ms, { upload: false, labels: [] });
  });
  /** Resolves with the time at which a request that is never answered gives up. */
  const request = (silenceMs = Infinity, result: "waiting" | "lost" = "waiting") =>
    new Promise<number>((resolve) => {
      const onSilence = () => resolve(time.clock.now());
      link.watch({ silenceMs, graceMs: 0, onReport: () => result, onSilence });
    });
  return { ...time, link, peer, probes, request };
}

describe("judge()", () => {
  for (
    const [quietMs, roundTripMs, condition] of [
      [299, 0, "working"],
      [300, 0, "slow"],
      [2_000, 0, "silent"],
      [400, 400, "working"],
      [3_999, 1_000, "slow"],
      [4_000, 1_000, "silent"],
    ] as const
  ) {
    it(`returns ${condition} after ${quietMs} ms with a round trip of ${roundTripMs} ms`, () => {
      assert.equal(judge({ quietMs, roundTripMs }, 300, 2_000), condition);
    });
  }
});

describe("a link's probes", () => {
  it("are shared by all requests, and thin out while the peer is silent", async () => {
    const { request, pass, probes } = createLink();
    for (let i = 0; i < 100; i++) void request();
    await pass(60_000);
    assert.deepEqual(probes.slice(0, 3), [100, 200, 350]);
    assert.ok(probes.length < 30, `${probes.length} probes`);
    assert.equal(probes.at(-1)! - probes.at(-2)!, 5_000);
  });

  it("await the reply to the open probe once the peer is known to be slow", async () => {
    const { link, clock, request, pass, probes } = createLink(4_000);
    await clock.run(link.report(30_000));
    await pass(4_000);
    probes.length = 0;
    for (let i = 0; i < 60; i++) {
      void request();
      void link.responds();
      await pass(500);
    }
    const gaps = probes.slice(1).map((at, i) => at - probes[i]!);
    assert.ok(gaps.length > 0 && gaps.every((ms) => ms >= 4_000), `${gaps}`);
  });

  it("notice at once that a peer is back after a long silence", async () => {
    const { link, clock, request, pass, peer } = createLink();
    void request();
    await pass(61_000);
    assert.equal(link.condition, "silent");
    peer.ms = 1;
    assert.equal(await clock.run(link.responds()), true);
    assert.deepEqual([link.condition, clock.now() < 61_300], ["working", true]);
  });

  it("end with the last wait", async () => {
    const { link, clock, timers } = createLink(5);
    assert.deepEqual(await clock.run(link.report(3_000)), { upload: false, labels: [] });
    assert.equal(timers.size, 0);
  });
});

describe("a wait on a link", () => {
  it("ends after its floor if the peer is silent", async () => {
    const { clock, request } = createLink();
    assert.equal(await clock.run(request(5_000)), 5_000);
  });

  it("continues while the peer answers other requests", async () => {
    const { link, clock, request, pass } = createLink();
    const end = request(5_000);
    for (let i = 0; i < 5; i++) {
      const recordReply = link.expectReply(false);
      await pass(4_000);
      recordReply();
    }
    assert.equal(await clock.run(end), 25_000);
  });

  it("continues for as long as the peer answers every probe", async () => {
    const { request, pass } = createLink(1);
    let hasEnded = false;
    void request(5_000).then(() => hasEnded = true);
    await pass(120_000);
    assert.equal(hasEnded, false);
  });

  it("ends although the peer answers probes, if its request keeps getting lost", async () => {
    const { clock, request } = createLink(1);
    assert.equal(await clock.run(request(5_000, "lost")), 5_101);
  });

  it("continues while a reply is in transit, although the first probe overtook it", async () => {
    const { link, clock, pass } = createLink(1);
    let hasEnded = false;
    using _wait = link.watch({
      silenceMs: 5_000,
      graceMs: 0,
      onReport: () => clock.now() < 200 ? "lost" : "waiting",
      onSilence: () => hasEnded = true,
    });
    await pass(10_000);
    assert.equal(hasEnded, false);
  });

  it("follows the pace of a slow peer, but forgets that pace after an idle period", async () => {
    for (const [idleMs, waitMs] of [[0, 12_000], [60_000, 5_000]] as const) {
      const { link, clock, request, pass } = createLink();
      const recordReply = link.expectReply(true);
      await pass(3_000);
      recordReply();
      await pass(idleMs);
      assert.equal(await clock.run(request(5_000)), 3_000 + idleMs + waitMs);
    }
  });

  it("does not count the time in which the waiting peer is stalled", async () => {
    const { clock, request, peer } = createLink();
    peer.ownLagMs = 60_000;
    const end = request(5_000);
    peer.ownLagMs = 0;
    assert.equal(await clock.run(end), 65_000);
  });

  it("ends at once if the peer is down", async () => {
    const { clock } = createTime();
    const link = new PeerLink(clock, LOCAL_FLOORS, () => Promise.reject(new Error("noproc")));
    assert.deepEqual([await link.responds(), await link.report(3_000)], [false, undefined]);
  });
});
