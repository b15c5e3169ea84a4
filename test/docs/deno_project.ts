import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";
import { promisify } from "node:util";
import { tempDir } from "../support/temp_dir.ts";
import { ROOT } from "./troupe.ts";

/** Returns the import map of a Deno project that uses this clone. */
export function troupeImports(): Record<string, string> {
  const { exports } = JSON.parse(readFileSync(new URL("deno.json", ROOT), "utf8"));
  return Object.fromEntries(
    Object.entries<string>(exports)
      .map(([name, path]) => [`troupe${name.slice(1)}`, new URL(path, ROOT).href]),
  );
}

/** Runs Deno in a new project outside the clone, and rejects unless it exits with code 0. */
export async function runInProject(args, files, imports = troupeImports()) {
  await using project = await tempDir();
  await project.write("deno.json", JSON.stringify({ imports }));
  for (const [name, text] of Object.entries(files)) await project.write(name, text);
  const env = { ...process.env, NO_COLOR: "1" };
  return await promisify(execFile)(process.execPath, args, { cwd: project.path, env });
}
