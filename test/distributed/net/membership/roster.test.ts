import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "../../../support/fast_check.ts";
import { MEMBER_LIST_SCHEMA } from "../../../../src/distributed/net/messages.ts";
import type { MemberList } from "../../../../src/distributed/net/membership/roster.ts";
import {
  EMPTY_MEMBER_LIST,
  MAX_ABSENT_HOURS,
  MAX_MACHINES,
  MAX_VERSION,
  Roster,
} from "../../../../src/distributed/net/membership/roster.ts";

const name = fc.constantFrom("a", "b", "c");
const key = fc.constantFrom("k1", "k2");
const version = fc.nat(3);
const known: fc.Arbitrary<MemberList> = fc.record({
  network: fc.constantFrom("one", "another", undefined),
  cards: fc.array(
    fc.record({
      name,
      key,
      version,
      voters: fc.nat(1),
      addresses: fc.subarray(["x:1", "y:1"]),
      left: fc.boolean(),
      absentHours: fc.constantFrom(0, 1, MAX_ABSENT_HOURS),
    }).map((card) => ({ ...card, key: `${card.name} ${card.key}` })),
  ),
  bans: fc.array(fc.record({ name, key, version })),
  pins: fc.array(fc.record({ name, version, votes: fc.constantFrom(true, false, undefined) })),
});

function cardOf(name: string, left: boolean = false) {
  return { name, left, key: name, addresses: [], version: 1 };
}

test("rosters converge regardless of the order and number of deliveries", async () => {
  const heard = (parts: readonly MemberList[]) => {
    const roster = new Roster("self", EMPTY_MEMBER_LIST);
    for (const part of parts) roster.merge(part);
    return JSON.stringify(["a", "b", "c"].map((name) => [
      roster.network,
      roster.record(name),
      roster.all.bans.find((ban) => ban.name === name),
      roster.all.pins.find((pin) => pin.name === name),
    ]));
  };
  await fc.assert(fc.property(fc.array(known), (parts) => {
    assert.equal(heard([...parts].reverse().concat(parts)), heard(parts));
  }));
});

test("a machine's own member record replaces the records that other machines sent for it", async () => {
  await fc.assert(fc.property(known, (rumours) => {
    const [own, other] = [new Roster("a", EMPTY_MEMBER_LIST), new Roster("z", EMPTY_MEMBER_LIST)];
    const card = { key: "mine", addresses: ["here:1"] };
    own.publish(card);
    for (const roster of [own, other]) roster.merge(rumours);
    own.publish(card);
    other.merge(own.all);
    assert.deepEqual(
      { ...other.record("a"), version: 0 },
      { name: "a", ...card, left: false, version: 0 },
    );
    assert.equal(own.publish(card), false);
  }));
});

test("a renamed machine's record replaces its old record, which cannot return", () => {
  const before = { ...EMPTY_MEMBER_LIST, cards: [{ ...cardOf("desk"), version: 7 }] };
  const [own, other] = [new Roster("office", before), new Roster("z", before)];
  own.publish({ key: "desk", addresses: [] });
  other.merge(own.all);
  other.merge(before);
  assert.deepEqual(other.others.map(({ name }) => name), ["office"]);
});

test("a ban with the highest valid version can be lifted for good", () => {
  const banned = { ...EMPTY_MEMBER_LIST, bans: [{ name: "desk", version: MAX_VERSION - 1 }] };
  const [own, other] = [new Roster("a", banned), new Roster("z", banned)];
  own.setBans([]);
  other.merge(MEMBER_LIST_SCHEMA.parse(own.all));
  other.merge(banned);
  other.setBans([{ name: "desk" }]);
  assert.deepEqual([other.refused, MEMBER_LIST_SCHEMA.safeParse(other.all).success], [[], true]);
});

test("a full roster drops a machine that has left to make room for a new one", () => {
  const cards = Array.from({ length: MAX_MACHINES }, (_, i) => cardOf(`m${i}`, i === 5));
  const roster = new Roster("m0", { ...EMPTY_MEMBER_LIST, cards });
  roster.merge({ ...EMPTY_MEMBER_LIST, cards: [cardOf("new"), cardOf("newer")] });
  assert.deepEqual(["m5", "new", "newer"].map((name) => roster.record(name)?.name), [
    undefined,
    "new",
    undefined,
  ]);
});

test("a member expires after 30 days of absence, however many machines count the hours", () => {
  const before = { ...EMPTY_MEMBER_LIST, cards: ["a", "b", "old"].map((name) => cardOf(name)) };
  const [a, b] = [new Roster("a", before), new Roster("b", before)];
  let hours = -1;
  for (; a.record("old") !== undefined; hours++) {
    for (const [one, other] of [[a, b], [b, a]] as const) {
      one.countAbsentHour(["a", "b"]);
      assert.deepEqual(other.merge(one.takeChanges() ?? EMPTY_MEMBER_LIST), []);
    }
    assert.ok(hours < 1_000, "the record never expires");
  }
  assert.equal(hours, 30 * 24);
  b.merge(before);
  assert.deepEqual(b.others.map(({ name }) => name), ["a"]);

  const old = new Roster("old", before);
  old.merge(MEMBER_LIST_SCHEMA.parse(b.all));
  old.publish({ key: "old", addresses: [] });
  b.merge(old.all);
  assert.deepEqual(b.others.map(({ name }) => name), ["a", "old"]);
});
