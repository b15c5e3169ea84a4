// Lists the source lines that have changed since a commit, and the tests that must notice a mutant.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { root } from "../../files.mjs";
import { UNIT_TESTS } from "./parts.mjs";

/**
 * Returns a target for each source file that differs from the commit. Its direct tests import the
 * file. Its related tests mirror its folder, or have changed too and test the same part of `src/`.
 *
 * @param {string} commit
 * @param {readonly string[]} prefixes the beginnings of the source paths to include, or none for all
 * @returns {import("./parts.mjs").Target[]}
 */
export function listChangedTargets(commit, prefixes) {
  const changed = diff(commit, "--name-only", "--diff-filter=d").split("\n");
  const tests = new Map(UNIT_TESTS.map((path) => [path, readFileSync(join(root, path), "utf8")]));
  const sources = changed.filter((path) => /^src\/.*\.ts$/.test(path))
    .filter((path) => prefixes.length === 0 || prefixes.some((prefix) => path.startsWith(prefix)));
  return sources.map((source) => {
    const mirror = posix.dirname(source).replace("src", "test");
    const part = mirror.split("/", 2).join("/");
    return {
      sources: [source],
      lines: listChangedLines(commit, source),
      direct: UNIT_TESTS.filter((path) => tests.get(path).includes(`/${source}"`)),
      related: [
        ...changed.filter((path) => path.startsWith(`${part}/`)),
        ...UNIT_TESTS.filter((path) => posix.dirname(path) === mirror),
      ],
    };
  });
}

/** @param {string} commit @param {string} source @returns {number[]} */
function listChangedLines(commit, source) {
  const hunks = diff(commit, "--unified=0", "--", source).matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? /gm);
  return [...hunks].flatMap(([, first, count = 1]) =>
    Array.from({ length: Number(count) }, (_, index) => Number(first) + index)
  );
}

/** @param {string} commit @param {string[]} args */
function diff(commit, ...args) {
  return execFileSync("git", ["diff", commit, ...args], { cwd: root, encoding: "utf8" });
}
