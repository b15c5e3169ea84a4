// Bundles the CLI a second time for `troupe up`. The ordinary bundle is split so that small
// commands load little code, which spreads the code of `up` over about 90 files. Node needs almost
// twice as much CPU time to load those files as to load one.
import { join } from "node:path";
import { fromRoot, root } from "../files.mjs";

/** The name of the bundle's entry file in dist/lib/, without the extension. */
export const UP_BUNDLE = "up";

const COMMAND_TABLE = "src/cli/commands/command_table.ts";
const UP_COMMAND = "src/cli/commands/cluster/up.ts";

/** The modules that `troupe up` loads at startup. They and their imports become one file. */
const STARTUP_MODULES = [
  "src/cli/environment.ts",
  "src/cli/process_io.ts",
  "src/cli/run.ts",
  UP_COMMAND,
  "src/cluster/mod.ts",
  "src/cluster/start_cluster.ts",
  "src/cluster/network.ts",
  "src/runtime/threads/worker_backend.ts",
];

/**
 * An esbuild plugin that makes every entry point and dynamically imported module load all startup
 * modules. esbuild puts modules into the same file if the same entry points load them.
 *
 * @type {import("esbuild").Plugin}
 */
export const upStartup = {
  name: "up-startup",
  setup(build) {
    build.onResolve({ filter: /\.ts$/ }, ({ path, kind, importer, resolveDir }) => {
      if (kind !== "entry-point" && kind !== "dynamic-import") return undefined;
      const module = fromRoot(join(resolveDir, path));
      // Leave out the other commands, and point to their files in the ordinary bundle.
      if (
        kind === "dynamic-import" && fromRoot(importer) === COMMAND_TABLE && module !== UP_COMMAND
      ) {
        return { path: `../${module.replace(/\.ts$/, ".js")}`, external: true };
      }
      // Without its extension, the path matches no other plugin.
      return { path: module.replace(/\.ts$/, ""), namespace: "up" };
    });
    build.onLoad({ filter: /./, namespace: "up" }, ({ path }) => ({
      resolveDir: root,
      contents: `${
        STARTUP_MODULES.map((module) => `import "./${module}";\n`).join("")
      }export * from "./${path}.ts";\n`,
    }));
  },
};
