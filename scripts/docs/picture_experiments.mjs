// Runs the matrices of the lab's guides, and updates their tables and their charts in docs/pictures/:
// `npm run build && node scripts/docs/picture_experiments.mjs`. Check the guides' prose afterward.
// With arguments, such as `swarms/`, runs only the matrices whose command contains one of them.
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
import { root } from "../files.mjs";

const { shapeOf, tasksOf } = await import(
  pathToFileURL(join(root, "dist/test/docs/tutorial.js")).href
);
const GUIDES = [
  "docs/how-to/run_an_experiment.md",
  "examples/swarms/README.md",
  "examples/elections/README.md",
  "examples/load/README.md",
  "examples/timers/README.md",
  "examples/policies/README.md",
];
const selection = process.argv.slice(2);
const troupe = `"${process.execPath}" "${join(root, "dist/src/cli/main.js")}"`;

const folder = mkdtempSync(join(tmpdir(), "troupe-picture-"));
try {
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(root, join(folder, "node_modules", "troupe"), "junction");
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  for (const guide of GUIDES) updateGuide(join(root, guide));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
execSync("npm run -s fmt", { cwd: root, stdio: "inherit" });

/** @param {string} path */
function updateGuide(path) {
  let guide = readFileSync(path, "utf8");
  for (const task of tasksOf(guide)) {
    if ("file" in task) {
      writeFileSync(join(folder, task.file), task.text);
      continue;
    }
    const isSelected = selection.length === 0 ||
      selection.some((part) => task.command.includes(part));
    if (task.command.startsWith("npx troupe") && (task.prints.length === 0 || !isSelected)) {
      continue;
    }
    const command = task.command.replace("npx troupe", troupe);
    const output = execSync(command, { cwd: folder, encoding: "utf8" });
    console.log(`$ ${task.command}\n${output}`);
    const [, chart] = /^ {2}figure +(.+)$/m.exec(output) ?? [];
    if (chart === undefined) continue;
    guide = guide.replace(task.prints.join("\n"), () => findTable(output, task.prints));
    const [section] = guide.slice(guide.indexOf(task.command)).split("\n## ");
    const [, picture] = /\/(pictures\/\w+\.svg)\)/.exec(section) ?? [];
    if (picture) copyFileSync(join(folder, chart), join(root, "docs", picture));
  }
  writeFileSync(path, guide);
}

/**
 * Returns the table in `output` that has the same columns and number of rows as `shown`.
 *
 * @param {string} output
 * @param {string[]} shown
 */
function findTable(output, shown) {
  const lines = output.split("\n");
  const start = lines.findIndex((line) => shapeOf(line) === shapeOf(shown[0]));
  if (start < 0) throw new Error(`The output has no table with the heading: ${shown[0]}`);
  return lines.slice(start, start + shown.length).join("\n");
}
