// Downloads over the lines of `bandwidth` faults in simulation.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { keyedRandom, nodeOf } from "../../../../src/actors/mod.ts";
import { peer } from "../../../../src/p2p/peer/peer.ts";
import { MIB, OWNER } from "../../../support/crowd.ts";
import { startCrowd } from "../../peer/download/crowd_world.ts";
import { budget } from "../../../support/budget.ts";

const NO_LIMITS = { upBytesPerSecond: Infinity };

function assertNear(seconds: number, expected: number): void {
  assert.ok(seconds >= expected && seconds < 1.05 * expected, `${seconds} s, not ${expected} s`);
}

describe("a lone download over a line", () => {
  const cases = [
    { what: "an uplink", owner: { up: MIB }, downloader: {} },
    { what: "a downlink", owner: {}, downloader: { down: MIB } },
    { what: "two equal lines", owner: { up: MIB }, downloader: { down: MIB } },
    { what: "the slower of two lines", owner: { up: 4 * MIB }, downloader: { down: MIB } },
    { what: "an uplink, for small files", owner: { up: MIB }, downloader: {}, count: 30 },
    { what: "an uplink of 16 KiB/s", owner: { up: MIB / 64 }, downloader: {}, seconds: 192 },
  ];
  for (const { what, owner, downloader, count = 1, seconds = 3 } of cases) {
    it(`takes its size divided by the rate of ${what}`, async () => {
      await using crowd = await startCrowd({ peers: 2, mib: 3, count, limits: NO_LIMITS });
      crowd.cluster.faults.begin("bandwidth", OWNER, owner);
      crowd.cluster.faults.begin("bandwidth", "peer-2", downloader);
      assertNear(await crowd.downloadAll(), seconds);
    });
  }

  it("follows the lowest rate of overlapping faults, also for data that is on the line", async () => {
    await using crowd = await startCrowd({ peers: 2, mib: 2, limits: NO_LIMITS });
    crowd.cluster.faults.begin("bandwidth", OWNER, { up: 1 }).after(1_000);
    crowd.cluster.faults.begin("bandwidth", OWNER, { up: MIB }).after(2_000);
    assertNear(await crowd.downloadAll(), 2);
  });
});

interface Reply {
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
  readonly askedAt: number;
  readonly leftAt: number;
}

/** Returns a peer that records its chunks in `replies`. */
function recordingPeer(replies: Reply[], now: () => number): typeof peer {
  const peersByNode = new Map<string, string>();
  return {
    ...peer,
    async init(ctx, args) {
      peersByNode.set(nodeOf(ctx.self.id), args.id);
      const methods = await peer.init(ctx, args);
      return {
        ...methods,
        chunk(...request) {
          const [to, askedAt] = [peersByNode.get(nodeOf(ctx.request.from)), now()];
          const reply = methods.chunk(...request);
          const record = ({ length }) =>
            replies.push({ from: args.id, to, bytes: length, askedAt, leftAt: now() });
          reply.then(record, () => {});
          return reply;
        },
      };
    },
  };
}

interface Period {
  readonly id: string;
  readonly up: number;
  readonly down: number;
  readonly from: number;
  readonly until: number;
}

/** Returns the bytes that fit on a line between two times, at the lowest rate of each moment. */
function capacityOf(periods: readonly Period[], side: "up" | "down", start: number, end: number) {
  const changes = periods.flatMap(({ from, until }) => [from, until]);
  const times = [start, ...changes.filter((at) => at > start && at < end), end];
  return times.sort((a, b) => a - b).slice(1).reduce((bytes, at, i) => {
    const active = periods.filter(({ from, until }) => from <= times[i] && until >= at);
    return bytes + (at - times[i]) / 1_000 * Math.min(...active.map((period) => period[side]));
  }, 0);
}

for (const seed of budget([1, 2], [1, 2, 3, 4, 5])) {
  it(`no line exceeds its rate across crashes and overlapping faults, seed ${seed}`, async () => {
    const replies: Reply[] = [];
    const recorder = recordingPeer(replies, () => cluster.time.now());
    const options = { peers: 4, mib: 2, seed, limits: NO_LIMITS, peer: recorder };
    await using crowd = await startCrowd(options);
    const { cluster } = crowd;
    const random = keyedRandom(String(seed));
    const periods: Period[] = [];
    const beginLine = (id: string, ms: number): void => {
      const [up, down] = [0, 0].map(() => MIB * (0.1 + random.next()));
      const [from, undo] = [
        cluster.time.now(),
        cluster.faults.begin("bandwidth", id, { up, down }),
      ];
      if (ms < Infinity) undo.after(ms);
      periods.push({ id, up, down, from, until: from + ms });
    };
    for (const id of cluster.peers) beginLine(id, Infinity);
    cluster.faults.clock(OWNER, { rate: 1.5 });
    const attempts = Promise.allSettled(crowd.downloaders.map((id) => crowd.download(id)));
    for (const victim of ["peer-2", OWNER, "peer-3"]) {
      for (const id of cluster.peers) beginLine(id, 3_000 * random.next());
      await cluster.time.sleep(2_000 * random.next());
      await cluster.crash(victim, { for: 100 });
    }
    await cluster.time.sleep(1_000);
    await attempts;
    await cluster.tracker({ timeout: 60_000 });
    await crowd.downloadAll();

    assert.ok(replies.length >= 24, `${replies.length} chunks`);
    for (const id of cluster.peers) {
      const own = periods.filter((period) => period.id === id);
      for (const [side, end] of [["up", "from"], ["down", "to"]] as const) {
        const onLine = replies.filter((reply) => reply[end] === id);
        for (const { askedAt: start } of onLine) {
          let bytes = 0;
          for (const reply of onLine.filter(({ askedAt }) => askedAt >= start)) {
            bytes += reply.bytes;
            const capacity = capacityOf(own, side, start, reply.leftAt);
            assert.ok(bytes <= capacity + 1, `${side} of ${id}: ${bytes} > ${capacity} bytes`);
          }
        }
      }
    }
  });
}
