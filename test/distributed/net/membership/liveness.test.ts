import assert from "node:assert/strict";
import { test } from "node:test";
import * as cborg from "cborg";
import * as taglib from "cborg/taglib";
import { proverOf } from "../../../../src/distributed/net/membership/secret.ts";
import { MachineSession } from "../../../../src/distributed/net/membership/session.ts";
import { MessageCodec } from "../../../../src/distributed/net/messages.ts";
import type { Link } from "../../../../src/distributed/net/transport/transport.ts";
import { runInVirtualTime } from "../../../support/virtual_time.ts";

type Receiver = Parameters<Link["receive"]>[0];

test("a session lives while an incomplete frame arrives, and ends after 10 s of silence", () =>
  runInVirtualTime(async (ctx) => {
    const receivers = new Map<string, Receiver>();
    const ends = new Map<string, Error | undefined>();
    let isConnected = true;
    const startSession = (self: string, other: string, dialed: boolean): MachineSession => {
      const link: Link = {
        self,
        other,
        dialed,
        address: other,
        closed: new Promise(() => {}),
        close() {},
        receive: (on) => void receivers.set(self, on),
        send(lane, parts) {
          if (!isConnected) return;
          queueMicrotask(() => parts.forEach((part) => receivers.get(other)!(lane, part)));
        },
      };
      const codec = new MessageCodec(cborg, taglib);
      return new MachineSession(link, ctx.clock, codec, [proverOf(new Uint8Array(32))], {
        started() {},
        allocateBody: () => new Uint8Array(),
        handleMessage() {},
        ended: (why) => void ends.set(self, why),
      });
    };
    startSession("server", "laptop", false);
    const laptop = startSession("laptop", "server", true);
    await ctx.sleep(100);
    isConnected = false;
    for (let second = 0; second < 30; second++) {
      await ctx.sleep(1_000);
      receivers.get("laptop")!("chunks", new Uint8Array(0));
    }
    assert.ok(laptop.isReceivingLargeReplies);
    await ctx.sleep(9_900);
    assert.deepEqual([...ends.keys()], ["server"]);
    await ctx.sleep(1_200);
    assert.match(`${ends.get("laptop")}`, /no response for 1[01] s/);
  }));
