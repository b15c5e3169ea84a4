import assert from "node:assert/strict";
import { test } from "node:test";
import { assertLinearizable, type NotLinearizableError, register } from "../../../src/testing.ts";

test("a stale read contradicts the write that it missed, however many reads came between", () => {
  const call = (begin: number, name: string, args: number[], answer?: number) => (
    { client: "Ada", name, args, begin, end: begin + 1, answer }
  );
  const reads = Array.from({ length: 40 }, (_, i) => call(10 + 2 * i, "read", [], 2));
  const history = [call(0, "write", [1]), call(2, "read", [], 1), call(4, "write", [2]), ...reads];
  const listContradicted = (answer: number): number[] => {
    try {
      assertLinearizable([...history, call(100, "read", [], answer)], register(0));
      return [];
    } catch (error) {
      return (error as NotLinearizableError).contradicted.map(({ begin }) => begin);
    }
  };
  assert.deepEqual(listContradicted(1), [4, 88]);
  assert.deepEqual(listContradicted(7), [88], "a value that nobody wrote");
});
