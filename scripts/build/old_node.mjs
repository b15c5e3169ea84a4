// Stops the build with a clear message if Node is too old. This file runs first and uses only the
// syntax of Node 12.
import process from "node:process";

const [major, minor] = process.versions.node.split(".").map(Number);
// On other versions, npm does not install the native binary of oxc-transform.
if (!(major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19))) {
  console.error(
    `error: troupe needs Node 20.19, 22.12 or later; this is Node ${process.versions.node}\n` +
      "  Install a newer one from https://nodejs.org, then: npm ci",
  );
  process.exit(1);
}
