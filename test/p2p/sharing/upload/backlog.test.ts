// An upload queue in front of a line whose rate it does not know.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { UploadQueue } from "../../../../src/p2p/sharing/mod.ts";
import { wait } from "../download_world.ts";
import { virtualClock } from "../virtual_clock.ts";

const MIB = 2 ** 20;
const CHUNK = MIB / 4;
const STEP_MS = 10;
const signal = new AbortController().signal;

interface Reply {
  readonly receiver: string;
  readonly leave: () => void;
  bytesLeft: number;
}

/** A line either sends replies in order, or divides its rate among the connections, as TCP does. */
function startHolder(sharing: "in order" | "equally", mibPerSecond: number) {
  const clock = virtualClock();
  const queue = new UploadQueue(clock);
  /** The rate of each receiver in MiB/s. */
  const downlinks = new Map<string, number>();
  let replies: Reply[] = [];
  const busyCounts: number[] = [];
  const perStep = (rate: number): number => rate * MIB * STEP_MS / 1_000;

  function step(): void {
    const heads = replies.filter((reply) =>
      reply === replies.find(({ receiver }) => receiver === reply.receiver)
    );
    if (sharing === "equally") {
      heads.sort((a, b) => downlinks.get(a.receiver) - downlinks.get(b.receiver));
    }
    let budget = perStep(mibPerSecond);
    for (const [i, reply] of heads.entries()) {
      const share = sharing === "equally" ? budget / (heads.length - i) : budget;
      const bytes = Math.min(share, perStep(downlinks.get(reply.receiver)), reply.bytesLeft);
      budget -= bytes;
      reply.bytesLeft -= bytes;
      if (reply.bytesLeft < 1) reply.leave();
    }
    replies = replies.filter(({ bytesLeft }) => bytesLeft >= 1);
    busyCounts.push(heads.length);
    clock.setTimeout(step, STEP_MS);
  }
  step();

  /** Requests all chunks at once, and resolves with the seconds until the last has left. */
  async function download(receiver: string, mib: number, downlink = Infinity): Promise<number> {
    downlinks.set(receiver, Math.min(downlink, 1e6));
    const start = clock.now();
    const send = async (reply: () => void): Promise<void> => {
      await new Promise<void>((leave) => replies.push({ receiver, leave, bytesLeft: CHUNK }));
      reply();
    };
    const request = () =>
      queue.serve(receiver, CHUNK, signal, () => Promise.resolve(), undefined, send);
    await Promise.all(Array.from({ length: mib * MIB / CHUNK }, request));
    return (clock.now() - start) / 1_000;
  }

  return {
    clock,
    download,
    /** Returns the seconds until the last of `count` equal downloads has ended. */
    async downloadAll(count: number, mib: number, downlink?: number): Promise<number> {
      const all = Array.from({ length: count }, (_, i) => download(`${i}`, mib, downlink));
      return Math.max(...await clock.run(Promise.all(all)));
    },
    /** The mean number of connections with unsent data. */
    meanBusy: (): number => busyCounts.reduce((sum, count) => sum + count) / busyCounts.length,
  };
}

function assertBelow(value: number, limit: number): void {
  assert.ok(value < limit, `${value} is not below ${limit}`);
}

for (const sharing of ["in order", "equally"] as const) {
  describe(`a holder whose line sends ${sharing}`, () => {
    it("keeps the line busy, but leaves most of a crowd's requests in its queue", async () => {
      const holder = startHolder(sharing, 1);
      assertBelow(await holder.downloadAll(12, 1), 12 * 1.05);
      assertBelow(holder.meanBusy(), 3.5);
    });

    it("serves many receivers together if each is slower than the line", async () => {
      assertBelow(await startHolder(sharing, 100).downloadAll(10, 5, 1), 5 * 1.3);
    });

    for (const [kind, downlink] of [["slow", 1 / 16], ["stalled", 0]] as const) {
      for (const delayMs of [0, 5_000]) {
        it(`lets a fast receiver pass four ${kind} ones that began ${delayMs} ms earlier`, async () => {
          const { clock, download } = startHolder(sharing, 4);
          for (const id of "abcd") void download(id, 8, downlink);
          await clock.run(wait(clock, delayMs));
          // The line needs 4.3 s. Before the first reply has left, each of the four adds 0.3 s.
          assertBelow(await clock.run(download("fast", 16)), delayMs === 0 ? 5.8 : 4.7);
        });
      }
    }
  });
}
