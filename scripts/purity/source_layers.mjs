// The layers of src/. `npm run purity` enforces their order, and the build bundles each separately.

/**
 * The layers of src/, lowest first. A folder may import only from earlier rows. Folders in the same
 * row must not import each other.
 * The eight parts follow one another, so their order is enforced too.
 */
export const LAYERS = [
  ["src/actors/util"],
  ["src/actors"],
  ["src/actors/supervision"],
  ["src/actors/registry"],
  ["src/actors/runtime/core"],
  ["src/actors/runtime/threads"],
  ["src/actors/observer"],
  ["src/actors/control"],
  ["src/actors/pool"],
  ["src/actors/runtime"],
  ["src/simulation"],
  ["src/simulation/entry", "src/simulation/testing"],
  ["src/distributed/election"],
  ["src/distributed/voter"],
  ["src/distributed/net", "src/distributed/database"],
  ["src/distributed/singleton"],
  ["src/keys"],
  ["src/keys/router"],
  ["src/keys/keeper", "src/keys/queues"],
  ["src/keys/storage/sqlite", "src/keys/operations"],
  ["src/keys/replicas", "src/keys/setup"],
  ["src/p2p/sharing"],
  ["src/p2p/peer"],
  ["src/p2p/cluster"],
  ["src/lab/core", "src/lab/election"],
  ["src/lab/cluster", "src/lab/system"],
  ["src/lab"],
  ["src/web/live"],
  ["src/web/page"],
  ["src/cli"],
];

/**
 * Returns the innermost layer that contains the file `path`, if any.
 *
 * @param {string} path
 */
export function findLayer(path) {
  return LAYERS.flat().filter((layer) => path.startsWith(`${layer}/`))
    .sort((a, b) => b.length - a.length)[0];
}
