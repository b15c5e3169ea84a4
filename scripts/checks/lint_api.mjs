// Checks that every public symbol has a doc comment and explicit types: `npm run lint:api`.
// This script runs on Deno.
//
// This is `deno doc --lint` without its rule `private-type-ref`, which cannot be turned off. That
// rule demands an export for every helper type in a signature, although users never name those.
import { spawnSync } from "node:child_process";
import process from "node:process";
import { root } from "../files.mjs";

const ENTRY_MODULES = ["src/mod.ts", "src/actor.ts", "src/lab.ts", "src/testing.ts"];

const { status, stderr } = spawnSync(process.execPath, ["doc", "--lint", ...ENTRY_MODULES], {
  cwd: root,
  encoding: "utf8",
  env: { ...process.env, NO_COLOR: "1" },
});
const [findings = "", count] = stderr.split(/^error: Found (\d+) documentation lint errors?\./m);
const reports = findings.split(/^(?=error\[)/m).filter((text) => text.startsWith("error["));
const problems = reports.filter((text) => !text.startsWith("error[private-type-ref]"));
// If Deno failed for another reason, or its output has another format, show all of the output.
const isUnderstood = status === 0 || reports.length === Number(count);
process.stderr.write(isUnderstood ? problems.join("") : stderr);
if (!isUnderstood || problems.length > 0) process.exitCode = 1;
