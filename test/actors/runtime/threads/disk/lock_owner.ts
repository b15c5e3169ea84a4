// Takes the lock of a folder in another process.

import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { moduleUrl } from "../../../../../src/actor.ts";
import { RUNTIME } from "../../../../../src/actors/runtime/mod.ts";

export const FOLDER_LOCK: string = String(moduleUrl(
  "../../../../../src/actors/runtime/threads/disk/folder_lock.ts",
  import.meta.url,
));

interface LockOwner extends AsyncDisposable {
  readonly pid: number;
  /** `locked`, or the message of the error. */
  readonly outcome: string;
}

/** The process blocks its thread after the attempt. Disposing the result kills it. */
export async function lockInOtherProcess(
  folder: string,
  method: "lockRun" | "lockDownloads" = "lockRun",
): Promise<LockOwner> {
  const code = `const locks = await import(${JSON.stringify(FOLDER_LOCK)});
    let outcome = "locked";
    try {
      locks.${method}(${JSON.stringify(folder)});
    } catch (error) {
      outcome = error.message;
    }
    const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    process.stdout.write(outcome, block);`;
  const child = spawn(process.execPath, [RUNTIME === "deno" ? "eval" : "--eval", code]);
  const exited = once(child, "exit");
  const [outcome] = await once(child.stdout, "data");
  return {
    pid: child.pid!,
    outcome: String(outcome),
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await exited;
    },
  };
}
