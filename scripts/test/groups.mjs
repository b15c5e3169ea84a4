// Decides which test files share a process.
import { posix } from "node:path";
import { tierOf } from "./tiers.mjs";

/** Each process loads and optimizes the library again, which pays only for enough files. */
const FILES_PER_PROCESS = 20;

/**
 * The unit tests below one folder of test/ share few processes, because loading and optimizing the
 * library takes longer than most of these tests. For the same reason, the `slow` files of one
 * directory share a process. Every other file has its own process.
 *
 * @param {readonly string[]} paths
 * @param {number} cores One folder gets at most half of them, because the other folders run too.
 */
export function groupByProcess(paths, cores) {
  /** @type {Map<string, string[]>} */
  const folders = new Map();
  for (const path of paths) {
    const key = groupKeyOf(path);
    folders.set(key, [...folders.get(key) ?? [], path]);
  }
  const maxProcesses = Math.max(1, Math.floor(cores / 2));
  // The largest groups start first, so that no core is idle at the end.
  return [...folders.values()]
    .flatMap((files) => deal(files, maxProcesses))
    .sort((a, b) => b.length - a.length);
}

/** @param {string} path */
function groupKeyOf(path) {
  const tier = tierOf(path);
  if (tier === "unit") return topFolderOf(path);
  return tier === "slow" ? `${posix.dirname(path)}/*.slow` : path;
}

/**
 * Assigns the files round-robin, because neighbors tend to cost the same.
 *
 * @param {readonly string[]} paths
 * @param {number} maxProcesses
 */
function deal(paths, maxProcesses) {
  const count = Math.min(maxProcesses, Math.ceil(paths.length / FILES_PER_PROCESS));
  return Array.from({ length: count }, (_, turn) => paths.filter((_, i) => i % count === turn));
}

/** Names the files of one process. @param {readonly string[]} paths */
export function nameGroup(paths) {
  return paths.length > 1 ? `${groupKeyOf(paths[0])}, ${paths.length} files` : paths[0];
}

/** Returns a folder such as `test/keys`. @param {string} path */
function topFolderOf(path) {
  return path.split("/", 2).join("/");
}
