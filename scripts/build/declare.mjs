import { basename, dirname, relative } from "node:path/posix";
import { isolatedDeclarationSync } from "oxc-transform";
import { put } from "./put.mjs";

/**
 * Writes a `.d.ts` file and a declaration map to dist/ for each module. Returns the paths of the
 * written files.
 *
 * @param {ReadonlyMap<string, string>} modules
 */
export function declare(modules) {
  return [...modules].flatMap(([path, text]) => {
    const { code, map, errors } = isolatedDeclarationSync(path, text, { sourcemap: true });
    if (errors[0] !== undefined) throw new SyntaxError(`${path}: ${errors[0].message}`);
    const types = `dist/${path.replace(/\.ts$/, ".d.ts")}`;
    const file = basename(types);
    const sources = [relative(dirname(types), path)];
    const mapped = { version: 3, file, sources, names: [], mappings: map?.mappings };
    return [
      put(types, `${code}//# sourceMappingURL=${file}.map\n`),
      put(`${types}.map`, JSON.stringify(mapped)),
    ];
  });
}
