import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import * as cborg from "cborg";
import * as taglib from "cborg/taglib";
import { type AnyRef, MailboxFullError } from "../../../../src/actors/mod.ts";
import { MachineSession } from "../../../../src/distributed/net/membership/session.ts";
import {
  type Link,
  MAX_PENDING_BYTES,
} from "../../../../src/distributed/net/transport/transport.ts";
import type { FarError } from "../../../../src/distributed/net/errors.ts";
import {
  type Callable,
  IncomingCalls,
} from "../../../../src/distributed/net/remote/incoming_calls.ts";
import { type Call, type Message, MessageCodec } from "../../../../src/distributed/net/messages.ts";
import { PEER_EXPORT_POLICY } from "../../../../src/p2p/cluster/network/peer_exports.ts";

const MIB = 2 ** 20;

for (
  const [what, size, call] of [
    ["arguments", 8 * MIB, { method: "have", args: ["id"], bytes: 8 * MIB }],
    ["lent buffers", 16 * MIB, { method: "chunk", args: ["id", 0, 16 * MIB] }],
  ] as const
) {
  test(`open calls are limited by the size of their ${what}`, async () => {
    const failed: number[] = [];
    const finishers: (() => void)[] = [];
    const wait = () => new Promise((_, reject) => finishers.push(() => reject(new Error("done"))));
    const target = { as: () => target, with: () => ({ ask: { have: wait, chunk: wait } }) };
    const own = {
      get: (): unknown => target as unknown as AnyRef,
      nameOf() {},
      routes: { send() {} },
    };
    const send = (message: Message): void => {
      if (message.k !== "failed") return;
      assert.equal((message.error as FarError).code, "too_many");
      failed.push(message.n);
    };
    const calls = new IncomingCalls(
      "south",
      PEER_EXPORT_POLICY,
      own as unknown as Callable,
      { send } as unknown as MachineSession,
      () => Promise.resolve(undefined),
      () => {},
    );
    const ask = (n: number) =>
      calls.handleCall({ k: "ask", n, to: "t1/1", ...call } satisfies Call);
    const fitting = MAX_PENDING_BYTES / size;
    for (let n = 1; n <= fitting + 1; n++) ask(n);
    assert.deepEqual(failed, [fitting + 1]);
    await setImmediate();
    finishers[0]!();
    await setImmediate();
    ask(fitting + 2);
    assert.deepEqual(failed, [fitting + 1]);
  });
}

test("a tell that this thread cannot hold is reported, and does not end the connection", () => {
  const error = new MailboxFullError("sink", "note", 1);
  const note = (): never => {
    throw error;
  };
  const target = { as: () => target, with: () => target, tell: { note } };
  const dropped: Error[] = [];
  const calls = new IncomingCalls(
    "south",
    { ...PEER_EXPORT_POLICY, transparent: true },
    { get: () => target, nameOf() {} } as unknown as Callable,
    {} as MachineSession,
    () => Promise.resolve(undefined),
    (_method, error) => void dropped.push(error),
  );
  calls.handleCall({ k: "tell", to: "t1/1", method: "note", args: [] } satisfies Call);
  assert.deepEqual(dropped, [error]);
});

test("a connection ends when the other machine leaves too many bytes unread", () => {
  const link = {
    queuedBytes: 0,
    send() {},
    receive() {},
    close() {},
    closed: new Promise(() => {}),
  };
  const clock = { now: () => 0, wall: () => 0, setTimeout: () => ({ [Symbol.dispose]() {} }) };
  let reason: Error | undefined;
  const conversation = new MachineSession(
    link as unknown as Link,
    clock,
    new MessageCodec(cborg, taglib),
    [],
    {
      started() {},
      allocateBody: () => new Uint8Array(),
      handleMessage() {},
      ended: (why) => void (reason = why),
    },
  );
  link.queuedBytes = MAX_PENDING_BYTES;
  conversation.send({ k: "alive" });
  assert.equal(reason, undefined);
  link.queuedBytes++;
  conversation.send({ k: "alive" });
  assert.match(String(reason), /512 MiB were left unread/);
});
