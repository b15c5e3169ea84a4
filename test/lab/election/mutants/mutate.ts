import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { StepFunction } from "../../../../src/distributed/election/mod.ts";
import { ON_DENO, ROOT } from "../../../docs/troupe.ts";
import type { Mutant } from "./mutants.ts";

const ELECTION = new URL("src/distributed/election/", ROOT);

/**
 * The step of a mutant, from a copy of the election in `folder`. Throws if the text to change is
 * not there exactly once.
 */
export async function stepOfMutant({ changes }: Mutant, folder: string): Promise<StepFunction> {
  mkdirSync(folder, { recursive: true });
  cpSync(fileURLToPath(ELECTION), join(folder, "election"), { recursive: true });
  writeFileSync(join(folder, "package.json"), `{ "type": "module" }`);
  for (const [file, from, to] of changes) {
    const path = join(folder, "election", `${file}.ts`);
    const text = readFileSync(path, "utf8");
    const places = [...text.matchAll(patternOf(from))];
    if (places.length !== 1) throw new Error(`${file}: "${from}" is there ${places.length} times`);
    writeFileSync(path, text.replace(patternOf(from), () => to));
  }
  const step = join(folder, "election", "step.ts");
  const module = pathToFileURL(ON_DENO ? step : await compiled(step)).href;
  return (await import(module)).step as StepFunction;
}

/** One file of JavaScript, for Node, that has all of `module`. */
async function compiled(module: string): Promise<string> {
  const { build } = await import("esbuild");
  const outfile = module.replace(/ts$/, "js");
  await build({ entryPoints: [module], outfile, bundle: true, format: "esm" });
  return outfile;
}

/** Whatever the spaces: a mutant is written without those of its place. */
function patternOf(text: string): RegExp {
  const words = text.trim().split(/\s+/).map((word) => word.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"));
  return new RegExp(words.join("\\s+"), "g");
}
