// Releases up to 0.4.0 read only the `rows`, `vacant` and `tombstones` of a page of changes.

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type Announcement,
  Catalogue,
  changesSince,
  readChanges,
} from "../../../../src/p2p/sharing/mod.ts";

const fileId = "1".repeat(64);
const origin = { by: "share", n: 1 };

test("a page of changes offers an older follower a placeholder for an unportable name", () => {
  const catalogue = new Catalogue();
  const announce = (version: number, changes: Partial<Announcement>) =>
    catalogue.apply({ peerId: "a-1", incarnation: 1, version, add: [], remove: [], ...changes });
  const names = ["d/R.E.M.", "d/R.E.M./song", "d/list"];
  announce(1, {
    full: true,
    add: names.map((name) => ({ name, size: 1, fileId, origin })),
    tombstones: [
      { name: "d/aux.c", origin, deletedAt: 1 },
      { name: "d/deleted", origin, deletedAt: 1 },
      { name: "d/moved", origin, deletedAt: 1, isUnportableMove: true },
    ],
  });
  const page = changesSince(catalogue, "id", "d/", "");
  const { holdings, tombstones } = readChanges(page);
  assert.deepEqual(holdings.map(({ record }) => record.name).sort(), names);
  assert.equal(tombstones.length, 3);

  const [placeholder, ...others] = JSON.parse(page.rows).map(([, row]: unknown[]) => row);
  assert.match(placeholder.join(), /^d\/refused-\w+,.*,refused,.*ends in a dot.*,d\/R\.E\.M\.$/);
  assert.deepEqual(others.map(([name]: string[]) => name), ["d/list"]);
  assert.deepEqual(JSON.parse(page.tombstones).map(([name]: string[]) => name), ["d/deleted"]);

  announce(2, { remove: ["d/R.E.M."] });
  assert.ok(changesSince(catalogue, "id", "d/", page.cursor).vacant.includes(placeholder[0]));
});
