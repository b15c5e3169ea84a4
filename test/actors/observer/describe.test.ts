import assert from "node:assert/strict";
import { test } from "node:test";
import { shortenPaths } from "../../../src/actors/observer/describe.ts";
import { describeError } from "../../../src/actors/observer/plain_data.ts";

test("shortenPaths() decodes file URLs, and leaves other text alone", () => {
  const stack = "100%20 file:///50%\n at file:///my%20app/own%20dir/cart.js:3";
  assert.equal(shortenPaths(stack, "/my app"), "100%20 file:///50%\n at own dir/cart.js:3");
});

test("describeError() includes the stacks of inner errors", () => {
  const { stack } = describeError(new AggregateError([new RangeError("first")], "all failed"));
  assert.match(stack!, /all failed[^]*Caused by: RangeError: first/);
});
