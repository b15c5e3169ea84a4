// Errors whose getters do not work on an ordinary `Error`, on each way that an error can take.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import * as cborg from "cborg";
import * as taglib from "cborg/taglib";
import { actor, reviveError } from "../../../src/actor.ts";
import { decode } from "../../../src/actors/codec/decode.ts";
import { encode } from "../../../src/actors/codec/encode.ts";
import { MessageCodec } from "../../../src/distributed/net/messages.ts";
import { encodeRefusal, replay } from "../../../src/keys/state/outcomes.ts";
import { simulate } from "../../../src/testing.ts";

class Declined extends Error {
  readonly #details = { name: "CardDeclined", code: "declined", status: 402 };
  readonly amounts = [3, 4];

  override get name(): string {
    return this.#details.name;
  }

  get code(): string {
    return this.#details.code;
  }

  get status(): number {
    return this.#details.status;
  }

  get distinctAmounts(): Set<number> {
    return new Set(this.amounts);
  }
}
class Expired extends DOMException {}
class Wrapper extends Error {
  static created = 0;

  get wrapped(): Wrapper {
    Wrapper.created++;
    return new Wrapper("failed", { cause: this });
  }
}
class Attempt extends Error {
  readonly #number: number;

  constructor(number: number) {
    super("failed");
    this.#number = number;
  }

  get number(): number {
    return this.#number;
  }

  get next(): Attempt {
    return new Attempt(this.#number + 1);
  }

  get reason(): Declined {
    return new Declined(this.message);
  }
}
class HttpError extends Error {
  readonly response = { status: 503, json() {} };

  get status(): number {
    return this.response.status;
  }

  get hint(): string | undefined {
    return Reflect.get(this, "details")?.hint;
  }
}
reviveError({ Attempt, Declined, Expired, HttpError, Wrapper });

const codec = new MessageCodec(cborg, taglib);
const COPIES = {
  "between threads": (error) => decode(structuredClone(encode(error, "error", undefined))),
  "between machines": (error) => codec.unpack(codec.pack({ k: "failed", n: 1, error })).error,
  "in a saved outcome"(error) {
    try {
      replay("id", {}, encodeRefusal({}, error));
    } catch (copy) {
      return copy;
    }
  },
};

for (const [way, copyOf] of Object.entries(COPIES)) {
  describe(way, () => {
    it("a DOMException keeps its class, name and code", () => {
      for (const type of [DOMException, Expired]) {
        const copy = copyOf(new type("too late", "TimeoutError"));
        assert.equal(copy.constructor, type);
        assert.deepEqual([copy.name, copy.message, copy.code], ["TimeoutError", "too late", 23]);
        assert.deepEqual(Object.keys(copyOf(copy)), Object.keys(copy));
      }
    });

    it("the name, message and code of a DOMException can be changed", () => {
      const changes = { name: "SaveError", message: "while saving", code: "not_saved" };
      const { name, message, code } = copyOf(Object.assign(copyOf(new Expired()), changes));
      assert.deepEqual({ name, message, code }, changes);
    });

    it("a getter without a value follows a field that the receiver sets", () => {
      const copy = copyOf(new HttpError());
      copy.details = { hint: "retry" };
      assert.equal(copy.hint, "retry");
    });

    it("a getter that creates further errors is not followed", () => {
      Wrapper.created = 0;
      assert.ok(copyOf(new Wrapper()).wrapped instanceof Wrapper);
      assert.ok(Wrapper.created < 10, `${Wrapper.created} errors`);
    });

    it("a getter that creates further errors from a private field is followed once", () => {
      const copy = copyOf(new Attempt(1));
      assert.equal(copy.number, 1);
      // An outcome keeps only the values that are JSON.
      if (way === "in a saved outcome") return;
      assert.ok(copy.next instanceof Attempt);
      assert.throws(() => copy.next.next, TypeError);
      assert.equal(copy.reason.status, 402);
    });

    it("a getter keeps its value if the field that it reads cannot be copied", () => {
      assert.equal(copyOf(new HttpError()).status, 503);
    });

    it("a registered class keeps the values of getters that read private fields", () => {
      const copy = copyOf(copyOf(new Declined("no funds")));
      assert.ok(copy instanceof Declined);
      assert.deepEqual([copy.name, copy.code, copy.status], ["CardDeclined", "declined", 402]);
      copy.amounts.push(5);
      assert.deepEqual(copy.distinctAmounts, new Set([3, 4, 5]));
    });

    // A saved outcome keeps only the fields that are JSON.
    if (way === "in a saved outcome") return;

    it("a SuppressedError keeps its class and its two errors", () => {
      const error = new SuppressedError(
        new RangeError("close"),
        AbortSignal.abort().reason,
        "both",
      );
      const copy = copyOf(error);
      assert.ok(copy instanceof SuppressedError);
      assert.ok(copy.error instanceof RangeError && copy.suppressed instanceof DOMException);
      assert.deepEqual(Object.keys(copy), []);
    });
  });
}

for (const error of [new DOMException("too late", "TimeoutError"), new Declined("no funds")]) {
  it(`a call to an actor that has exited with a ${error.name} reports that error`, async () => {
    await using world = await simulate({ seed: 1 });
    const start = actor((ctx) => ({ exit: () => ctx.stop({ kind: "error", error }) }));
    const ref = await world.system.spawn(start, undefined, { placement: "thread" });
    ref.tell.exit();
    await world.system.down(ref);
    const { reason } = await ref.ask.exit().catch((noProc) => noProc);
    assert.ok(reason.error instanceof error.constructor);
    assert.deepEqual([reason.error.name, reason.error.code], [error.name, error.code]);
  });
}
