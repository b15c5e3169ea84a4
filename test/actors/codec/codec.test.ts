import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../support/costly.ts";
import fc from "../../support/fast_check.ts";
import { transfer } from "../../../src/actor.ts";
import { decode } from "../../../src/actors/codec/decode.ts";
import { encode } from "../../../src/actors/codec/encode.ts";

/** What an actor gets of `value`, without a thread between. */
const carried = (value: unknown, moved?: readonly ArrayBuffer[]) =>
  decode(encode(value, "value", undefined, moved), undefined as never);

/** Everything that a receiver can see of `value`, what is the same object twice included. */
function seen(value: unknown): unknown {
  const numbers = new Map<object, number>();
  const look = (part: unknown): unknown => {
    if (typeof part !== "object" || part === null) return Object.is(part, -0) ? "-0" : part;
    if (numbers.has(part)) return { same: numbers.get(part) };
    numbers.set(part, numbers.size);
    const kind = Object.prototype.toString.call(part);
    if (ArrayBuffer.isView(part)) {
      const bytes = new Uint8Array(part.buffer, part.byteOffset, part.byteLength);
      return [kind, part.byteLength < part.buffer.byteLength ? [...bytes] : look(part.buffer)];
    }
    if (part instanceof ArrayBuffer) return [kind, ...new Uint8Array(part)];
    if (part instanceof Map || part instanceof Set) return [kind, ...[...part].map(look)];
    const fields = Object.keys(part).map((key) => [key, look(part[key as never])]);
    const primitive = kind === "[object Object]" ? undefined : part.valueOf();
    return [
      kind,
      (part as { length?: number }).length,
      typeof primitive === "object" ? String(part) : primitive,
      fields,
    ];
  };
  return look(value);
}

/** Values that share and contain one another, of every kind that the platform carries. */
const value = fc.array(
  fc.oneof(
    fc.anything({
      withBigInt: true,
      withBoxedValues: true,
      withDate: true,
      withMap: true,
      withSet: true,
      withSparseArray: true,
      withTypedArray: true,
      withNullPrototype: true,
    }),
    fc.constantFrom(/a(?<b>.)/gi, Object(1n), new DataView(new ArrayBuffer(3))),
    fc.string().map((text) => text.match(/(?<first>.)/u)),
  ),
  { maxLength: 4 },
).map((parts) => {
  const whole: Record<string, unknown> = { parts, again: parts[0] };
  whole["self"] = whole;
  return whole;
});

test("encode() and decode() copy values exactly as structuredClone does", async () => {
  await fc.assert(
    fc.property(value, (sent) => {
      assert.deepEqual(seen(carried(sent)), seen(structuredClone(sent)));
      // An error beside it has everything looked through at the other end, too.
      const beside = carried({ sent, error: new Error("no") }) as { sent: unknown };
      assert.deepEqual(seen(beside.sent), seen(structuredClone(sent)));
    }),
    { numRuns: costly.rounds(300) },
  );
});

test("encode() handles huge sparse arrays and arrays with extra properties", () => {
  const holes = new Array(2 ** 32 - 1);
  holes[7] = "seven";
  const copy = carried({ holes, error: new Error("no") }) as { holes: unknown[] };
  assert.deepEqual([copy.holes.length, Object.keys(copy.holes)], [holes.length, ["7"]]);
  const long = Object.assign(Array.from({ length: 5_000 }, (_, i) => i), { unit: "ms" });
  assert.equal((carried(long) as typeof long).unit, "ms");
});

test("a transfer detaches the buffer immediately and preserves its views", () => {
  const bytes = new Uint8Array([1, 2, 3, 4]);
  const tail = bytes.subarray(2);
  const copy = carried({ bytes, tail }, [bytes.buffer]) as { bytes: Uint8Array; tail: Uint8Array };
  assert.equal(bytes.length, 0);
  assert.deepEqual([[...copy.bytes], [...copy.tail]], [[1, 2, 3, 4], [3, 4]]);
  assert.equal(copy.bytes.buffer, copy.tail.buffer);
});

test("encode() counts the bytes of copied, transferred and partially viewed buffers", () => {
  const size = (value: unknown, moved?: readonly ArrayBuffer[]) =>
    encode(value, "x", undefined, moved).bytes;
  const buffer = () => new ArrayBuffer(4_096);
  assert.equal(size([buffer()]), 4_096 + 8);
  assert.equal(size([new Uint8Array(buffer())]), 4_096 + 8);
  assert.equal(size([new Uint8Array(buffer(), 0, 1_024)]), 1_024 + 8);
  for (const own of [buffer(), buffer()]) assert.equal(size([own], [own]), 4_096 + 8);
  const view = new Uint8Array(buffer());
  assert.equal(size([view], [view.buffer]), 4_096 + 8);
});

test("encode() counts numbers, items, properties and entries", () => {
  const size = (value: unknown) => encode(value, "x", undefined).bytes;
  for (const length of [100, 5_000]) {
    const numbers = Array.from({ length }, (_, index) => index);
    assert.equal(size(numbers), 8 * length);
    assert.equal(size({ ...numbers }), 8 * length);
    assert.equal(size(new Set(numbers)), 8 * length);
    assert.equal(size(new Map(numbers.entries())), 16 * length);
    assert.equal(size(numbers.map((x) => ({ x, isSeen: true }))), 24 * length);
  }
});

test("a proxy of an array is copied whatever its length", () => {
  for (const length of [1_000, 1_001]) {
    const samples = Array.from({ length }, (_, index) => index);
    assert.deepEqual(carried({ samples: new Proxy(samples, {}) }), { samples });
  }
});

test("a resizable buffer stays resizable, and only a view that tracked its length grows", () => {
  for (const isMoved of [false, true]) {
    const buffer = new ArrayBuffer(4, { maxByteLength: 64 });
    const views = [new Uint16Array(buffer), new DataView(buffer), new Uint16Array(buffer, 0, 2)];
    const copy = carried({ buffer, views }, isMoved ? [buffer] : undefined);
    assert.deepEqual([buffer.byteLength, copy.buffer.maxByteLength], [isMoved ? 0 : 4, 64]);
    copy.buffer.resize(10);
    assert.deepEqual(copy.views.map(({ byteLength }) => byteLength), [10, 10, 4]);
  }
});

test("a duplicate transfer or an uncloneable value is rejected without detaching the buffer", () => {
  const buffer = new ArrayBuffer(8);
  assert.throws(() => carried({ buffer }, [buffer, buffer]), { code: "not_cloneable" });
  assert.throws(() => carried({ buffer, no: () => {} }, [buffer]), { code: "not_cloneable" });
  assert.equal(buffer.byteLength, 8);
});

test("a detached buffer is rejected with not_cloneable, whether transferred or copied", () => {
  const view = new Uint8Array(8);
  structuredClone(view.buffer, { transfer: [view.buffer] });
  for (const gone of [view, view.buffer]) {
    assert.throws(() => carried({ gone }, [view.buffer]), { code: "not_cloneable" });
    assert.throws(() => carried({ gone }), { code: "not_cloneable", message: /value\.gone/ });
  }
});

test("a small Buffer is copied without the rest of its pool", () => {
  const small = Buffer.from("secret").subarray(0, 3);
  const { small: copy } = carried({ small }, [small.buffer as ArrayBuffer]) as { small: Buffer };
  assert.deepEqual([copy.buffer.byteLength, small.toString()], [3, "sec"]);
});

test("transfer() names an item that cannot be transferred", () => {
  const view = new Uint8Array(8);
  assert.throws(() => transfer({ view }, [view as never]), {
    code: "invalid_option",
    message: /buffers\[0\].*Pass view\.buffer/,
  });
});

test("a flat message transfers its buffer, unless another field cannot be cloned", () => {
  const forms = [
    (bytes: ArrayBuffer) => [1, bytes, "a"],
    (bytes: ArrayBuffer) => ({ name: "a", bytes, none: undefined }),
    (bytes: ArrayBuffer) => ({ bytes, again: bytes }),
  ];
  for (const form of forms) {
    const { buffer } = Uint8Array.of(1, 2);
    const { value, transfer } = encode(form(buffer), "args", undefined, [buffer]);
    assert.deepEqual([value, buffer.byteLength], [form(Uint8Array.of(1, 2).buffer), 0]);
    assert.ok(Object.values(value as object).includes(transfer[0]));
  }
  const bytes = new ArrayBuffer(2);
  assert.throws(
    () => encode({ bytes, then() {} }, "args", undefined, [bytes]),
    /then is a function/,
  );
  assert.equal(bytes.byteLength, 2);
});

test("a Buffer arrives as a Buffer with its own memory, at any depth", () => {
  const data = Buffer.from("abc");
  const error = Object.assign(new Error("failed"), { data });
  const sent = { list: [data, data], map: new Map([[1, data]]), error, plain: Uint8Array.of(1) };
  const got = carried(sent) as typeof sent;
  data.fill(0);
  assert.deepEqual([...got.list, got.map.get(1), got.error.data].map(String), Array(4).fill("abc"));
  assert.equal(got.list[0], got.list[1]);
  assert.equal(Buffer.isBuffer(got.plain), false);
});
