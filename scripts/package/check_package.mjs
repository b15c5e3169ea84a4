// Checks the package as users install it: the tarball with npx, the typed import on Node and Deno,
// and the sources for JSR. Worker threads must start in each case. Run `node
// scripts/package/check_package.mjs` after a build. With `--demo`, only the installed tarball's
// demo runs. With `--bun COMMAND...`, only a threaded program runs, on the Bun that COMMAND starts.
// With `--tools`, troupe runs under Jest and Vitest, and from traced output instead.
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { filesUnder, root } from "../files.mjs";

const DENO = JSON.parse(readFileSync(join(root, "package.json"), "utf8")).scripts.deno.split(" ");
const TOOLS = ["jest@30.5.2", "vitest@5.1.2", "tsx@4.23.18", "@vercel/nft@1.11.36", "next@16.5.3"];
/** Later versions leave publishing to jsr 0.16, which npm cannot install yet. */
const PUBLISHING_DENO = "deno@2.9.6";
const MAX_INSTALLED_MIB = 30;
const work = mkdtempSync(join(tmpdir(), "troupe-package-"));
const app = join(work, "app");
// Use a short, private runtime folder, because the path of a Unix socket is limited to 103 bytes.
const env = {
  ...process.env,
  XDG_RUNTIME_DIR: mkdtempSync(join(tmpdir(), "tp-")),
  NO_COLOR: "1",
  NEXT_TELEMETRY_DISABLED: "1",
};

const PROGRAM = `import { createCluster } from "troupe";
import { actor, createSystem } from "troupe/actor";
await using cluster = await createCluster({ peers: 3, folder: "./run" });
const { tracker } = await cluster.tracker();
await using system = await createSystem();
console.log(tracker, cluster.peers.length, typeof actor, typeof system.inspect);
`;

/** Connects two machines, which must need no package beyond troupe's own dependencies. */
const NETWORK_PROGRAM = `
import { actor, connectMachines, createSystem } from "troupe";
const [north, south] = [await createSystem(), await createSystem()];
await north.spawn(actor(() => ({ say: (text) => "heard " + text })), undefined, { name: "chat.a" });
const common = { passphrase: "one two three four", share: { prefix: "chat.", methods: ["say"] } };
const { place } = await connectMachines(north, { ...common, machine: "a", listen: "127.0.0.1:0" });
await connectMachines(south, { ...common, machine: "b", join: place.addresses });
console.log(await south.registry.via("chat.a").ask.say("hello"));
await Promise.all([north.shutdown(), south.shutdown()]);
`;

/** Crashes a supervised actor in a worker thread, and calls its replacement. */
const THREADED_PROGRAM = `
import { isMainThread } from "node:worker_threads";
import { actor, child, createSystem, fromModule, supervisor } from "troupe/actor";
export default actor(() => ({
  runtime: () => (isMainThread ? "main thread" : "worker") + " on Bun " + process.versions.bun,
  crash: () => process.exit(1),
}));
if (isMainThread) {
  const start = fromModule(new URL(import.meta.url));
  const children = [child({ id: "worker", name: "worker", start, placement: "thread" })];
  const system = await createSystem();
  await system.spawn(supervisor({}, children));
  const worker = system.registry.via("worker");
  console.log(await worker.ask.crash().catch((error) => error.code), await worker.ask.runtime());
  await system.shutdown();
}
`;

/**
 * Runs a command and returns its stdout. Throws if the command fails.
 *
 * @param {string} what
 * @param {string[]} command
 * @param {string} [cwd]
 * @param {Record<string, string>} [variables] additional environment variables
 */
function run(what, command, cwd = app, variables = {}) {
  console.log(`-- ${what}: ${command.join(" ")}`);
  const [program = "", ...args] = command;
  try {
    return execFileSync(program, args, {
      cwd,
      env: { ...env, ...variables },
      encoding: "utf8",
      timeout: 240_000,
      stdio: ["ignore", "pipe", "pipe"],
    });
  } catch (error) {
    const { stdout, stderr } = /** @type {{ stdout: string, stderr: string }} */ (error);
    console.error(`${stdout}\n${stderr}`);
    throw new Error(`${what} failed`, { cause: error });
  }
}

/** @param {string} what @param {string} text @param {RegExp} wanted */
function expect(what, text, wanted) {
  if (!wanted.test(text)) throw new Error(`${what}: expected ${wanted}, got:\n${text}`);
}

/**
 * Checks that the CLI can start a cluster in the background, list it and stop it.
 *
 * @param {string} what
 * @param {string[]} troupe
 */
function checkCommands(what, troupe) {
  expect(what, run(what, [...troupe, "--version"]), /^\d+\.\d+\.\d+\n$/);
  expect(what, run(what, [...troupe, "up", "-d", "-n", "3", "--name", "pack", "--json"]), /"pack"/);
  expect(what, run(what, [...troupe, "ps"]), /^pack +3\/3/m);
  expect(what, run(what, [...troupe, "down"]), /^stopped pack\n$/);
}

/** Returns the Markdown links in `folder` that point to missing files. @param {string} folder */
function findDeadLinks(folder) {
  return filesUnder(".", folder).filter((path) => path.endsWith(".md")).flatMap((page) => {
    const text = readFileSync(join(folder, page), "utf8").replace(/```[^]*?```/g, "");
    return [...text.matchAll(/\]\((?![a-z]+:)([^)#\s]+)/g)]
      .filter(([, link = ""]) => !existsSync(join(folder, dirname(page), link)))
      .map(([, link]) => `${page}: ${link}`);
  });
}

/**
 * Returns the sources that a source map in `folder` names but that are neither embedded nor
 * shipped. Vite warns about each such source.
 * @param {string} folder
 */
function findMissingSources(folder) {
  return filesUnder("dist", folder).filter((path) => path.endsWith(".map")).flatMap((map) => {
    /** @type {{ sources: string[], sourcesContent?: (string | null)[] }} */
    const { sources, sourcesContent = [] } = JSON.parse(readFileSync(join(folder, map), "utf8"));
    return sources
      .filter((source, i) => !sourcesContent[i] && !existsSync(join(folder, dirname(map), source)))
      .map((source) => `${map}: ${source}`);
  });
}

/** Packs the checkout, installs the tarball in `app`, and returns the tarball's path. */
function installTarball() {
  mkdirSync(app);
  const tarball = run("pack", ["npm", "run", "--silent", "pack", "--", work], root).trim();
  writeFileSync(
    join(app, "package.json"),
    '{ "name": "app", "private": true, "type": "module" }\n',
  );
  run("install", ["npm", "install", "--silent", "--no-audit", "--no-fund", tarball]);
  const sizes = filesUnder("node_modules", app).map((path) => statSync(join(app, path)).size);
  const mib = sizes.reduce((sum, size) => sum + size, 0) / 2 ** 20;
  console.log(`The installation takes ${mib.toFixed(1)} MiB.`);
  if (mib > MAX_INSTALLED_MIB) throw new Error(`The limit is ${MAX_INSTALLED_MIB} MiB`);
  return tarball;
}

/** @param {string} tarball */
function checkInstallations(tarball) {
  const paths = run("contents", ["tar", "tzf", tarball], work);
  for (
    const needed of [
      "dist/src/mod.d.ts",
      "dist/workers/thread.js",
      "dist/sbom.cdx.json",
      "README.md",
      "LICENSE",
    ]
  ) {
    expect("the tarball's files", paths, new RegExp(`^package/${needed}$`, "m"));
  }
  if (/^package\/(dist\/)?(test|bench)\/.*s$/m.test(paths)) {
    throw new Error("Tests are in the tarball");
  }
  const installed = join(app, "node_modules", "troupe");
  if ("scripts" in JSON.parse(readFileSync(join(installed, "package.json"), "utf8"))) {
    throw new Error("The tarball has scripts, which npm 12 and pnpm would ask about");
  }
  const dead = [...findDeadLinks(installed), ...findMissingSources(installed)];
  if (dead.length > 0) throw new Error(`Links lead nowhere in the package:\n${dead.join("\n")}`);

  // Compiling the program with tsc also checks the declarations of the package.
  writeFileSync(join(app, "app.ts"), PROGRAM);
  writeFileSync(
    join(app, "tsconfig.json"),
    JSON.stringify({
      compilerOptions: {
        target: "es2022",
        lib: ["es2022", "esnext.disposable", "dom"],
        module: "nodenext",
        strict: true,
        exactOptionalPropertyTypes: true,
        types: ["node"],
        typeRoots: [join(root, "node_modules", "@types")],
        outDir: "out",
      },
      files: ["app.ts"],
    }),
  );
  run("types", [process.execPath, join(root, "node_modules", "typescript", "bin", "tsc")]);
  const wanted = /^peer-\d 3 function function\n$/;
  expect("import on Node", run("import on Node", [process.execPath, "out/app.js"]), wanted);
  const deno = [...DENO, "run", "-A", "--node-modules-dir=manual"];
  expect("import on Deno", run("import on Deno", [...deno, "out/app.js"]), wanted);

  writeFileSync(join(app, "network.js"), NETWORK_PROGRAM);
  expect("a network", run("a network", [process.execPath, "network.js"]), /^heard hello\n$/);

  checkCommands("npx", ["npx", "--no-install", "troupe"]);
  // Clone with CRLF line endings, as Git for Windows does, into a folder whose name needs URL
  // escaping.
  const clone = "Zoë's clone";
  run("clone", ["git", "-c", "core.autocrlf=true", "clone", "--quiet", root, clone], work);
  run("install for production", ["npm", "ci", "--omit=dev"], join(work, clone));
  run("demo in production", [process.execPath, "dist/src/cli/main.js", "demo"], join(work, clone));
  for (const made of ["node_modules", "dist"]) rmSync(join(work, clone, made), { recursive: true });
  for (
    const [from, source] of [["git", `git+${pathToFileURL(root)}`], ["a clone", `../${clone}`]]
  ) {
    const into = mkdtempSync(join(work, "from-"));
    writeFileSync(join(into, "package.json"), '{ "private": true }\n');
    run(`install from ${from}`, ["npm", "install", "--silent", source], into);
    const typed = 'import("troupe").then((troupe) => console.log(typeof troupe.createCluster))';
    expect(from, run(`import from ${from}`, ["node", "-e", typed], into), /^function\n$/);
    run(`demo from ${from}`, ["npx", "--no-install", "troupe", "demo"], into);
  }

  const npx = ["npx", "--yes", "--package", tarball, "troupe"];
  expect("npx of the tarball", run("npx of the tarball", [...npx, "--version"], work), /^\d/);
  checkCommands("Deno", [...deno, "node_modules/troupe/dist/src/cli/main.js"]);

  // Deno warns about imports that it cannot analyze, and so cannot rewrite. The known cases need no
  // rewriting, because they receive an absolute location or a name from the user's project.
  const dry = `npx --yes ${PUBLISHING_DENO} publish --dry-run --allow-dirty 2>&1`;
  const output = run("publish to JSR, dry", ["sh", "-c", dry], root);
  const warned = [...output.matchAll(/^warning\[([^\]]+)\][^]*?-->\s*\S*\/(src\/\S+?\.ts):/gm)]
    .map(([, rule, file]) => `${rule} ${file}`).sort();
  const knownImports = [
    "actors/runtime/core/import_module",
    ...Array(2).fill("actors/runtime/threads/run_script"),
    ...Array(2).fill("simulation/testing/virtual/modules/sources"),
    "lab/sweep/runtime_resolvers",
  ];
  const knownResolutions = [
    "lab/sweep/deno_scopes",
    "lab/sweep/runtime_resolvers",
  ];
  const known = [
    ...knownImports.map((file) => `unanalyzable-dynamic-import src/${file}.ts`),
    ...knownResolutions.map((file) => `unanalyzable-import-meta-resolve src/${file}.ts`),
  ].sort();
  if (`${warned}` !== `${known}` || output.split("warning[").length - 1 !== known.length) {
    throw new Error(`publish to JSR, dry: other warnings than ${known.join(", ")}:\n${output}`);
  }
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  console.log(`troupe ${version}: the package works`);
}

/** Checks troupe under test runners, and in traced output such as the standalone output of Next.js. */
async function checkTools() {
  cpSync(join(root, "scripts", "package", "project"), app, { recursive: true });
  run("install tools", ["npm", "install", "--ignore-scripts", "--no-audit", ...TOOLS]);
  const jest = [process.execPath, "--experimental-vm-modules", "node_modules/jest/bin/jest.js"];
  const vitest = [process.execPath, "node_modules/vitest/vitest.mjs", "run", "--globals"];
  // With a loader, a simulated thread reads its modules in another way.
  for (const NODE_OPTIONS of ["", "--import=tsx"]) {
    const [common, note] = ["--testTimeout=60000", NODE_OPTIONS && ` with ${NODE_OPTIONS}`];
    run(`Jest${note}`, [...jest, "--transform={}", common], app, { NODE_OPTIONS });
    rmSync(join(app, "data"), { recursive: true });
    run(`Vitest${note}`, [...vitest, common, "simulation.test"], app, { NODE_OPTIONS });
  }
  // Vitest transforms the files of a linked package, unlike those of an installed one.
  const linked = join(work, "linked");
  cpSync(join(root, "scripts", "package", "project"), linked, { recursive: true });
  writeFileSync(join(linked, "package.json"), '{ "type": "module" }');
  mkdirSync(join(linked, "node_modules"));
  symlinkSync(root, join(linked, "node_modules", "troupe"), "junction");
  run("Vitest with a linked clone", [
    ...vitest,
    "--root",
    linked,
    "--testTimeout=60000",
    "simulation.test",
  ], app);

  const { nodeFileTrace } = createRequire(join(app, "package.json"))("@vercel/nft");
  const { fileList } = await nodeFileTrace([join(app, "app", "route.js")], { base: app });
  for (const path of fileList) cpSync(join(app, path), join(work, "nft", path));
  checkTracedCopy("@vercel/nft", join(work, "nft"));

  // Next.js builds with Turbopack, whose tracer follows other rules.
  run("build with Next.js", ["npx", "--no-install", "next", "build"]);
  renameSync(join(app, ".next", "standalone"), join(work, "next"));
  checkTracedCopy("Next.js", join(work, "next"));
}

/**
 * Checks that troupe runs in `folder`, which has only the files that a tracer found.
 *
 * @param {string} tracer
 * @param {string} folder
 */
function checkTracedCopy(tracer, folder) {
  for (const name of ["traced.js", "worker.js"]) cpSync(join(app, name), join(folder, name));
  run(`output of ${tracer}`, [process.execPath, "traced.js"], folder);
  // That program does not load every file. Nothing loads compiled.js, only compiled.cjs.
  const missing = filesUnder("node_modules/troupe/dist/workers", app)
    .filter((path) => !/(\.map|\.d\.ts|\/compiled\.js)$/.test(path))
    .filter((path) => !existsSync(join(folder, path)));
  if (missing.length > 0) throw new Error(`${tracer} did not find:\n${missing.join("\n")}`);
}

/** @param {string[]} bun the command that starts Bun */
function checkBun(bun) {
  writeFileSync(join(app, "threaded.js"), THREADED_PROGRAM);
  const output = run("threads on Bun", [...bun, "threaded.js"]);
  expect("threads on Bun", output, /^noproc worker on Bun \d/);
  console.log(output);
}

try {
  const [mode, ...command] = process.argv.slice(2);
  const tarball = installTarball();
  if (mode === "--bun") checkBun(command);
  else if (mode === "--tools") await checkTools();
  else console.log(run("demo", ["npx", "--no-install", "troupe", "demo"]));
  if (mode === undefined) checkInstallations(tarball);
} finally {
  rmSync(work, { recursive: true, force: true });
  rmSync(env.XDG_RUNTIME_DIR, { recursive: true, force: true });
}
