import assert from "node:assert/strict";
import { test } from "node:test";
import { measureText, shortenNames } from "../../../src/lab/report/text_width.ts";

test("shortenNames() keeps long names distinct and within the width", () => {
  const names = [
    "a",
    ...["west-1", "west-2", "north-1"].map((zone) => `warehouse-europe-${zone}`),
    ...["1", "2", "21"].map((n) => `warehouse-europe-${n}-primary-replica`),
    ...["東京", "大阪"].map((city) => `在庫管理サービス倉庫第一${city}`),
  ];
  const short = shortenNames(names, 120);
  assert.equal(short[0], "a");
  assert.equal(new Set(short).size, names.length, short.join(" "));
  assert.ok(short.every((name) => measureText(name) <= 120), short.join(" "));
  assert.equal(measureText("東京"), measureText("abcd"));
});
