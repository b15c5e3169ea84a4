import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULT, parseModule } from "../../../../src/simulation/testing/virtual/modules/syntax.ts";

test("parseModule() finds a default export whose keywords are separated by comments", () => {
  const sources = [
    "export /* the answer */ default () => 42;",
    "export default // (unnamed)\nfunction /* (no parameters) */ () { return 42; }",
    "export default /* @__NO_SIDE_EFFECTS__ */ function () { return 42; }",
  ];
  for (const source of sources) {
    const { body } = parseModule(source, "module");
    assert.equal(new Function(`${body}\nreturn ${DEFAULT}();`)(), 42, source);
    assert.equal(body.length, source.length);
  }
});
