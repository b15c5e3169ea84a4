import assert from "node:assert/strict";
import { test } from "node:test";
import { withDiskErrors } from "../../../../../src/actors/runtime/threads/disk/fs_adapters.ts";

test("a denied runtime permission is reported as EACCES, with the runtime's reason", async () => {
  for (const fields of [{ code: "ERR_ACCESS_DENIED" }, { name: "NotCapable" }]) {
    const refused = withDiskErrors(
      "sync",
      "vote",
      () => Promise.reject(Object.assign(new Error("Use a flag"), fields)),
    );
    await assert.rejects(refused, { code: "EACCES", message: /"vote"\. Use a flag/ });
  }
});
