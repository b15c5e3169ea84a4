import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { RUNTIME } from "../../../../src/actors/runtime/core/platform.ts";
import { moduleUrl } from "../../../../src/actors/runtime/threads/portability.ts";
import type { ThreadScript } from "../../../../src/actors/runtime/threads/thread_script.ts";
import {
  collectCodeCache,
  scriptOf,
} from "../../../../src/actors/runtime/threads/thread_script.ts";
import { tempDir } from "../../../support/temp_dir.ts";

test("one thread at a time is asked for the code cache, and later threads receive it", () => {
  const entry = pathToFileURL("/nowhere/some_thread.js");
  const start = () => {
    const worker = new EventEmitter();
    const script = scriptOf(entry);
    collectCodeCache(worker as unknown as Worker, script);
    return { worker, script };
  };
  const first = start();
  assert.deepEqual([first.script.gives, start().script.gives], [true, false]);
  first.worker.emit("exit");
  const next = start();
  assert.equal(next.script.gives, true, "the first one ended without an answer");
  next.worker.emit("message", Uint8Array.of(1, 2));
  const { gives, compiled } = start().script;
  assert.deepEqual([gives, [...compiled ?? []]], [false, [1, 2]]);
});

test("a script behaves the same when it runs from the code cache", {
  skip: RUNTIME !== "node" && "only Node runs scripts",
}, async () => {
  await using dir = await tempDir();
  const file = `${dir.path}/hello.cjs`;
  writeFileSync(
    file,
    `const { parentPort } = require("node:worker_threads");
     setInterval(() => {}, 1_000);
     module.import("node:path").then(({ basename }) => parentPort.postMessage(basename(__filename)));`,
  );
  const run = async (script: Omit<ThreadScript, "file">) => {
    const entry = new URL(
      "compiled.cjs",
      moduleUrl("../../../../workers/thread.ts", import.meta.url),
    );
    // Without source maps, which make it a module like others.
    const worker = new Worker(entry, { execArgv: [], workerData: { script: { file, ...script } } });
    worker.postMessage("you are somebody's");
    const heard = [];
    for await (const [message] of on(worker, "message")) {
      heard.push(message);
      if (heard.length === (script.gives ? 2 : 1)) break;
    }
    await worker.terminate();
    return heard;
  };
  const [said, compiled] = await run({ gives: true });
  assert.equal(said, "hello.cjs");
  assert.deepEqual(await run({ gives: false, compiled }), ["hello.cjs"]);
});
