// Installs the built checkout into a new project, as a user would, and starts clusters there.

import { execFileSync, execSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import process from "node:process";
import { root } from "../test/root.ts";

/** The program stays up briefly, because a thread reports its compiled code only after a while. */
const PROGRAM = `import { createCluster } from "troupe";
const startedAt = performance.now();
const cluster = await createCluster({ peers: Number(process.argv[2]) });
await cluster.tracker({ timeout: 60_000 });
console.log(String(performance.now() - startedAt));
await cluster.time.sleep(1_000);
await cluster.close();`;

/** Needs Node.js, and an empty folder `project`. */
export function installPackage(project: string): void {
  const tarball = runNode([join(root(), "scripts/pack.mjs")], project).trim();
  writeFileSync(join(project, "package.json"), "{}");
  writeFileSync(join(project, "start.mjs"), PROGRAM);
  execSync(`npm install --prefer-offline --no-audit ./${basename(tarball)}`, { cwd: project });
}

/** Returns the milliseconds from `createCluster()` until a tracker is elected, in a new process. */
export function timeInstalledStart(project: string, peers: number): number {
  return JSON.parse(runNode(["start.mjs", String(peers)], project));
}

function runNode(args: readonly string[], cwd: string): string {
  return execFileSync(process.execPath, args, { cwd, encoding: "utf8" });
}
