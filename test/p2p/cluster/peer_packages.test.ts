import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { test } from "node:test";

/** Returns the packages that importing `entry` loads, without those of dynamic imports. */
function packagesOf(entry: URL): Set<string> {
  const modules = new Set([entry.href]);
  const packages = new Set<string>();
  for (const module of modules) {
    const source = readFileSync(new URL(module), "utf8");
    for (const [, name] of source.matchAll(/^(?:import|export) (?!type )[^;]*?from "(.+)";$/gm)) {
      if (name.startsWith(".")) modules.add(new URL(name, module).href);
      else if (!name.startsWith("node:")) packages.add(/^(@.+?\/)?[^/]+/.exec(name)[0]);
    }
  }
  return packages;
}

test("a cluster imports every package of its peers, so that Deno downloads none in a peer", () => {
  // The built test is one folder deeper, in dist/.
  const root = ["../../../", "../../../../"].map((path) => new URL(path, import.meta.url))
    .find((url) => existsSync(new URL("deno.json", url)));
  const start = new URL("src/p2p/cluster/start_cluster.ts", root);
  const loaded = packagesOf(start);
  for (const [, name] of readFileSync(start, "utf8").matchAll(/import\("(\w.*?)"\)/g)) {
    loaded.add(name);
  }
  const needed = packagesOf(new URL("workers/peer_thread.ts", root));
  assert.ok(needed.size > 0);
  assert.deepEqual([...needed].filter((name) => !loaded.has(name)), []);
});
