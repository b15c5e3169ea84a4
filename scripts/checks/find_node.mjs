// Prints the path of a Node.js binary of a major version: `node scripts/checks/find_node.mjs 26`.
//
// An environment variable such as NODE_26 can name the binary. Otherwise, micromamba installs
// conda-forge's `nodejs` under node_modules/.cache. Without either, the script prints no path.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "../files.mjs";

const [major] = process.argv.slice(2);
const binary = process.env[`NODE_${major}`] || installFromCondaForge();
if (binary !== undefined) {
  const version = execFileSync(binary, ["--version"], { encoding: "utf8" }).trim();
  if (!version.startsWith(`v${major}.`)) {
    console.error(
      `error: ${binary} is Node ${version}. Set NODE_${major} to a Node ${major} binary.`,
    );
    process.exit(1);
  }
  console.log(binary);
}

/** Returns the path of the binary, or undefined if micromamba is not installed. */
function installFromCondaForge() {
  const prefix = join(root, "node_modules", ".cache", `node-${major}`);
  const path = join(prefix, process.platform === "win32" ? "node.exe" : "bin/node");
  if (existsSync(path)) return path;
  if (spawnSync("micromamba", ["--version"]).error !== undefined) return undefined;
  const source = ["--override-channels", "--channel", "conda-forge", `nodejs=${major}`];
  execFileSync("micromamba", ["create", "--yes", "--quiet", "--prefix", prefix, ...source], {
    stdio: ["ignore", process.stderr, process.stderr],
  });
  return path;
}
