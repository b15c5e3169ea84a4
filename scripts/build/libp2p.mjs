// Bundles js-libp2p and its dependencies, so that users get the tested versions without installing
// them, and Node loads two files instead of more than 500.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { root } from "../files.mjs";
import { OPTIONS } from "./compile.mjs";
import { addLicences } from "./licences.mjs";
import { globalProcess } from "./packages.mjs";

/** The modules that export the packages. Each becomes a file in the bundle. */
export const LIBP2P_MODULES = [
  "src/distributed/net/transport/libp2p_packages.ts",
  "src/distributed/net/transport/noise_packages.ts",
];

/** Some of the packages are CommonJS, and load Node's built-in modules with `require`. */
const DEFINE_REQUIRE = `import { createRequire as createRequireOfBundle } from "node:module";
const require = createRequireOfBundle(import.meta.url ?? __filename);`;

/** Many of the packages name the Apache License 2.0 without its text. comlink ships the text. */
const APACHE_LICENCE = join(root, "node_modules", "comlink", "LICENSE");

/** Returns the terms of the licence without its appendix, which has comlink's own copyright. */
function readApacheTerms() {
  return readFileSync(APACHE_LICENCE, "utf8").split("APPENDIX:")[0];
}

/**
 * Writes the bundle, with the licences of its packages, into `folder`. Returns the written files.
 *
 * @param {string} folder
 */
export async function bundleLibp2p(folder) {
  const { metafile } = await build({
    ...OPTIONS,
    entryPoints: LIBP2P_MODULES,
    chunkNames: "libp2p_shared-[hash]",
    splitting: true,
    // Shorter text compiles faster. Names stay, because they appear in stack traces.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 200,
    outdir: folder,
    bundle: true,
    plugins: [globalProcess],
    sourcemap: false,
    legalComments: "eof",
    banner: { js: DEFINE_REQUIRE },
    footer: { js: `/*\n${readApacheTerms()}*/` },
  });
  addLicences(metafile);
  return Object.keys(metafile.outputs);
}

/**
 * Points imports of {@linkcode LIBP2P_MODULES} to the bundle in the same output folder.
 *
 * @type {import("esbuild").Plugin}
 */
export const libp2pAsFile = {
  name: "libp2p",
  setup(build) {
    build.onResolve(
      { filter: /^\.\/(libp2p|noise)_packages\.ts$/ },
      ({ path }) => ({ path: path.replace(/\.ts$/, ".js"), external: true }),
    );
  },
};
