// The npm `prepare` script, which builds dist/. npm runs it after an install in this folder, from a
// Git URL, or of this folder into another project. In the last case npm installs no dependencies,
// and `--omit=dev` leaves out the build tools, so this script installs them first.
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./files.mjs";

const hasBuildTools = existsSync(join(root, "node_modules", "esbuild"));
if (!hasBuildTools) {
  console.error("Installing troupe's build tools ...");
  runNpm("ci", "--include=dev");
}
// Build in another process, because Windows cannot delete the files of a running build tool.
execFileSync(process.execPath, [join(root, "scripts", "build.mjs")], { stdio: "inherit" });
// npm sets this variable if it omits development dependencies.
if (!hasBuildTools && process.env.NODE_ENV === "production") runNpm("ci", "--omit=dev");

/** @param {string[]} args */
function runNpm(...args) {
  // Remove the `npm_*` variables, because they may describe another project.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith("npm_")),
  );
  execFileSync("npm", [...args, "--ignore-scripts"], {
    cwd: root,
    env,
    stdio: "inherit",
    shell: process.platform === "win32",
  });
}
