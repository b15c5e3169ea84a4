// Installs the built checkout into a new project, and starts clusters there.

import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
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

/** Unpacks the tarball and links the checkout's dependencies, so that no network is needed. */
export function installPackage(project: string): void {
  const tarball = runNode([join(root(), "scripts/pack.mjs")], project).trim();
  const folder = join(project, "node_modules", "troupe");
  mkdirSync(folder, { recursive: true });
  execFileSync("tar", ["xzf", tarball, "--strip-components=1"], { cwd: folder });
  symlinkSync(join(root(), "node_modules"), join(folder, "node_modules"), "junction");
  writeFileSync(join(project, "start.mjs"), PROGRAM);
}

/** Returns the milliseconds from `createCluster()` until a tracker is elected, in a new process. */
export function timeInstalledStart(project: string, peers: number): number {
  return JSON.parse(runNode(["start.mjs", String(peers)], project));
}

function runNode(args: readonly string[], cwd: string): string {
  return execFileSync(process.execPath, args, { cwd, encoding: "utf8" });
}
