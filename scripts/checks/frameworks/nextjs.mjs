// Checks the manual's recipe for Next.js with the tarball: `node
// scripts/checks/frameworks/nextjs.mjs`.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { root } from "../../files.mjs";
import { ORDER_FILES, startEndlessResponse, startOrder } from "./nextjs_orders.mjs";
import { checkRecipe, readBlock } from "./recipe.mjs";

const PACKAGES = [
  ...["next@16.5.3", "react@19", "react-dom@19", "pg@8"],
  ...["typescript@6", "@types/node@26", "@types/pg@8", "@types/react@19"],
];

process.env.NEXT_TELEMETRY_DISABLED = "1";
const folder = mkdtempSync(join(tmpdir(), "troupe-nextjs-"));
const npm = (cwd, ...args) => execFileSync("npm", args, { cwd, encoding: "utf8" }).trim();
try {
  const tarball = npm(root, "run", "--silent", "pack", "--", folder).split("\n").at(-1);
  writeFileSync(join(folder, "package.json"), '{ "private": true }\n');
  npm(folder, "install", "--ignore-scripts", "--no-audit", "--no-fund", tarball, ...PACKAGES);
  const { dev, build, start } = JSON.parse(readBlock("json", "{"));
  const loopback = "--hostname 127.0.0.1";
  await checkRecipe({
    folder,
    actors: "lib/actors.ts",
    files: [
      "lib/system.ts",
      "lib/start.ts",
      "instrumentation.ts",
      "next.config.ts",
      "app/visits/[name]/route.ts",
    ],
    extraFiles: ORDER_FILES,
    extraChild: "./orders",
    startWork: (url, isDev) => startOrder(url, isDev, folder),
    startEndlessResponse,
    scripts: { dev: `${dev} ${loopback}`, build, start: `${start} ${loopback}` },
  });
} finally {
  rmSync(folder, { recursive: true, force: true });
}
