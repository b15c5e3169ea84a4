import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  formatResults,
  listUnsteady,
  replacePart,
  selectRows,
  TABLES,
} from "../../bench/harness/performance_page/tables.ts";
import type { Row } from "../../bench/harness/section.ts";
import { root } from "../root.ts";

const ROWS: readonly Row[] = [
  { name: "ask", value: 2, unit: "µs", reference: { name: "a", value: 4 }, ratios: [0.5] },
  { name: "", value: 2, unit: "µs", reference: { name: "b", value: 1 }, ratios: [3, 1, 1.5] },
  { name: "", value: 2, unit: "µs", reference: { name: "c", value: 2 }, ratios: [1] },
  { name: "tell", value: 1, unit: "µs" },
];

test("the performance page has a part for the machine and for each table, and no other", () => {
  const page = readFileSync(join(root(), "docs/reference/performance.md"), "utf8");
  const parts = [...page.matchAll(/<!-- bench: (\S+) -->/g)].map(([, name]) => name);
  assert.deepEqual(parts.sort(), ["machine", ...TABLES.map(({ section }) => section)].sort());
});

test("a table shows the selected rows, with each of troupe's values once", () => {
  const rows = selectRows({ section: "s", rows: ["ask"], references: ["a", "b"] }, ROWS);
  assert.deepEqual(formatResults(rows).split("\n"), [
    "| Measurement | troupe  | Reference  | Ratio             |",
    "| ----------- | ------- | ---------- | ----------------- |",
    "| Ask         | 2.00 µs | a: 4.00 µs | 0.50×             |",
    "|             |         | b: 1.00 µs | 2.00× (1.00–3.00) |",
  ]);
});

test("a table fails if one of its comparisons was not measured", () => {
  const table = { section: "s", references: ["a", "Erlang"] };
  assert.throws(() => selectRows(table, ROWS), /No result for Erlang/);
});

test("a measurement is unsteady if the rounds of one of its ratios differ more than twofold", () => {
  const select = (references) => selectRows({ section: "s", references }, ROWS);
  assert.deepEqual(listUnsteady(select(undefined)), ["ask"]);
  assert.deepEqual(listUnsteady(select(["a", "c"])), []);
});

test("replacePart() changes only the named part", () => {
  const part = (name: string, text: string): string =>
    `<!-- bench: ${name} -->\n\n${text}\n\n<!-- /bench -->\n`;
  const page = part("machine", "old") + part("machines", "old");
  assert.equal(replacePart(page, "machine", "$&"), part("machine", "$&") + part("machines", "old"));
  assert.throws(() => replacePart(page, "tasks", ""), /no marker/);
});
