import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { costly } from "../../../support/costly.ts";
import fc from "../../../support/fast_check.ts";
import type { Envelope } from "../../../../src/actors/codec/envelope.ts";
import type { ActorId } from "../../../../src/actors/mod.ts";
import { isPlain, Packer, unpack } from "../../../../src/actors/runtime/threads/packing.ts";

const id = fc.constantFrom("main/1", "t1/2", "t2/3") as fc.Arbitrary<ActorId>;
const method = fc.constantFrom("add", "get");
const args = fc.array(fc.oneof(fc.integer(), fc.string(), fc.constant(undefined), fc.object()));
const meta = fc.constantFrom(undefined, { trace: "a" }, { trace: "b" });
const chain = fc.constantFrom(undefined, ["main/1"], ["t1/2", "main/1"]) as fc.Arbitrary<
  readonly ActorId[] | undefined
>;
const coded = fc.boolean();
const number = fc.nat();
const index = fc.option(fc.integer({ min: 1, max: 4 }), { nil: undefined });

const envelope: fc.Arbitrary<Envelope> = fc.oneof(
  fc.record({
    kind: fc.constant("ask" as const),
    to: id,
    id: number,
    method,
    args,
    coded,
    cost: fc.integer({ min: 1, max: 1_000_000 }),
    left: fc.oneof(fc.constant(Infinity), fc.double({ min: 0, noNaN: true })),
    meta,
    chain,
  }),
  fc.record({
    kind: fc.constant("tell" as const),
    to: id,
    method,
    args,
    coded,
    cost: fc.integer({ min: 1, max: 1_000_000 }),
    meta,
    index,
  }),
  fc.record({
    kind: fc.constant("reply" as const),
    id: number,
    value: fc.anything(),
    coded,
    failed: fc.boolean(),
  }),
  fc.record({ kind: fc.constant("cancel" as const), to: id, id: number }),
);

/** As most are: numbers, texts and the like. */
const part = fc.oneof(fc.integer(), fc.string(), fc.boolean(), fc.constant(null));
const bare = {
  to: id,
  method,
  args: fc.array(part),
  coded,
  cost: fc.integer({ min: 1, max: 1_000_000 }),
  meta: fc.constant(undefined),
};
const left = fc.integer({ min: 0 });
const plain: fc.Arbitrary<Envelope> = fc.oneof(
  fc.record({ kind: fc.constant("tell" as const), index, ...bare }),
  fc.record({
    kind: fc.constant("ask" as const),
    id: number,
    left,
    chain,
    ...bare,
  }),
  fc.record({
    kind: fc.constant("reply" as const),
    id: number,
    value: fc.oneof(part, fc.constant(undefined)),
    coded,
    failed: fc.boolean(),
  }),
);

describe("a packed batch", () => {
  it("survives a JSON round trip if it holds only plain values", async () => {
    await fc.assert(fc.property(fc.array(plain, { minLength: 1 }), (batch) => {
      const packer = new Packer();
      for (const each of batch) packer.add(each);
      const packed = packer.take();
      assert.ok(packed.every(isPlain));
      assert.deepEqual(unpack(JSON.parse(JSON.stringify(packed))), structuredClone(batch));
    }));
  });

  it("counts as plain only if JSON preserves every value", () => {
    for (const part of [undefined, NaN, Infinity, -0, 1n, {}, [], new Date(0), new Map()]) {
      assert.equal(isPlain(part), false, String(part));
    }
    const plain = ["", "\ud800", "\u2028", 0, 1e-300, -5.25, 2 ** 53, true, false, null];
    assert.deepEqual(JSON.parse(JSON.stringify(plain.filter(isPlain))), plain);
  });

  it("unpacks to the same envelopes in the same order, across consecutive batches", async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(envelope)), (batches) => {
        const packer = new Packer();
        for (const batch of batches) {
          for (const each of batch) packer.add(each);
          assert.deepEqual(unpack(structuredClone(packer.take())), structuredClone(batch));
          assert.ok(packer.empty);
        }
      }),
      { numRuns: costly.rounds(100) },
    );
  });

  it("is rejected if it is malformed", () => {
    assert.throws(() => unpack([99]), {
      name: "TypeError",
      message: /unknown entry kind at index 0/,
    });
    assert.throws(() => unpack([2, 2, 0]), { name: "TypeError", message: /names no target/ });
  });
});
