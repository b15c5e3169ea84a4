// Loads the bundled scripts and styles of the web UI. A build includes them. When troupe runs from
// its TypeScript sources, they are bundled on demand.

import { execFile } from "node:child_process";
import { existsSync, readdirSync, statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { TroupeError } from "../../actors/mod.ts";
import { RUNTIME } from "../../actors/runtime/core/platform.ts";
import { moduleUrl } from "../../actors/runtime/threads/portability.ts";

const FROM_SOURCES = import.meta.url.endsWith(".ts");
const ROOT = new URL("../../../", import.meta.url);
const ASSETS_URL = FROM_SOURCES
  ? new URL("dist/lib/page/", ROOT)
  : moduleUrl("../../../lib/page/", import.meta.url);
/** The bundler creates this file last, so its modification time is the bundle's build time. */
const LAST_WRITTEN_ASSET = "stories.json";
/** The time limit for bundling the assets, including the download of the bundler. */
const BUILD_TIMEOUT_MS = 180_000;

/**
 * The web UI's scripts are missing and could not be built. Run `npm ci && npm run build`, or `deno
 * task pages`, in a clone of troupe.
 */
class NoPageError extends TroupeError {
  readonly code = "usage";
  readonly hint =
    `Run ${RUNTIME === "deno" ? "deno task pages" : "npm ci && npm run build"} once in a clone ` +
    "of troupe";
}

/** The one on-demand build of this process. Resolves with the error if the build failed. */
let onDemandBuild: Promise<unknown> | undefined;

/**
 * Reads the bundled web UI assets with the given file names, and returns their contents in order.
 *
 * @throws NoPageError if the assets are missing and cannot be built, for example without permission
 * to run a subprocess
 */
export async function readPageAssets<const N extends readonly string[]>(
  ...names: N
): Promise<{ readonly [name in keyof N]: string }> {
  let failure: unknown;
  if (FROM_SOURCES) {
    onDemandBuild ??= buildIfStale().catch((error) => error);
    failure = await onDemandBuild;
  }
  try {
    const texts = names.map((name) => readFile(new URL(name, ASSETS_URL), "utf8"));
    return await Promise.all(texts) as { readonly [name in keyof N]: string };
  } catch (error) {
    throw new NoPageError("The web UI's scripts have not been built", { cause: failure ?? error });
  }
}

/**
 * Rebuilds the web UI's bundles if a source file is newer than the last build. Does nothing if the
 * build script is missing.
 */
async function buildIfStale(): Promise<void> {
  const root = fileURLToPath(ROOT);
  const script = join(root, "scripts", "build", "pages.mjs");
  if (!existsSync(script)) return;
  const since =
    statSync(new URL(LAST_WRITTEN_ASSET, ASSETS_URL), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const sources = [
    join(root, "src"),
    ...["experiments", "outages"].map((name) => join(root, "examples", name)),
  ];
  if (!sources.some((folder) => hasNewerFile(folder, since))) return;
  // Unlike `deno run`, a task also downloads the packages that only the browser imports.
  const args = RUNTIME === "deno" ? ["task", "pages"] : [script];
  await promisify(execFile)(process.execPath, args, { cwd: root, timeout: BUILD_TIMEOUT_MS });
}

/** Whether any file under `folder` was modified after `since`, a Unix time in milliseconds. */
function hasNewerFile(folder: string, since: number): boolean {
  return readdirSync(folder, { withFileTypes: true }).some((entry) => {
    const path = join(folder, entry.name);
    return entry.isDirectory() ? hasNewerFile(path, since) : statSync(path).mtimeMs > since;
  });
}
