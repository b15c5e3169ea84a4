import { existsSync, readFileSync } from "node:fs";
import module from "node:module";
import { dirname, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { root } from "../files.mjs";

/** @type {Map<string, module.SourceMap | undefined>} */
const maps = new Map();

/** Returns the cached source map of `file`, or undefined if it has none. @param {string} file */
function loadSourceMap(file) {
  if (!maps.has(file)) {
    const path = `${file}.map`;
    maps.set(
      file,
      existsSync(path) ? new module.SourceMap(JSON.parse(readFileSync(path, "utf8"))) : undefined,
    );
  }
  return maps.get(file);
}

/**
 * Rewrites the stack trace locations in `text` from `dist/` to the source files. `node
 * --enable-source-maps` does the same, but makes every test thread 50% slower.
 *
 * @param {string} text
 */
export function mapStackTraces(text) {
  return text.replace(
    /((?:file:\/\/)?(?:\/?[A-Za-z]:)?[/\\][^\s:]+\.c?js):(\d+):(\d+)/g,
    (location, name, line, column) => {
      const file = name.startsWith("file:") ? fileURLToPath(name) : name;
      const entry = loadSourceMap(file)?.findEntry(Number(line) - 1, Number(column) - 1);
      if (entry === undefined || !("originalSource" in entry)) return location;
      const source = relative(root, resolve(dirname(file), entry.originalSource));
      return `${source}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
    },
  );
}
