import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { ON_WINE } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { ON_DENO, ROOT, troupe } from "./troupe.ts";

const cwd = fileURLToPath(ROOT);

/** Runs Node with `args`, after `code` has made it look like another runtime. */
function disguised(code: string, ...args: string[]) {
  const disguise = `data:text/javascript,${encodeURIComponent(code)}`;
  return spawnSync(process.execPath, ["--import", disguise, ...args], { cwd, encoding: "utf8" });
}

/** Returns code that makes Node report `version`. Node 18 also lacks `getBuiltinModule`. */
function node(version: string): string {
  const lacks = parseInt(version) < 20 ? "process.getBuiltinModule = undefined;" : "";
  return `Object.defineProperty(process.versions, "node", { value: "${version}" }); ${lacks}`;
}

test(
  "the CLI and the imports report the required version on an old Node",
  { skip: ON_DENO },
  () => {
    for (const version of ["18.20.8", "24.0.0"]) {
      const current = RegExp.escape(`; this is Node ${version}`);
      const command = disguised(node(version), "dist/src/cli/main.js", "--help");
      assert.equal(command.status, 2);
      assert.match(
        command.stderr,
        new RegExp(`^error: troupe needs Node 26 or later${current}\\n.*nodejs\\.org\\n$`),
      );
      // Earlier versions cannot parse the `using` declarations of the library.
      if (parseInt(version) < 24) continue;
      for (const entry of ["mod", "actor", "lab", "testing"]) {
        const { stderr } = disguised(node(version), `dist/src/${entry}.js`);
        assert.match(stderr, new RegExp(`Error: troupe needs Node 26 .*${current}\\r?\\n`), entry);
      }
    }
  },
);

test(
  "the build rejects an unsupported Node version before it starts",
  { skip: ON_DENO },
  () => {
    const { scripts } = JSON.parse(readFileSync(new URL("package.json", ROOT), "utf8"));
    for (const name of ["prepare", "build"]) {
      assert.match(scripts[name], /^node scripts\/build\/old_node/);
    }
    const versions = ["18.20.8", "24.0.0", "25.9.0", "26.0.0", "27.0.0"];
    const rejected = versions.filter((version) => {
      const { status, stderr } = disguised(node(version), "scripts/build/old_node.mjs");
      return status === 1 && stderr.includes(`Node 26 or later; this is Node ${version}\n`);
    });
    assert.deepEqual(rejected, ["18.20.8", "24.0.0", "25.9.0"]);
  },
);

test("Git for Windows can check out every file without changing its line endings", {
  skip: ON_WINE && "Git is not installed under Wine",
}, () => {
  const listed = execFileSync("git", ["ls-files", "--stage", "--eol", "-z"], {
    cwd,
    encoding: "utf8",
  });
  const files = listed.split("\0").slice(0, -1).map((line) => {
    const [stage = "", ends = "", path = ""] = line.split("\t");
    return { link: stage.startsWith("120000"), ends, path };
  });
  assert.ok(files.length > 100);
  const refused = /[<>:"|?*\\]|[. ](\/|$)|(^|\/)(con|prn|aux|nul|com\d|lpt\d)(\.|\/|$)/i;
  const wrong = files.filter(({ link, ends, path }) =>
    link || !ends.includes("eol=lf") || refused.test(path) || path.length > 120
  );
  assert.deepEqual(wrong, []);
  assert.equal(new Set(files.map(({ path }) => path.toLowerCase())).size, files.length);
});

test("troupe run without a file suggests an existing example, from any folder", async () => {
  await using dir = await tempDir();
  const { output } = await troupe(["run"], dir.path);
  const [, example = ""] = /Example: .* run ['"]?(.*tracker_crash\.yaml)/.exec(output) ?? [];
  assert.ok(statSync(resolve(dir.path, example)).isFile(), output);
});

test(
  "troupe run skips a folder that is deleted during the search for scenarios",
  { skip: ON_DENO },
  async () => {
    await using dir = await tempDir();
    mkdirSync(join(dir.path, "brief"));
    copyFileSync(
      new URL("examples/scenarios/tracker_crash.yaml", ROOT),
      join(dir.path, "one.yaml"),
    );
    const removes = `import fs from "node:fs";
    import { syncBuiltinESMExports } from "node:module";
    const { readdir } = fs.promises;
    fs.promises.readdir = (path, how) => (path.endsWith("brief") && fs.rmdirSync(path), readdir(path, how));
    syncBuiltinESMExports();`;
    const { status, stderr } = disguised(
      removes,
      "dist/src/cli/main.js",
      "run",
      dir.path,
      "--dry-run",
    );
    assert.deepEqual([status, stderr, readdirSync(dir.path)], [0, "", ["one.yaml"]]);
  },
);

test("get suggests the correct command if it is given the name of a peer's shared root folder", async () => {
  await using dir = await tempDir();
  mkdirSync(join(dir.path, "Mine"));
  copyFileSync(new URL("LICENSE", ROOT), join(dir.path, "Mine", "report.txt"));
  const typed = "get Mine/\nget / from peer-2\n";
  const { output } = await troupe(["up", "-n", "2", "--share", "peer-2=Mine"], dir.path, { typed });
  assert.match(output, /No peer shares a folder named Mine.*"get \/ from <peer>"/);
  assert.match(output, /downloaded .*1 file/);
});

test("get explains why it rejects --follow for a file, and an invalid file name", async () => {
  await using dir = await tempDir();
  mkdirSync(join(dir.path, "Mine"));
  copyFileSync(new URL("LICENSE", ROOT), join(dir.path, "Mine", "t.txt"));
  const typed = "get t.txt --follow\nget bad/../a.c\nget *.zip\n";
  const { output } = await troupe(["up", "-n", "2", "--share", "peer-2=Mine"], dir.path, { typed });
  assert.match(output, /t\.txt is a file, but --follow and --ignore apply only to folders/);
  assert.match(
    output,
    /bad\/\.\.\/a\.c, and that is not a valid file name: a path segment is "\.\."/,
  );
  assert.doesNotMatch(output, /did you mean/);
});
