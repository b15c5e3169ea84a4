import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import type { Known } from "../../src/net/roster.ts";
import { MOST_MACHINES, NOBODY, Roster } from "../../src/net/roster.ts";

const name = fc.constantFrom("a", "b", "c");
const key = fc.constantFrom("k1", "k2");
const version = fc.nat(3);
const known: fc.Arbitrary<Known> = fc.record({
  cards: fc.array(fc.record({
    name,
    key,
    version,
    network: fc.constantFrom("one", "one", "another"),
    addresses: fc.subarray(["x:1", "y:1"]),
    left: fc.boolean(),
  })),
  bans: fc.array(fc.record({ name, key, version })),
});

test("machines end with one roster, in whatever order and however often they hear its parts", () => {
  const heard = (parts: readonly Known[]) => {
    const roster = new Roster("self", NOBODY);
    for (const part of parts) roster.take(part, "one");
    return JSON.stringify(["a", "b", "c"].map((name) => [
      roster.card(name),
      roster.all.bans.find((ban) => ban.name === name),
    ]));
  };
  fc.assert(fc.property(fc.array(known), (parts) => {
    assert.equal(heard([...parts].reverse().concat(parts)), heard(parts));
  }));
});

test("what a machine says of itself wins over whatever was said of it", () => {
  fc.assert(fc.property(known, (rumours) => {
    const [own, other] = [new Roster("a", NOBODY), new Roster("z", NOBODY)];
    const card = { key: "mine", network: "one", addresses: ["here:1"] };
    own.say(card);
    for (const roster of [own, other]) roster.take(rumours, "one");
    own.say(card);
    other.take(own.of("one"), "one");
    assert.deepEqual({ ...other.card("a"), version: 0 }, {
      name: "a",
      ...card,
      left: false,
      version: 0,
    });
    assert.equal(own.say(card), false);
  }));
});

test("a full roster forgets one that has left for one that comes", () => {
  const card = (name: string, left: boolean) => ({
    name,
    left,
    key: name,
    network: "one",
    addresses: [],
    version: 1,
  });
  const cards = Array.from({ length: MOST_MACHINES }, (_, i) => card(`m${i}`, i === 5));
  const roster = new Roster("m0", { cards, bans: [] });
  roster.take({ cards: [card("new", false), card("newer", false)], bans: [] }, "one");
  assert.deepEqual(["m5", "new", "newer"].map((name) => roster.card(name)?.name), [
    undefined,
    "new",
    undefined,
  ]);
});
