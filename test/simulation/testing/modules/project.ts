// Runs a program that imports troupe in a temporary folder, on the runtime of the test.

import { execFile } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { promisify } from "node:util";
import { moduleUrl } from "../../../../src/actor.ts";
import { RUNTIME } from "../../../../src/actors/runtime/mod.ts";
import { root } from "../../../root.ts";
import { type TempDir, tempDir } from "../../../support/temp_dir.ts";

const urlOf = (entry: string) => moduleUrl(`../../../../src/${entry}.ts`, import.meta.url);

export const IMPORT_ACTOR = `import { actor, createSystem, fromModule } from "${urlOf("actor")}";`;
export const IMPORTS = `${IMPORT_ACTOR} import { simulate } from "${urlOf("testing")}";`;

export const ON_DENO = RUNTIME === "deno";

export async function createProject(files: Record<string, string>): Promise<TempDir> {
  const dir = await tempDir();
  for (const [name, text] of Object.entries(files)) await dir.write(name, text);
  return dir;
}

export function runRuntime(dir: TempDir, args: string[], env: Record<string, string> = {}) {
  const options = {
    cwd: dir.path,
    env: { ...process.env, NO_COLOR: "1", ...env },
    timeout: 200_000,
  };
  return promisify(execFile)(process.execPath, args, options);
}

/** Runs `main.mjs`. Deno gets only the permissions that the manual names for actors. */
export function runMain(dir: TempDir, flags: string[] = [], env: Record<string, string> = {}) {
  const deno = ["run", "--no-prompt", "-RE", "--config", join(root(), "deno.json")];
  return runRuntime(dir, [...ON_DENO ? deno : [], ...flags, "main.mjs"], env);
}
