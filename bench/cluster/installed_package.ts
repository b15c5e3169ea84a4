// Installs the built checkout into a new project, and starts clusters there.

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../test/root.ts";
import { runProcess } from "../support/processes.ts";

const CODE_CACHE = "node_modules/troupe/dist/compiled";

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
  const tarball = runProcess([join(root(), "scripts/package/pack.mjs")], project).trim();
  const folder = join(project, "node_modules", "troupe");
  mkdirSync(folder, { recursive: true });
  execFileSync("tar", ["xzf", tarball, "--strip-components=1"], { cwd: folder });
  symlinkSync(join(root(), "node_modules"), join(folder, "node_modules"), "junction");
  writeFileSync(join(project, "start.mjs"), PROGRAM);
}

/** Times a cluster's start without a code cache, as directly after the installation. */
export function timeFirstStart(project: string, peers: number): number {
  rmSync(join(project, CODE_CACHE), { recursive: true, force: true });
  return timeStart(project, peers);
}

/** Times a cluster's start with the code cache that an earlier start has saved. */
export function timeLaterStart(project: string, peers: number): number {
  if (!existsSync(join(project, CODE_CACHE))) throw new Error("The first run saved no code cache");
  return timeStart(project, peers);
}

/** Returns the milliseconds from `createCluster()` until a tracker is elected, in a new process. */
function timeStart(project: string, peers: number): number {
  return JSON.parse(runProcess(["start.mjs", String(peers)], project));
}
