import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { actor, createSystem } from "../../../src/actor.ts";
import { isBulk } from "../../../src/actors/codec/direct_post.ts";

class Money {
  #cents = 450;
  get cents() {
    return this.#cents;
  }
}

class ZonedDate extends Date {
  zone = "Asia/Tokyo";
}

async function echo(value) {
  await using system = await createSystem({ runtime: "simulation", seed: 1 });
  return await (await system.spawn(actor(() => ({ echo: (value) => value })))).ask.echo(value);
}

const withField = (value) => Object.assign(value, { field: 1 });

const REFUSED = {
  "an instance with only private fields": new Money(),
  "an instance of a subclass with only private fields": new (class extends Money {})(),
  "a Date with a field": new ZonedDate(0),
  "a RegExp with a field": withField(/a/),
  "a Blob with a field": withField(new Blob(["a"])),
  "a URL with a field": withField(new URL("https://example.invalid/")),
  "a promise with a field": withField(Promise.resolve()),
};

for (const [title, price] of Object.entries(REFUSED)) {
  test(`a message with ${title} is refused`, async () => {
    await assert.rejects(echo({ price }), { code: "not_cloneable", message: /args\[0\]\.price/ });
  });
}

test("a File arrives with its name, or is refused", async () => {
  const result = await echo(new File(["a"], "a.txt")).catch((error) => error);
  assert.ok(result.code === "not_cloneable" || result.name === "a.txt");
});

test("an instance arrives if its content is in its fields", async () => {
  class Decimal {
    digits = [4, 5];
    get [Symbol.toStringTag]() {
      return "Decimal";
    }
  }
  const values = [new (class {})(), runInNewContext("({})"), withField(new Money()), new Decimal()];
  assert.deepEqual(await echo(values), [{}, {}, { field: 1 }, { digits: [4, 5] }]);
});

test("a large message does not bypass the check of its dates", () => {
  const rows = (date) => Array.from({ length: 1_000 }, () => ({ date }));
  assert.deepEqual([isBulk(rows(new Date(0))), isBulk(rows(new ZonedDate(0)))], [true, false]);
});
