// Builds the static website in _site/: `npm run site`. It works under any URL path and from disk.
//
//   index.html, crash.svg   the front page and its animation
//   play.html               the output of `troupe play`; a story is play.html#story=<name>
//   manual/                 the README, docs/, the files that they link to, and the TypeDoc API
//   search.html             a full-text search of manual/
import { execFileSync, execSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { buildSync } from "esbuild";
import { root } from "../files.mjs";
import { movingPicture, run } from "./moving_picture.mjs";
import { sectionsOf } from "./sections.mjs";

/**
 * These tools run through `npx`, so that `npm ci` does not install packages that only the site
 * needs.
 */
const TOOLS = ["typedoc@0.28.20", "typescript@6.0.3"];
const SITE = join(root, "_site");

/** @param {string} path */
const read = (path) => readFileSync(join(root, path), "utf8");

/** @param {string} name @param {string} text */
const write = (name, text) => writeFileSync(join(SITE, name), text);

/** @param {string} text */
const escaped = (text) => text.replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);

/**
 * Writes site/<name> inside the shared page frame, replacing each `{{ word }}` from `values`.
 * @param {string} name
 * @param {Record<string, string>} values
 */
function writePage(name, values) {
  /** @param {string} text @returns {string} */
  const fill = (text) =>
    text.replace(
      /\{\{ (\w+) \}\}/g,
      (_all, word) => word === "main" ? fill(read(`site/${name}`)) : values[word],
    );
  write(name, fill(read("site/frame.html")));
}

/** Returns JavaScript as HTML, with keywords, strings and comments marked. @param {string} code */
function highlight(code) {
  const tokens = /(\/\/.*|"[^"]*"|`[^`]*`|\b(?:import|from|const|let|return|await)\b)/;
  return code.trimEnd().split(tokens).map((part, i) => {
    if (i % 2 === 0) return escaped(part);
    const kind = part.startsWith("//") ? "comment" : /^["`]/.test(part) ? "string" : "keyword";
    return `<span class="${kind}">${escaped(part)}</span>`;
  }).join("");
}

/** Writes the page of `troupe play`, with a link back to the front page. */
function writePlayer() {
  const args = ["dist/src/cli/main.js", "play", "--out", join(SITE, "play.html")];
  execFileSync(process.execPath, args, { cwd: root });
  const link = '<link rel="home" href="index.html">';
  write("play.html", read("_site/play.html").replace("<title>", `${link}<title>`));
}

function writeFrontPage() {
  /** @type {{ name: string, kind: string, title: string, teaches: string }[]} */
  const stories = JSON.parse(read("dist/lib/page/stories.json"));
  /** @param {string} kind */
  const tiles = (kind) =>
    stories.filter((story) => story.kind === kind).map(({ name, title, teaches }) =>
      `<li><a href="play.html#story=${name}"><b>${escaped(title)}</b> ${escaped(teaches)}</a></li>`
    ).join("\n");
  // Copy the limits from the rendered README, so that they have a single source.
  const [, limits] =
    /id="limits-and-figures"[^]*?(<ul>[^]*?<\/ul>)/.exec(read("_site/manual/index.html")) ?? [];
  if (limits === undefined) throw new Error('The README has no list below "Limits and figures"');
  const [, crashScript] = /^## Script a crash$[^]*?^```js\n([^]*?)^```$/m.exec(read("README.md")) ??
    [];
  if (crashScript === undefined) throw new Error('The README has no code below "Script a crash"');
  const picture = movingPicture(run(), "tall");
  write("crash.svg", picture);
  write("still.svg", picture.replace(/^\.a\d+\{animation.*\n/gm, ""));
  writePage("index.html", {
    title: "troupe: a fault-tolerant actor runtime for Node.js and Deno",
    crashScript: highlight(crashScript),
    example: highlight(read("site/example.mjs")),
    experiments: tiles("experiment"),
    outages: tiles("outage"),
    limits: limits.replaceAll('href="', 'href="manual/'),
  });
}

function writeSearch() {
  // Write the index as a script, because a page opened from disk cannot use `fetch`.
  write("sections.js", `globalThis.SECTIONS = ${JSON.stringify(sectionsOf(SITE))};\n`);
  buildSync({ absWorkingDir: root, entryPoints: ["site/search.js"], outdir: SITE, bundle: true });
  writePage("search.html", { title: "Search: troupe" });
}

rmSync(SITE, { recursive: true, force: true });
mkdirSync(SITE);
const packages = TOOLS.map((tool) => `--package ${tool}`).join(" ");
execSync(`npx --yes ${packages} typedoc --options site/typedoc.json`, {
  cwd: root,
  stdio: "inherit",
});
buildSync({
  absWorkingDir: root,
  entryPoints: ["site/site.css"],
  outdir: SITE,
  bundle: true,
  minify: true,
  loader: { ".woff2": "file" },
});
write(
  "typeface_licence.txt",
  read("node_modules/@fontsource-variable/atkinson-hyperlegible-next/LICENSE"),
);
writePlayer();
writeFrontPage();
writeSearch();
console.log(join(SITE, "index.html"));
