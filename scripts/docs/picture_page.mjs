// Takes the screenshots docs/pictures/page.png and docs/pictures/report.png for the manual: `npm
// run build && node scripts/docs/picture_page.mjs`.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { root } from "../files.mjs";

/** The URL fragment for the screenshot: a new tracker sends heartbeats during a partition. */
const MOMENT = "#story=wall&t=444";

const folder = mkdtempSync(join(tmpdir(), "troupe-picture-"));
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  chromiumSandbox: process.getuid?.() !== 0,
});

/** @param {readonly string[]} args */
const troupe = (...args) =>
  execFileSync(process.execPath, [join(root, "dist/src/cli/main.js"), ...args], { cwd: folder });

/** Opens the HTML file `name` and waits until its run has loaded. @param {string} name */
async function open(name, hash = "") {
  const page = await browser.newPage({
    viewport: { width: 1280, height: 800 },
    colorScheme: "light",
    // Disable animations, so that the screenshot catches no transition halfway.
    reducedMotion: "reduce",
  });
  await page.goto(pathToFileURL(join(folder, name)).href + hash);
  await page.locator(".page[data-ended]").waitFor();
  return page;
}

try {
  troupe("play", "--out", "page.html");
  const page = await open("page.html", MOMENT);
  await page.screenshot({ path: join(root, "docs/pictures/page.png") });

  const scenario = join(root, "examples/scenarios/leader_stalker.yaml");
  troupe("run", scenario, "--sim", "--runs", "50", "--quiet");
  troupe("report", "--out", "report.html");
  const report = await open("report.html");
  await report.setViewportSize({ width: 1440, height: 1765 });
  await report.locator(".causes").waitFor();
  await report.screenshot({ path: join(root, "docs/pictures/report.png") });
} finally {
  await browser.close();
  rmSync(folder, { recursive: true });
}
