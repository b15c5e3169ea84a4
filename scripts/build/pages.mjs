// Builds only the scripts and styles of the web UI: `deno task pages`. Deno needs no other build.
import { stop } from "esbuild";
import { mkdirSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import process from "node:process";
import { page } from "./page.mjs";
import { root } from "../files.mjs";

// Build in a temporary folder and then rename, so that a concurrent command never reads a partial
// file.
const aside = `dist/lib/page.${process.pid}`;
try {
  const written = await page(aside);
  const folder = join(root, "dist/lib/page");
  mkdirSync(folder, { recursive: true });
  for (const path of written) renameSync(join(root, path), join(folder, basename(path)));
} finally {
  rmSync(join(root, aside), { recursive: true, force: true });
  await stop();
}
