import { posix } from "node:path";
import { findLayer, LAYERS } from "./source_layers.mjs";
import { importsOf, violation } from "./source.mjs";

/** The layers that use actors as a user's program does, without access to the internals. */
const CLIENT_LAYERS = ["src/p2p/sharing", "src/p2p/peer"];

/** The files in src/actors/ that those layers may import: the core's facade and general helpers. */
const CLIENT_IMPORTS =
  /^src\/actors\/(mod|backoff|clock|disk|replace_file|validate|codec\/error_codec|runtime\/core\/import_module|util\/\w+)\.ts$/;

/** The folders of the actor core on which `node/` builds. They share its layer and its bundle. */
const BELOW_NODE = /^src\/actors\/(cell|codec|refs)\//;

/** @param {string} layer */
const getLayerIndex = (layer) => LAYERS.findIndex((row) => row.includes(layer));

/** @param {string} path */
const isFacade = (path) => /^src\/[^/]+\.ts$/.test(path);

/**
 * Reports imports that violate the layer order of src/. Type-only imports count too.
 *
 * @param {import("typescript").SourceFile} source
 */
export function* checkLayering(source) {
  const file = source.fileName;
  if (!file.startsWith("src/")) return;
  const layer = findLayer(file);
  if (layer === undefined && !isFacade(file)) {
    yield violation(source, "is in a folder that scripts/purity/source_layers.mjs does not list");
    return;
  }
  for (const { specifier, node } of importsOf(source)) {
    if (!specifier.startsWith(".")) {
      if (/^troupe(\/|$)/.test(specifier)) {
        yield violation(node, `imports "${specifier}", its own package: use a relative path`);
      }
      continue;
    }
    const target = posix.join(posix.dirname(file), specifier);
    if (!target.startsWith("src/")) {
      yield violation(node, `imports ${target}: src/ may import only from src/`);
      continue;
    }
    if (layer === undefined) continue;
    if (BELOW_NODE.test(file) && target.startsWith("src/actors/node/")) {
      yield violation(node, `imports ${target}: cell/, codec/ and refs/ may not depend on node/`);
    }
    if (file.startsWith("src/p2p/peer/download/") && target.startsWith("src/p2p/peer/sync/")) {
      yield violation(node, `imports ${target}: download/ may not depend on sync/`);
    }
    const other = findLayer(target);
    if (other === layer) continue;
    if (layer === "src/distributed/election") {
      yield violation(
        node,
        `imports ${target}: src/distributed/election imports nothing from outside`,
      );
    } else if (other === undefined) {
      yield violation(node, `imports ${target}, but a layer may not import an entry module`);
    } else if (getLayerIndex(other) >= getLayerIndex(layer)) {
      yield violation(node, `imports ${target}: ${layer} may not depend on ${other}`);
    } else if (
      layer.startsWith("src/keys") && layer !== "src/keys/replicas" &&
      target.startsWith("src/distributed/")
    ) {
      yield violation(
        node,
        `imports ${target}: in src/keys, only src/keys/replicas may import src/distributed`,
      );
    } else if (
      CLIENT_LAYERS.includes(layer) && /^src\/(actors|simulation)\//.test(target) &&
      !CLIENT_IMPORTS.test(target)
    ) {
      yield violation(node, `imports ${target}, which is internal: use src/actors/mod.ts`);
    }
  }
}
