import assert from "node:assert/strict";
import { test } from "node:test";
import { html } from "../../../src/lab/report/html.ts";

test("html`` escapes the control characters that would make a saved SVG invalid", () => {
  assert.match(html`${"\x1b[31mred\n"}`.text, /^\\[ -~]+\[31mred\n$/);
});
