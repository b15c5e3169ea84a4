// Decides which modules share a file of dist/lib/. Code splitting alone creates a file for every
// subset of modules that entry points share, and each file takes Node time to find, read and link.
// So the modules that the same programs need form a group, and an entry point that needs a module
// loads its whole group. test/support/loaded_files.int.test.ts limits the result.
import { MAIN_PROGRAMS, OTHER_PROGRAMS } from "./programs.mjs";

/**
 * Returns a function that lists the further modules to load with the given modules.
 *
 * @param {import("./import_graph.mjs").ImportGraph} graph
 * @returns {(paths: readonly string[]) => string[]}
 */
export function planGroups({ importsOf, needsOf }) {
  const programs = [...MAIN_PROGRAMS, ...OTHER_PROGRAMS].map(needsOf);
  /** @type {Map<string, string[]>} */
  const groupsByPrograms = new Map();
  /** @type {Map<string, readonly string[]>} */
  const groupsByModule = new Map();
  for (const path of needsOf(MAIN_PROGRAMS.flat())) {
    const key = programs.map((needs) => needs.has(path)).join();
    const group = groupsByPrograms.get(key) ?? [];
    group.push(path);
    groupsByPrograms.set(key, group);
    groupsByModule.set(path, group);
  }
  return (paths) => {
    const needs = needsOf(paths);
    const loaded = new Set(needs);
    const loadedGroups = new Set();
    for (const path of loaded) {
      for (const other of importsOf(path)) loaded.add(other);
      const group = groupsByModule.get(path);
      if (group === undefined || loadedGroups.has(group)) continue;
      loadedGroups.add(group);
      for (const other of group) loaded.add(other);
    }
    return [...loaded].filter((path) => !needs.has(path));
  };
}
