// Makes docs/pictures/observer.png from the example shop, which takes a little over a minute:
// `npm run build && node scripts/docs/picture_observer.mjs`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { chromium } from "playwright-core";
import { root } from "../files.mjs";

/** The time to wait until the charts show a full minute of history. */
const HISTORY_MS = 61_000;

const folder = mkdtempSync(join(tmpdir(), "troupe-picture-"));
/** @type {import("node:child_process").ChildProcess[]} */
const children = [];

/** Starts a program and returns its first line. @param {readonly string[]} args */
async function start(...args) {
  const env = { ...process.env, XDG_RUNTIME_DIR: folder };
  const child = spawn(process.execPath, args, {
    cwd: root,
    env,
    stdio: ["ignore", "pipe", "ignore"],
  });
  children.push(child);
  const [line] = await once(createInterface({ input: child.stdout }), "line");
  return line;
}

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  chromiumSandbox: process.getuid?.() !== 0,
});
try {
  await start("dist/examples/shop/main.js");
  const watch = JSON.parse(await start("dist/src/cli/main.js", "watch", "--json"));
  const page = await browser.newPage({
    viewport: { width: 1440, height: 920 },
    colorScheme: "light",
    reducedMotion: "reduce",
  });
  await page.goto(watch.page);
  await page.getByRole("button", { name: "mailer", exact: true }).click();
  await sleep(HISTORY_MS);
  // Wait until the mailbox chart shows a backlog of at least ten messages.
  await page.locator(".summary .chart").last().locator("b").getByText(/\d\d/).waitFor();
  await page.screenshot({ path: join(root, "docs/pictures/observer.png") });
} finally {
  await browser.close();
  for (const child of children) child.kill("SIGKILL");
  rmSync(folder, { recursive: true });
}
