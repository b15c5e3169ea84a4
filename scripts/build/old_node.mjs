// Stops the build with a clear message if Node is too old. This file runs first and uses only the
// syntax of Node 12.
import process from "node:process";

if (parseInt(process.versions.node) < 26) {
  console.error(
    `error: troupe needs Node 26 or later; this is Node ${process.versions.node}\n` +
      "  Install a newer one from https://nodejs.org, then: npm ci",
  );
  process.exit(1);
}
