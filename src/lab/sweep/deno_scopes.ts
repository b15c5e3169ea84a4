// Resolves the names that Deno maps only for some importers: the `imports` of a workspace member,
// and `scopes`. `import.meta.resolve()` misses them, because it resolves from troupe's own file.

import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";

/** Saved before a simulation replaces the functions of `node:child_process`. */
const run = promisify(execFile);

/** The parts of a module in the output of `deno info --json` that are used here. */
interface GraphModule {
  readonly specifier: string;
  readonly dependencies?: readonly {
    readonly specifier: string;
    readonly code?: { readonly specifier?: string };
  }[];
}

/** Keeps each module graph that Deno reports, because it covers all files below its importer. */
export class DenoScopes {
  /** The modules of all graphs, by URL. */
  readonly #modules = new Map<string, GraphModule>();
  /** The errors of `deno info`, by the importer's URL. */
  readonly #errors = new Map<string, unknown>();
  /** Lookups take turns, because the graph of an earlier lookup may answer a later one. */
  #lastLookup: Promise<void> = Promise.resolve();

  /**
   * Returns the URL to which the scope of the file `importer` maps `name`, or else `name`.
   *
   * @throws Error if the root does not map `name` and `deno info` cannot run
   */
  async resolve(name: string, importer: string): Promise<string> {
    if (process.versions["deno"] === undefined) return name;
    const isKnown = isKnownEverywhere(name);
    // Starting Deno is slow, so skip it unless a second entry could override the root's entry.
    if (isKnown && await countMappings(name, dirname(importer)) < 2) return name;
    const url = pathToFileURL(importer).href;
    await (this.#lastLookup = this.#lastLookup.then(() => this.#loadGraph(url, dirname(importer))));
    if (this.#errors.has(url) && !isKnown) {
      throw new Error(
        `Could not resolve "${name}" in ${importer}, because "deno info" failed. Allow Deno to run ` +
          "itself with --allow-run, or move the entry to the imports of the root deno.json.",
        { cause: this.#errors.get(url) },
      );
    }
    const { dependencies } = this.#modules.get(url) ?? {};
    return dependencies?.find(({ specifier }) => specifier === name)?.code?.specifier ?? name;
  }

  async #loadGraph(url: string, cwd: string): Promise<void> {
    if (this.#modules.has(url) || this.#errors.has(url)) return;
    try {
      const options = { cwd, maxBuffer: Infinity };
      const { stdout } = await run(process.execPath, ["info", "--json", url], options);
      const { modules } = JSON.parse(stdout) as { readonly modules: readonly GraphModule[] };
      for (const module of modules) this.#modules.set(module.specifier, module);
    } catch (error) {
      this.#errors.set(url, error);
    }
  }
}

/** Counts the keys that could map `name`, in the configurations at and above `folder`. */
async function countMappings(name: string, folder: string): Promise<number> {
  const read = (file: string): Promise<string> =>
    readFile(join(folder, file), "utf8").catch(() => "");
  const keys = (await read("deno.json") || await read("deno.jsonc")).matchAll(/"([^"]+?)\/?"\s*:/g);
  const count = [...keys].filter(([, key]) => `${name}/`.startsWith(`${key}/`)).length;
  return dirname(folder) === folder ? count : count + await countMappings(name, dirname(folder));
}

function isKnownEverywhere(name: string): boolean {
  try {
    import.meta.resolve(name);
    return true;
  } catch {
    return false;
  }
}
