// Compiles and runs workloads.erl.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type WorkloadName, WORKLOADS } from "./workloads.ts";

const run = promisify(execFile);

const ROOT = import.meta.url.endsWith(".ts") ? "../../../" : "../../../../";
const SOURCE = fileURLToPath(
  new URL(`${ROOT}bench/actors/runtimes/workloads.erl`, import.meta.url),
);
/** One scheduler, and no busy waiting, which would count as CPU time. */
const FLAGS = "-noshell +S 1 +sbwt none +sbwtdcpu none +sbwtdio none".split(" ");

/** Compiles the workloads into `folder`. Returns false without Linux or without `erl`. */
export async function compileErlang(folder: string): Promise<boolean> {
  if (process.platform !== "linux") return false;
  const compile = `{ok, _} = compile:file(${JSON.stringify(SOURCE)}, [report]), halt().`;
  try {
    await run("erl", [...FLAGS, "-eval", compile], { cwd: folder });
    return true;
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === "ENOENT") return false;
    throw error;
  }
}

/** Returns the CPU microseconds or the bytes per operation of the workload `name`. */
export async function measureErlang(folder: string, name: WorkloadName): Promise<number> {
  const { size, operations = size, result } = WORKLOADS[name];
  const args = [...FLAGS, "-run", "workloads", "main", name, String(size)];
  const [cost, actual] = JSON.parse((await run("erl", args, { cwd: folder })).stdout);
  assert.equal(actual, result(size));
  return cost / operations;
}
