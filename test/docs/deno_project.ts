import { readFileSync } from "node:fs";
import { ROOT } from "./troupe.ts";

/** Returns the import map of a Deno project that uses this clone. */
export function troupeImports(): Record<string, string> {
  const { exports } = JSON.parse(readFileSync(new URL("deno.json", ROOT), "utf8"));
  return Object.fromEntries(
    Object.entries<string>(exports)
      .map(([name, path]) => [`troupe${name.slice(1)}`, new URL(path, ROOT).href]),
  );
}
