import assert from "node:assert/strict";
import { test } from "node:test";
import { shortenPaths } from "../../../src/actors/observer/describe.ts";

test("shortenPaths() decodes file URLs, and leaves other text alone", () => {
  const stack = "100%20 file:///50%\n at file:///my%20app/own%20dir/cart.js:3";
  assert.equal(shortenPaths(stack, "/my app"), "100%20 file:///50%\n at own dir/cart.js:3");
});
