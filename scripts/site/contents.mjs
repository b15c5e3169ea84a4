// Reads the manual's table of contents from its index page, docs/README.md.
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { root } from "../files.mjs";

/** The parts of the index that contain no guides. */
const KINDS = {
  Reference: "reference",
  "Generated reference": "reference",
  "For contributors": "internals",
};

/**
 * Returns the pages of the manual in reading order. `path` is relative to the repository, and `part`
 * is the heading that the page is listed under. Each list item of the index starts with its link.
 * `kind` weights the page in the search. Within a part, reference pages follow the line "Reference:".
 *
 * @returns {{ path: string, part: string, kind: "guide" | "reference" | "internals" }[]}
 */
export function contents() {
  const index = readFileSync(join(root, "docs/README.md"), "utf8");
  return index.split(/^## /m).slice(1).flatMap((text) => {
    const [part] = text.split("\n");
    const [first, references = ""] = text.split(/^Reference:$/m);
    return [
      ...listPaths(first).map((path) => ({ path, part, kind: KINDS[part] ?? "guide" })),
      ...listPaths(references).map((path) => ({ path, part, kind: "reference" })),
    ];
  });
}

/** @param {string} list */
function listPaths(list) {
  return [...list.matchAll(/^(?:-|\d+\.) \[[^\]]+\]\(([^)#]+)\)/gm)].map(([, link]) =>
    posix.join("docs", link)
  );
}

/** Returns TypeDoc's name for the document at `path`. @param {string} path */
export const documentName = (path) => path.replace(/\.md$/, "");
