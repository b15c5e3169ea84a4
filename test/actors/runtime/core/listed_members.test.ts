import assert from "node:assert/strict";
import { test } from "node:test";
import {
  chooseMembers,
  MAX_LISTED_MEMBERS,
} from "../../../../src/actors/runtime/core/listed_members.ts";

function createMember(usage) {
  return {
    cell: { id: "main/1", state: "running", work: { isBlocked: false }, inbox: { size: 0 } },
    usage: { busyMs: 0, handled: 0, dropped: 0, rejected: 0, timeouts: 0, ...usage },
  };
}

for (const loss of ["dropped", "rejected", "timeouts"]) {
  test(`a group lists an idle member with a single loss in ${loss}`, () => {
    const busy = Array.from({ length: MAX_LISTED_MEMBERS }, () => createMember({ busyMs: 9 }));
    const [healthy, lossy] = [createMember({}), createMember({ [loss]: 1 })];
    const listed = chooseMembers(new Set([...busy, healthy, lossy]), [], new Set(), 0);
    assert.deepEqual([listed.has(healthy), listed.has(lossy)], [false, true]);
  });
}

test("a search lists its exact match among many others, whatever its case and spaces", () => {
  const members = Array.from({ length: 3 * MAX_LISTED_MEMBERS }, (_, n) => `user/Ann${n}`)
    .concat("user/Ann").map((name) => {
      const { cell, usage } = createMember({});
      return { cell: { ...cell, name }, usage };
    });
  for (const search of ["user/Ann", "User/ann", "ann "]) {
    assert.ok(chooseMembers(new Set(members), [search], new Set(), 0).has(members.at(-1)), search);
  }
});
