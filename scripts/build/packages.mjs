/**
 * The packages to bundle, because troupe uses them only internally. Unbundled, they consist of
 * dozens of files or of CommonJS, and load four times slower. Other packages stay external, because
 * an application may share them with troupe or may not need them.
 */
const BUNDLED_PACKAGES = [
  "@scure/bip39/wordlists/english.js",
  "cborg",
  "cborg/taglib",
  "ignore",
  "uqr",
  "yaml",
  "zod",
];
/** ES module builds to use for packages whose Node build is CommonJS. */
export const ALIAS = { yaml: "./node_modules/yaml/browser/index.js" };

/**
 * An esbuild plugin that replaces imports of `node:process` with the global. The import would make
 * Node create the stdin, stdout and stderr streams eagerly.
 *
 * @type {import("esbuild").Plugin}
 */
export const globalProcess = {
  name: "global-process",
  setup(build) {
    build.onResolve({ filter: /^node:process$/ }, ({ path }) => ({ path, namespace: "global" }));
    build.onLoad(
      { filter: /./, namespace: "global" },
      () => ({ contents: "export default globalThis.process;" }),
    );
  },
};

/**
 * A module that loads eventemitter3 with `require`. To import a CommonJS package, Node parses it for
 * export names, which makes startup about a tenth slower. The `import()` never runs. It makes file
 * tracers, such as that of Next.js, include the package.
 */
const REQUIRE_EVENT_EMITTER = `import { createRequire } from "node:module";
export const { EventEmitter } = createRequire(import.meta.url)("eventemitter3");
if (globalThis.troupeTracerHint) import("eventemitter3");`;

/**
 * An esbuild plugin that bundles the internal packages and marks all other packages as external.
 *
 * @type {import("esbuild").Plugin}
 */
export const packages = {
  name: "packages",
  setup(build) {
    globalProcess.setup(build);
    build.onResolve(
      { filter: /^eventemitter3$/, namespace: "file" },
      ({ path }) => ({ path, namespace: "required" }),
    );
    build.onLoad(
      { filter: /./, namespace: "required" },
      () => ({ contents: REQUIRE_EVENT_EMITTER }),
    );
    build.onResolve(
      { filter: /^[^./]/ },
      ({ path, kind }) =>
        kind === "entry-point" || BUNDLED_PACKAGES.includes(path)
          ? undefined
          : { path, external: true },
    );
  },
};
