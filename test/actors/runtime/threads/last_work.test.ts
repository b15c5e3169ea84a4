import assert from "node:assert/strict";
import { test } from "node:test";
import { mayHaveFileOperations } from "../../../../src/actors/runtime/threads/last_work.ts";

test("an exiting thread waits for file operations, and not for timers or sockets", () => {
  const cases: [resources: string[], awaitsUnlisted: boolean, waits: boolean][] = [
    [["Timeout", "FSReqCallback"], false, true],
    [["FSReqPromise"], false, true],
    [["CloseReq"], false, true],
    [["FileHandleCloseReq"], false, true],
    [[], true, true],
    [["Immediate"], true, true],
    [[], false, false],
    [["Immediate", "Timeout"], true, false],
    [["TCPServerWrap", "FSEventWrap"], true, false],
  ];
  for (const [resources, awaitsUnlisted, waits] of cases) {
    assert.equal(mayHaveFileOperations(resources, awaitsUnlisted), waits, `${resources}`);
  }
});
