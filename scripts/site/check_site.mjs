// Tests the output of `npm run site` in Chromium, offline: `npm run check:site`. The site must
// load, play and search, both from a web server under a subpath and from disk. No link may be dead.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { extname, join, posix } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { filesUnder, root } from "../files.mjs";
import { ENTRY_MODULES, listExports } from "./api_exports.mjs";

const SITE = join(root, "_site");
const TYPES = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
};
const files = new Set(filesUnder(".", SITE).map((path) => path.slice(2)));
assert.ok(existsSync(SITE), "There is no site: npm run site");

/** Search queries, each with a URL pattern that one of the first three results must match. */
const SEARCHES = {
  "--profile": /docs_(reference_cli|reference_raft|how-to_several_machines)\.html#/,
  "createCluster": /functions\/.*createCluster\.html$/,
  "new passphrase": /several_machines\.html#change-the-passphrase$/,
  "supervsor": /[Ss]upervis/,
  "does it work behind NAT?": /networking\.html#nat-firewalls-and-relays$/,
  "how do I change the timeout of a call?": /timeouts_and_errors\.html#/,
  "can there be two leaders at the same time?": /raft\.html#split-brain/,
};

/**
 * Asserts that every link's file and anchor exist, and that no resource loads from another host.
 */
function checkLinks() {
  const pages = new Map(
    [...files].filter((path) => path.endsWith(".html")).map((path) => [
      path,
      readFileSync(join(SITE, path), "utf8").replace(/(<script[^>]*>)[^]*?<\/script>/g, "$1"),
    ]),
  );
  const links = [...pages].flatMap(([page, html]) =>
    [...html.matchAll(/<(\w+)\b[^>]*? (?:href|src|srcset|action)="([^"]*)"/g)].map((
      [, tag, to],
    ) => ({
      page,
      tag,
      to,
    }))
  );
  const dead = links.filter(({ page, tag, to }) => {
    // `<use>` refers to icons that a script inserts at run time.
    if (tag === "use") return false;
    if (/^[a-z]+:|^\/\//.test(to)) return tag !== "a" && !to.startsWith("data:");
    const [path, anchor] = to.split("#").map(decodeURIComponent);
    const file = path === "" ? page : posix.join(posix.dirname(page), path);
    if (to.startsWith("/") || !files.has(file)) return true;
    // Fragments of play.html name stories, not anchors. The browser test opens them.
    return anchor && file !== "play.html" && pages.has(file) &&
      !pages.get(file).includes(` id="${anchor}"`);
  });
  assert.deepEqual(dead, []);
  assert.ok(links.length > 1_000, `${links.length} links`);
  console.log(`${pages.size} pages, ${links.length} links, none dead`);
}

/** Asserts that the page of each entry point lists exactly its exports. */
function checkExports() {
  for (const [specifier, exports] of Object.entries(listExports())) {
    const page = join(SITE, `manual/modules/src_${ENTRY_MODULES[specifier]}.html`);
    const terms = readFileSync(page, "utf8").match(/<dt class="tsd-member-summary[^]*?<\/dt>/g);
    const listed = terms.map((term) => term.replace(/<[^>]+>/g, "").trim());
    assert.deepEqual(listed.sort(), exports.map(({ name }) => name).sort());
    console.log(`${specifier}: ${listed.length} exports in the reference`);
  }
}

/**
 * Opens a browser page that can load only URLs under `home`. Its errors are collected in `wrong`.
 */
async function openOfflinePage(browser, home, width) {
  const page = await browser.newPage({ viewport: { width, height: 800 } });
  const wrong = [];
  page.setDefaultTimeout(60_000);
  page.on("console", (message) => message.type() === "error" && wrong.push(message.text()));
  page.on("pageerror", (error) => wrong.push(error.message));
  await page.route(
    (url) => !url.href.startsWith(home) && !/^(blob|data):/.test(url.href),
    (route) => {
      wrong.push(`asks for ${route.request().url()}`);
      return route.abort();
    },
  );
  return { page, wrong };
}

async function assertNoOverflow(page) {
  const over = await page.evaluate("document.documentElement.scrollWidth - innerWidth");
  assert.ok(over <= 0, `${page.url()} is ${over} px wider than its window`);
}

async function checkFirstScreen(page, home) {
  await page.goto(`${home}index.html`);
  await page.evaluate("document.fonts.ready");
  const screen = page.viewportSize();
  const ring = await page.getByRole("img", { name: "Five peers in a ring" }).boundingBox();
  assert.ok(ring.y + ring.height <= screen.height, "The ring is not on the first screen");
  // On a phone, the script follows the ring.
  const script = await page.locator(".example", { hasText: "createCluster" }).boundingBox();
  const screens = screen.width > screen.height ? 1 : 2;
  assert.ok(script.y + script.height <= screens * screen.height, "The script is too far down");
  for (const example of await page.locator(".example").all()) {
    const hidden = await example.evaluate((code) => code.scrollWidth - code.clientWidth);
    assert.equal(hidden, 0, "An example is clipped");
  }
}

async function checkPlayer(page, home) {
  await page.goto(`${home}index.html`);
  await assertNoOverflow(page);
  assert.ok(await page.locator(".door img").evaluate((picture) => picture.naturalWidth > 0));
  await page.getByRole("link", { name: "Crash the tracker" }).click();
  const crash = page.getByRole("button", { name: /^Crash peer-\d/ });
  const [lost] = /\d/.exec(await crash.innerText());
  await crash.click();
  // Playback pauses at each caption, so press Space until the new tracker appears.
  const led = page.locator(".sentence", { hasText: new RegExp(`Peer-(?!${lost})\\d leads now`) });
  const waits = page.locator('main[data-ended][data-moving="false"] .sentence');
  await waits.filter({ hasNotText: "What if it crashes?" }).waitFor();
  for (let step = 0; !await led.isVisible(); step++) {
    assert.ok(step < 10, "No other peer leads");
    await page.keyboard.press("Space");
    await page.evaluate("new Promise(requestAnimationFrame)");
    await led.or(waits).waitFor();
  }
  await page.getByRole("link", { name: "troupe", exact: true }).click();
  await page.locator(".example", { hasText: "createSystem" }).waitFor();
}

/** Checks that the API page is grouped by task, has summaries, and links clear of the header. */
async function checkApiPages(page, home) {
  await page.goto(`${home}index.html`);
  await page.getByRole("link", { name: "API", exact: true }).click();
  await page.getByRole("heading", { name: "Supervise actors" }).waitFor();
  await assertNoOverflow(page);
  const entries = await page.locator("dt.tsd-member-summary").evaluateAll((terms) =>
    terms.map((term) => [term.textContent.trim(), term.nextElementSibling.textContent.trim()])
  );
  assert.ok(entries.length > 50, `${entries.length} exports`);
  assert.deepEqual(entries.filter(([name, summary]) => name.includes("→") || summary === ""), []);

  await page.goto(`${home}manual/index.html#quick-start`);
  const header = await page.locator(".tsd-page-toolbar").boundingBox();
  const heading = await page.locator("#quick-start").boundingBox();
  assert.ok(heading.y >= header.y + header.height, "The header covers a linked heading");
}

async function checkStories(page, home) {
  await page.goto(`${home}index.html`);
  const stories = await page.locator('a[href*="#story="]').evaluateAll((links) =>
    links.map((link) => [link.href, link.querySelector("b").textContent])
  );
  assert.ok(stories.length >= 8, `${stories.length} stories`);
  for (const [address, title] of stories) {
    await page.goto(address);
    await page.locator("main[data-ended] .kicker", { hasText: title }).waitFor();
  }
  console.log(`${stories.length} stories open at their addresses`);
}

async function checkSearch(page, home) {
  await page.goto(`${home}manual/documents/docs_reference_cli.html`);
  await assertNoOverflow(page);
  await page.locator(".site-menu a", { hasText: "Test your actors in code" }).waitFor({
    state: "attached",
  });
  await page.locator(".page-menu a", { hasText: "troupe demo: " }).waitFor({
    state: "attached",
  });
  await page.keyboard.type("/lease\n");
  await page.getByRole("status").getByText("Best results for “lease”").waitFor();
  for (const [words, wanted] of Object.entries(SEARCHES)) {
    await page.getByRole("searchbox").fill(words);
    const found = await page.locator(".found a").evaluateAll((links) =>
      links.slice(0, 3).map(({ href }) => href)
    );
    assert.ok(found.some((to) => wanted.test(to)), `"${words}" finds ${found.join(" ")}`);
  }
  await page.locator(".found a").first().click();
  await page.locator(".col-content").waitFor();
  await page.goto(`${home}search.html?q=${encodeURIComponent("<img src=x> zzzz")}`);
  await page.getByText("for “<img src=x> zzzz”").waitFor();
  await page.getByRole("searchbox").fill("zzzz");
  await page.getByText("No results for “zzzz”").waitFor();
}

checkLinks();
checkExports();
// The example on the front page prints what its comment says.
const env = { ...process.env, FORCE_COLOR: "0" };
const cwd = mkdtempSync(join(tmpdir(), "troupe-site-"));
try {
  const example = join(root, "site/example.mjs");
  assert.equal(execFileSync(process.execPath, [example], { cwd, env, encoding: "utf8" }), "70\n");
} finally {
  rmSync(cwd, { recursive: true });
}
const server = createServer(({ url = "" }, response) => {
  const path = decodeURIComponent(new URL(url, "http://localhost").pathname).replace(
    /^\/troupe\//,
    "",
  );
  if (!files.has(path)) return response.writeHead(404).end();
  response.writeHead(200, { "content-type": TYPES[extname(path)] ?? "application/octet-stream" });
  response.end(readFileSync(join(SITE, path)));
}).listen(0, "127.0.0.1");
await once(server, "listening");
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  // Chromium's sandbox does not work for the root user.
  chromiumSandbox: process.getuid?.() !== 0,
});
try {
  for (
    const [how, home, width, visits] of [
      ["from a server", `http://127.0.0.1:${server.address().port}/troupe/`, 1280, [
        checkFirstScreen,
        checkPlayer,
        checkStories,
        checkApiPages,
        checkSearch,
      ]],
      ["from disk, on a phone", `${pathToFileURL(SITE)}/`, 390, [
        checkFirstScreen,
        checkPlayer,
        checkApiPages,
        checkSearch,
      ]],
    ]
  ) {
    const { page, wrong } = await openOfflinePage(browser, home, width);
    for (const visit of visits) await visit(page, home);
    assert.deepEqual([...new Set(wrong)], []);
    await page.close();
    console.log(`it opens, plays and searches ${how}`);
  }
} finally {
  await browser.close();
  server.close();
}
