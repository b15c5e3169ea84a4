import assert from "node:assert/strict";
import { test } from "node:test";
import { Refusal, reviveError } from "../../../../src/actor.ts";
import { inspect } from "node:util";
import * as cborg from "cborg";
import * as taglib from "cborg/taglib";
import { costly } from "../../../support/costly.ts";
import fc from "../../../support/fast_check.ts";
import { NoTrackerError } from "../../../../src/p2p/peer/mod.ts";
import { NetworkError } from "../../../../src/distributed/net/errors.ts";
import {
  frame,
  FrameReader,
  MAX_HEAD_BYTES,
} from "../../../../src/distributed/net/transport/transport.ts";
import {
  checkGreeting,
  greeting,
  PROTOCOL_VERSION,
} from "../../../../src/distributed/net/membership/session.ts";
import {
  MessageCodec,
  readBySchema,
  readMessage,
} from "../../../../src/distributed/net/messages.ts";
import { proverOf, secretOf } from "../../../../src/distributed/net/membership/secret.ts";

const bytes = (list: readonly Uint8Array[]) => new Uint8Array(list.flatMap((part) => [...part]));

test("frames round-trip regardless of how the stream is split", async () => {
  const part = fc.uint8Array({ maxLength: 40 });
  const sent = fc.array(fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 40 }), part));
  await fc.assert(
    fc.property(
      sent,
      fc.iterator(fc.integer({ min: 1, max: 30 }), { minLength: Infinity }),
      (frames, cuts) => {
        const came: [Uint8Array, Uint8Array][] = [];
        const reader = new FrameReader((head, length) => {
          const body = new Uint8Array(length);
          return { body, done: () => came.push([head, body]) };
        });
        const all = bytes(frames.flatMap(([head, body]) => frame(head, body)));
        for (let at = 0; at < all.length;) {
          const { value: piece } = cuts.next();
          reader.push(all.subarray(at, at += piece));
        }
        assert.deepEqual(came, frames);
        assert.equal(reader.between, true);
      },
    ),
  );
});

test("an oversized frame is rejected before allocation, and a truncated frame is detected", () => {
  const reader = new FrameReader(() => assert.fail("nothing is whole"));
  const [prefix = new Uint8Array()] = frame(new Uint8Array(1));
  reader.push(prefix);
  assert.equal(reader.between, false);
  const lengths = new DataView(new ArrayBuffer(8));
  lengths.setUint32(0, MAX_HEAD_BYTES + 1);
  const fresh = new FrameReader(() => assert.fail("nothing is whole"));
  assert.throws(() => fresh.push(new Uint8Array(lengths.buffer)), NetworkError);
});

test("an error keeps its class although another class has the same name", () => {
  const types = [
    class Taken extends Refusal {
      readonly code = "name_taken";
    },
    class Taken extends Refusal {
      readonly code = "seat_taken";
    },
  ];
  reviveError(...types);
  const packing = new MessageCodec(cborg, taglib);
  for (const type of types) {
    const error = Object.assign(new type("no"), { code: "changed" });
    const back = packing.unpack(packing.pack({ k: "failed", n: 3, error }));
    assert.equal(back.error.constructor, type);
  }
});

test("messages carry undefined, bytes and errors, and invalid messages are rejected", async () => {
  const packing = new MessageCodec(cborg, taglib);
  const error = new NoTrackerError("search", 5_000, new Error("the last one"));
  const back = packing.unpack(packing.pack({ k: "failed", n: 3, error }));
  assert.ok(back.k === "failed" && back.error instanceof NoTrackerError);
  assert.equal((back.error.cause as Error).message, "the last one");
  const answer = { k: "answer", n: 1, value: { a: undefined, b: new Uint8Array([1, 2]) } } as const;
  assert.deepEqual(packing.unpack(packing.pack(answer)), answer);

  const whole = packing.pack({ k: "tell", n: 0, to: "t1/1", method: "elect", args: ["a", {}] });
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), fc.nat(whole.length), (noise, at) => {
      for (const hostile of [noise, bytes([whole.subarray(0, at), noise])]) {
        try {
          packing.unpack(hostile);
        } catch (thrown) {
          assert.ok(thrown instanceof NetworkError, String(thrown));
        }
      }
    }),
  );
});

costly.test("a value is either encoded as between threads, in the same order, or rejected", async () => {
  const packing = new MessageCodec(cborg, taglib);
  const across = (value: unknown) =>
    (packing.unpack(packing.pack({ k: "answer", n: 1, value })) as { value: unknown }).value;
  const shown = (value: unknown) => inspect(value, { depth: Infinity });
  const odd = [
    -0,
    NaN,
    new Date(1_089_000_000_123),
    new Date(NaN),
    /a+/giu,
    new ArrayBuffer(3),
    "\ufeffa",
  ];
  const ranking = new Map([["walter", 30], ["ann", 20], ["bo", 10]]);
  const same = (value: unknown) =>
    assert.equal(shown(across(value)), shown(structuredClone(value)));
  for (const value of [...odd, ranking, Object.fromEntries(ranking), new Map([[{}, 1], [{}, 2]])]) {
    same(value);
  }
  const kinds = {
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withNullPrototype: true,
  };
  await fc.assert(fc.property(fc.anything({ ...kinds, stringUnit: "binary" }), same));
  const deep = Array.from({ length: 300 }).reduce((inner) => [inner], []);
  for (const value of [deep, "\ud800", 10n ** 10_001n, new Number(1), new WeakRef({})]) {
    assert.throws(() => across(value), TypeError);
  }
});

test("the fast validation of calls and replies agrees with the schema", async () => {
  const wrong = fc.constantFrom(undefined, null, "", "x".repeat(513), -1, 0.5, 2 ** 60, [], {});
  const field = (right: unknown) =>
    fc.oneof({ weight: 12, arbitrary: fc.constant(right) }, { weight: 1, arbitrary: wrong });
  const call = {
    k: fc.constantFrom("ask", "tell"),
    n: field(3),
    to: field("t1/1"),
    method: field("say"),
    args: field([1]),
  };
  const message = fc.oneof(
    fc.record(call),
    fc.record({ ...call, from: field("chat.north") }),
    fc.record({ ...call, args: fc.array(fc.anything(), { minLength: 15, maxLength: 18 }) }),
    fc.record({ k: fc.constant("answer"), n: field(3), value: fc.anything() }),
    fc.record({ ...call, value: fc.anything(), more: field(1) }, { requiredKeys: ["k"] }),
  );
  const given = (read: (value: unknown) => unknown, value: unknown) => {
    try {
      return read(value);
    } catch (error) {
      return String(error);
    }
  };
  await fc.assert(fc.property(message, (value) => {
    assert.deepEqual(given(readMessage, value), given(readBySchema, value));
  }));
});

test("forwarded peer events are validated by kind and size, and extra fields are dropped", () => {
  const packing = new MessageCodec(cborg, taglib);
  const news = (kind: string, data: Readonly<Record<string, unknown>>) =>
    packing.unpack(packing.pack({ k: "news", kind, data }));
  const role = { peer: "south-1", role: "tracker", epoch: 3, tracker: "south-1" };
  assert.deepEqual(news("peer.role", { ...role, cause: 7 }), {
    k: "news",
    kind: "peer.role",
    data: role,
  });
  for (const epoch of [9e15, 2n ** 60n, -1, "3"]) {
    assert.throws(() => news("peer.role", { ...role, epoch }), { problem: "protocol" });
  }
  assert.throws(() => news("election.lag", { peer: "south-1" }), { problem: "protocol" });
});

test("a greeting proves the passphrase without revealing it, and reports a version mismatch", () => {
  const right = proverOf(secretOf("correct horse battery"))("between us");
  const wrong = proverOf(secretOf("wrong horse battery"))("between us");
  assert.doesNotThrow(() => checkGreeting(greeting(right), [right], "there"));
  assert.throws(() => checkGreeting(greeting(wrong), [right], "there"), { problem: "passphrase" });
  const newer = greeting(wrong);
  newer[7] = PROTOCOL_VERSION + 1;
  assert.throws(
    () => checkGreeting(newer, [right], "there"),
    {
      problem: "version",
      message: new RegExp(
        `version ${
          PROTOCOL_VERSION + 1
        }, but this machine uses version ${PROTOCOL_VERSION}. Update troupe here`,
      ),
    },
  );
  assert.throws(() => checkGreeting(new Uint8Array(40), [right], "there"), { problem: "protocol" });
  assert.throws(() => secretOf("short"), { code: "invalid_option" });
});
