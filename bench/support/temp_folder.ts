import { rmSync } from "node:fs";
import { mkdtemp, realpath } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Creates a temporary folder that is deleted when the result is disposed. */
export async function tempFolder(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await realpath(await mkdtemp(join(tmpdir(), "troupe-bench-")));
  return {
    path,
    [Symbol.asyncDispose]: () => {
      // For thousands of files, the synchronous removal is several times faster.
      rmSync(path, { recursive: true, force: true, maxRetries: 5 });
      return Promise.resolve();
    },
  };
}
