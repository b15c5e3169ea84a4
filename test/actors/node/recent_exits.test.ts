import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { exitSummary, RecentExits } from "../../../src/actors/node/recent_exits.ts";
import type { ExitReason, NodeId } from "../../../src/actors/mod.ts";
import { describeReason, NoProcError } from "../../../src/actors/mod.ts";

const node = "t1" as NodeId;

/** An error with all that can hang on one. */
function heavy(): Error {
  const error = new NoProcError("x", "m", { kind: "killed" }, "no");
  return Object.assign(error, { cause: new Error("why"), bytes: new Uint8Array(1_000) });
}

describe("a cached exit reason", () => {
  const reasons: readonly ExitReason[] = [
    { kind: "normal" },
    { kind: "killed" },
    { kind: "noproc" },
    { kind: "shutdown" },
    { kind: "shutdown", detail: "enough" },
    { kind: "error", error: new RangeError("as planned") },
    { kind: "nodedown", node },
    { kind: "nodedown", node, cause: new TypeError("thread") },
  ];
  for (const reason of reasons) {
    it(`keeps its description: ${describeReason(reason)}`, () => {
      const remembered = exitSummary(reason);
      assert.equal(remembered.kind, reason.kind);
      assert.equal(describeReason(remembered), describeReason(reason));
    });
  }

  it("keeps an error's class, name, message and code, and nothing else", () => {
    const error = heavy();
    const remembered = exitSummary({ kind: "error", error });
    assert.ok(remembered.kind === "error");
    const { error: brief } = remembered;
    assert.ok(brief instanceof NoProcError);
    assert.deepEqual(
      [brief.name, brief.message, brief.code],
      [error.name, error.message, "noproc"],
    );
    assert.deepEqual(Object.keys(brief), ["code"]);
    assert.equal(brief.cause, undefined);
    assert.ok(!brief.stack?.includes(" at "), brief.stack);
  });

  it("keeps the code of an error whose class has it as a getter", () => {
    class Lazy extends Error {
      get code(): string {
        return "lazy";
      }
    }
    const remembered = exitSummary({ kind: "error", error: new Lazy("later") });
    assert.ok(remembered.kind === "error");
    assert.equal((remembered.error as Lazy).code, "lazy");
  });

  it("does not change the original error or disable later stack traces", () => {
    const error = heavy();
    const { stack, cause } = error;
    exitSummary({ kind: "error", error });
    assert.deepEqual([error.stack, error.cause], [stack, cause]);
    assert.match(new Error("later").stack ?? "", / at /);
  });

  it("is evicted after 256 newer exits", () => {
    const obituaries = new RecentExits<NodeId>();
    const nth = (n: number): NodeId => `t${n}` as NodeId;
    for (let n = 0; n <= 256; n++) obituaries.set(nth(n), { kind: "killed" });
    assert.equal(obituaries.get(nth(0)), undefined);
    assert.deepEqual(obituaries.get(nth(1)), { kind: "killed" });
    assert.ok(obituaries.has(nth(256)));
  });
});
