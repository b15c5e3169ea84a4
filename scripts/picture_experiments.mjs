// Runs the commands of the guide "Run an experiment", prints their tables and saves their charts in
// docs/pictures/: `npm run build && node scripts/picture_experiments.mjs`.
import { execSync } from "node:child_process";
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { root } from "./files.mjs";

const { tasksOf } = await import(pathToFileURL(join(root, "dist/test/docs/tutorial.js")).href);
const guide = readFileSync(join(root, "docs/how-to/run_an_experiment.md"), "utf8");
const pictures = [...guide.matchAll(/\(\.\.\/(pictures\/\w+\.svg)\)/g)].map(([, path]) => path);
const troupe = `"${process.execPath}" "${join(root, "dist/src/cli/main.js")}"`;

const folder = mkdtempSync(join(tmpdir(), "troupe-picture-"));
try {
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(root, join(folder, "node_modules", "troupe"), "junction");
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  for (const task of tasksOf(guide)) {
    if ("file" in task) {
      writeFileSync(join(folder, task.file), task.text);
      continue;
    }
    const command = task.command.replace("npx troupe", troupe);
    const output = execSync(command, { cwd: folder, encoding: "utf8" });
    console.log(`$ ${task.command}\n${output}`);
    const [, chart] = /^ {2}figure +(.+)$/m.exec(output) ?? [];
    const picture = chart && pictures.shift();
    if (picture) copyFileSync(join(folder, chart), join(root, "docs", picture));
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
execSync("npm run -s fmt", { cwd: root, stdio: "inherit" });
