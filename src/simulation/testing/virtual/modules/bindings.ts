// Follows imports and re-exports to the variables that they name. The results hold for all threads.

import type { EsFile, ForeignFile, ModuleFile } from "./files.ts";
import type { Origin } from "./syntax.ts";

/** A variable of an ES module, a namespace, or a name that only the namespace can look up. */
export type Binding =
  | { readonly kind: "variable"; readonly file: EsFile; readonly local: string }
  | { readonly kind: "namespace"; readonly file: ModuleFile }
  | { readonly kind: "property"; readonly file: ModuleFile; readonly name: string };

interface Exports {
  readonly bindings: ReadonlyMap<string, Binding>;
  /** The targets of `export *` whose names are known only after they have run. */
  readonly foreignStars: readonly ForeignFile[];
}

const importsByFile = new WeakMap<EsFile, ReadonlyMap<string, Binding>>();
const exportsByFile = new WeakMap<EsFile, Exports>();

/** Returns the imports of `file`, by local name. */
export function listImports(file: EsFile): ReadonlyMap<string, Binding> {
  return importsByFile.getOrInsertComputed(
    file,
    () => new Map([...file.syntax.imports].map(([local, origin]) => [local, follow(file, origin)])),
  );
}

export function listExports(root: EsFile): Exports {
  return exportsByFile.getOrInsertComputed(root, () => {
    const bindings = new Map<string, Binding>();
    const foreignStars: ForeignFile[] = [];
    for (const file of listStarTargets(root)) {
      if (file.kind !== "module") foreignStars.push(file);
      else {
        for (const [name, own] of file.syntax.exports) {
          const isHidden = bindings.has(name) || name === "default" && file !== root;
          if (!isHidden) bindings.set(name, bind(file, own));
        }
      }
    }
    return { bindings, foreignStars };
  });
}

/** Returns `root` and every file that it reaches through `export *`, the nearest first. */
function listStarTargets(root: EsFile): Set<ModuleFile> {
  const files = new Set<ModuleFile>([root]);
  for (const file of files) {
    if (file.kind !== "module") continue;
    for (const specifier of file.syntax.stars) files.add(file.dependencies.get(specifier)!);
  }
  return files;
}

function bind(file: EsFile, own: string | Origin): Binding {
  return typeof own === "string" ? { kind: "variable", file, local: own } : follow(file, own);
}

function follow(importer: EsFile, { specifier, name }: Origin): Binding {
  const file = importer.dependencies.get(specifier)!;
  if (name === undefined) return { kind: "namespace", file };
  for (const target of file.kind === "module" ? listStarTargets(file) : []) {
    const own = target.kind === "module" ? target.syntax.exports.get(name) : undefined;
    if (own !== undefined) return bind(target as EsFile, own);
  }
  return { kind: "property", file, name };
}
