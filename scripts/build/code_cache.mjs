// Runs a small cluster briefly and saves the V8 code cache of its thread scripts, so that later
// clusters start without compiling them: `node scripts/build/code_cache.mjs`.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { root } from "../files.mjs";

/**
 * Imports a module from dist/src/, without types.
 * @param {string} path
 * @returns {Promise<any>}
 */
const importBuilt = async (path) =>
  await import(new URL(`../../dist/src/${path}`, import.meta.url).href);
const { createCluster } = await importBuilt("p2p/cluster/mod.js");
const { compiledCode } = await importBuilt("actors/runtime/threads/thread_script.js");

const folder = mkdtempSync(join(tmpdir(), "troupe-build-"));
try {
  const cluster = await createCluster({ peers: 2, folder: join(folder, "run") });
  await cluster.tracker();
  for (const name of ["peer_thread", "registry_thread"]) {
    const file = join(root, "dist", "workers", `${name}.cjs`);
    // The cache is saved only after a thread has run for a while.
    while (compiledCode(file) === undefined) await setTimeout(20);
  }
  await cluster.close();
} finally {
  rmSync(folder, { recursive: true, force: true });
}
