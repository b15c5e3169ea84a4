import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { describe, it } from "node:test";
import { resolveUserPath } from "../../src/cli/paths.ts";
import { VERSION } from "../../src/actors/util/version.ts";
import { PROGRAM } from "../docs/troupe.ts";
import { tempDir } from "../support/temp_dir.ts";
import { run } from "./fake_io.ts";
import { root } from "../root.ts";

describe("troupe", () => {
  it("prints help and exits with code 0 without arguments, with --help and with help", async () => {
    const ran = await Promise.all([[], ["--help"], ["help"]].map((argv) => run(argv)));
    for (const { code, stdout, stderr } of ran) {
      assert.deepEqual([code, stderr], [0, ""]);
      assert.match(stdout, /^Usage: troupe .*\n/);
      assert.match(stdout, /^Run\n {2}demo .*\n/m);
      assert.match(stdout, /^Examples:\n {2}troupe demo/m);
      assert.match(stdout, /^Exit codes:/m);
    }
  });

  it("explains a command with its defaults and examples", async () => {
    for (const argv of [["up", "--help"], ["help", "up"]]) {
      const { code, stdout } = await run(argv);
      assert.equal(code, 0);
      assert.match(stdout, /--peers <n> .*\(default: 5, env: TROUPE_PEERS\)/);
      assert.match(stdout, /--color <when>/);
      assert.match(stdout, /^Examples:\n(.*\n)+/m);
    }
  });

  it("prints a one-line error if stdout is on a full disk", {
    skip: !existsSync("/dev/full"),
  }, () => {
    const [program = "", ...args] = PROGRAM;
    const full = openSync("/dev/full", "w");
    const { status, stderr } = spawnSync(program, [...args, "explain", "noproc"], {
      stdio: ["ignore", full, "pipe"],
      encoding: "utf8",
    });
    closeSync(full);
    assert.equal(status, 2);
    assert.match(stderr, /^error: .*no space left on device.*\n$/i);
  });

  it("exits on quit even if a timed fault is still active", async () => {
    await using dir = await tempDir();
    const [program = "", ...args] = PROGRAM;
    const { signal, stdout } = spawnSync(
      program,
      [...args, "up", "-n", "2", "--profile", "crowd"],
      {
        cwd: dir.path,
        env: { ...process.env, XDG_RUNTIME_DIR: dir.path },
        input: "link 1 2 delay 1ms for 1h\nquit\n",
        encoding: "utf8",
        timeout: 40_000,
      },
    );
    assert.match(stdout, /faulty for 1h/);
    assert.equal(signal, null);
  });

  it("expands a ~ that the shell left in place, as in --out=~/x", () => {
    assert.equal(resolveUserPath("/work", "~/x"), join(homedir(), "x"));
    assert.equal(resolveUserPath("/work", "~x"), resolve("/work/~x"));
  });

  it("rejects an empty path, such as an unset shell variable produces", async () => {
    for (const argv of [["check", ""], ["run", ""], ["init", ""]]) {
      const { code, stderr } = await run(argv);
      assert.deepEqual(
        [code, stderr],
        [2, `error: The path "" is empty. Specify a file or a folder.\n`],
      );
    }
  });

  it("prints the version from package.json and deno.json", async () => {
    for (const flag of ["-V", "--version"]) {
      assert.deepEqual(await run([flag]).then(({ code, stdout }) => [code, stdout]), [
        0,
        `${VERSION}\n`,
      ]);
    }
    for (const name of ["package.json", "deno.json"]) {
      const { version } = JSON.parse(readFileSync(join(root(), name), "utf8"));
      assert.equal(version, VERSION, name);
    }
  });

  const wrong: [argv: string[], says: RegExp][] = [
    [["upp"], /Unknown command "upp"; did you mean "up"\?/],
    [["help", "dmeo"], /Unknown command "dmeo"; did you mean "demo"\?/],
    [["serch"], /did you mean "search"\?\n.*is a console command/],
    [["crash"], /missing required argument .*\n {2}Example: .*crash tracker\n$/],
    [["test", "x.yaml"], /not a .* test file\n.*troupe run/],
    [["up", "--peers", "0"], /'--?.*peers <n>' argument '0' is invalid.*from 1 to 100/],
    [["up", "--peers", "101"], /argument '101' is invalid/],
    [["up", "--peers", "2.5"], /argument '2.5' is invalid/],
    [["up", "--peers"], /argument missing/],
    [["up", "--profile", "slow"], /argument 'slow' is invalid.*default, fast, turbo, sparse/],
    [["up", "--for", "5"], /argument '5' is invalid.*500ms, 10s or 1m30s/],
    [["up", "--share", "/no/such/folder"], /--share is "\/no\/such\/folder".*does not exist/],
    [["up", "--quorum", "2"], /--quorum is 2, expected at least 3, the majority of 5/],
    [["up", "-n", "3", "--quorum", "4"], /--quorum is 4, expected at most 3/],
    [["up", "--protocol", "unsafe-voting"], /--protocol unsafe-voting .*\n.*--unsafe/],
    [["up", "--protocol", "seed-literal"], /--protocol seed-literal .*\n.*Add --unsafe/],
    [
      ["up", "--heartbeat", "200ms"],
      /--heartbeat is 200ms, expected at most a third of the election timeout \(150ms\)/,
    ],
    [
      ["up", "--timeout", "10ms-20ms"],
      /--timeout is 10-20ms, expected .* the heartbeat interval \(50ms\)/,
    ],
    [["up", "-n", "3", "--share", "peer-4=."], /--share names peer-4, expected peer-1 to peer-3/],
    [["up", "--listen", "here"], /--listen is "here", expected host:port/],
    [["up", "--join", "192.0.2.7:4711", "x"], /--join is "x", expected host:port/],
    [["up", "--net", "Office"], /--net is "Office", expected lowercase letters/],
    [["up", "--sed", "1"], /unknown option '--sed' \(Did you mean --seed\?\)/],
    [
      ["run", "x.yaml", "--peers", "7"],
      /unknown option '--peers'.*--set cluster\.peers=7 instead/s,
    ],
    [["up", "--name", "x".repeat(64)], /expected up to 63 letters, digits and dashes/],
    [["up", "extra"], /too many arguments/],
    [["up", "--color", "blue"], /argument 'blue' is invalid/],
    [["demo", "--size", "big"], /argument 'big' is invalid/],
    [["test", "."], /is a folder, expected a test file/],
    [["test", "gone.test.js"], /gone\.test\.js cannot be read: ENOENT$/m],
    [["runs", "--downloads"], /--downloads requires --prune/],
    [["up", "--new"], /--new applies only to a cluster of several machines/],
    [
      ["up", "--passphrase-file", "x"],
      /--passphrase-file applies only to a cluster of several machines/,
    ],
  ];
  for (const [argv, says] of wrong) {
    it(`rejects: ${argv.join(" ")}`, async () => {
      await using dir = await tempDir();
      const { code, stdout, stderr } = await run(argv, { cwd: dir.path });
      assert.equal(code, 2);
      assert.equal(stdout, "");
      assert.match(stderr, says);
      assert.doesNotMatch(stderr, / {4}at /);
      assert.equal(existsSync(join(dir.path, ".troupe", "runs", "latest")), false);
    });
  }

  it("warns about an option without effect and continues", async () => {
    const { stderr } = await run(["run", "none.yaml", "--live", "--jobs", "2"]);
    assert.match(stderr, /^Ignoring --jobs because --live.*\nerror: .*none\.yaml/);
  });

  it("rejects a file where a folder is expected, naming the option and the path", async () => {
    await using dir = await tempDir();
    const file = await dir.write("file.txt", "x");
    const { code, stderr } = await run(["up", "--downloads", file]);
    assert.equal(code, 2);
    assert.ok(stderr.includes(`--downloads is "${file}", expected a folder: it is a file`), stderr);
  });
});
