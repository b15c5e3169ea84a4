// Has threads load TypeScript by tsx where the program runs under that: on many versions of Node it
// serves the main thread alone.

import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { type Exports, importModule } from "../core/import_module.ts";
import { NODE_FLAGS } from "./platform.ts";

/** The loader of tsx in a flag: as its command names it, or as people do after `--import`. */
const IN_FLAG = /^(?:--import=)?"?(tsx|tsx\/esm|.*\/tsx\/dist\/loader\.mjs)"?$/;

const KEY = "troupe.tsx";

/** From where tsx is found; undefined where the program does not run under it. */
const BASE: string | undefined = getEnvironmentData(KEY) as string | undefined ?? baseInFlags();

// A thread may have other flags and another environment than the one that starts it.
if (BASE !== undefined) setEnvironmentData(KEY, BASE);

function baseInFlags(): string | undefined {
  const loader = NODE_FLAGS.map((flag) => IN_FLAG.exec(flag)?.[1]).find(Boolean);
  if (loader === undefined) return undefined;
  return loader.startsWith("file:") ? loader : join(process.cwd(), "/");
}

let registered: Promise<void> | undefined;

/** Imports the module of an actor into a thread, as the main thread would. */
export async function importInThread(url: string): Promise<Exports> {
  // A module that needs no tsx loads without it, and one that does says so.
  if (BASE !== undefined) await (registered ??= register(BASE).catch(() => {}));
  return await importModule(url);
}

async function register(base: string): Promise<void> {
  const load = process.getBuiltinModule("node:module").createRequire(base);
  load("tsx/cjs/api").register();
  // The form of this one that `require` finds does not find its own hooks.
  const api = new URL("esm/api/index.mjs", pathToFileURL(load.resolve("tsx")));
  const { register } = await importModule(api.href) as { register(): unknown };
  register();
}
