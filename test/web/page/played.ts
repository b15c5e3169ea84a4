import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { after, afterEach } from "node:test";
import axe from "axe-core";
import type { Download, Page } from "playwright-core";
import { run } from "../../cli/fake_io.ts";
import { type OpenPage, openPage, type PageOptions } from "../../support/browser.ts";
import { eventually } from "../../support/eventually.ts";
import { type TempDir, tempDir } from "../../support/temp_dir.ts";

/**
 * Not by `waitForFunction`: looking again is code made of text, which the page's policy forbids.
 */
export const PATIENT = { timeoutMs: 60_000 };

/** What takes little to simulate; peer-3 leads. */
export const SHORT = "scenario: short\ncluster: { latency: 1ms..3ms }\nuntil: 1s\n";

const written = new Map<string, Promise<TempDir>>();
const opened: OpenPage[] = [];

afterEach(async () => {
  const pages = opened.splice(0);
  await Promise.all(pages.map((page) => page[Symbol.asyncDispose]()));
  assert.deepEqual(pages.flatMap(({ wrong }) => wrong), [], "errors, or questions to a network");
});
after(() =>
  Promise.all([...written.values()].map(async (dir) => (await dir)[Symbol.asyncDispose]()))
);

async function write(scenario: string, flags: readonly string[]): Promise<TempDir> {
  const dir = await tempDir();
  if (scenario !== "") await dir.write("played.yaml", scenario);
  const argv = [
    "play",
    ...(scenario === "" ? [] : ["played.yaml"]),
    ...flags,
    "--out",
    "page.html",
  ];
  const { code, stdout, stderr } = await run(argv, { cwd: dir.path });
  assert.equal(code, 0, stderr);
  assert.equal(stdout, `${join(dir.path, "page.html")}\n`);
  return dir;
}

/**
 * A page that `troupe play` made of `scenario`, as somebody opens it who was never there. Unless
 * told that is somebody who wants no motion: time then leaps from sentence to sentence, and no test
 * waits for it.
 */
export async function play(
  { scenario = SHORT, flags = [], hash = "", isHasty = false, ...options }: PageOptions & {
    readonly scenario?: string;
    readonly flags?: readonly string[];
    readonly hash?: string;
    /** Whether it is used before its simulator has started. */
    readonly isHasty?: boolean;
  } = {},
): Promise<{ readonly page: Page; readonly dir: TempDir }> {
  const key = `${flags} ${scenario}`;
  if (!written.has(key)) written.set(key, write(scenario, flags));
  const dir = await written.get(key)!;
  const address = `file://${join(dir.path, "page.html")}${hash}`;
  const one = await openPage(address, { reducedMotion: "reduce", ...options });
  opened.push(one);
  await (isHasty ? one.page.locator(".peer").first().waitFor() : simulated(one.page));
  return { page: one.page, dir };
}

/** Waits until all that was done is simulated. */
export function simulated(page: Page): Promise<void> {
  return page.locator("main[data-ended]").waitFor();
}

/** Waits until time stands at a sentence with these words. */
export async function says(page: Page, words: string | RegExp): Promise<void> {
  await page.locator('main[data-ended][data-moving="false"] .sentence', { hasText: words })
    .waitFor();
}

/** Clicks the button of that name. */
export function press(page: Page, name: string): Promise<void> {
  return page.getByRole("button", { name, exact: true }).click();
}

/** Waits until the scenario on the desk is one that `fits`. */
export function scenarioIs(page: Page, fits: RegExp | string): Promise<unknown> {
  return eventually(`a scenario like ${fits}`, async () => {
    const text = await page.locator(".side-panel textarea").inputValue();
    return typeof fits === "string" ? text === fits : fits.test(text);
  }, PATIENT);
}

/** Shows the moment `ms`, by the slider. */
export async function seek(page: Page, ms: number): Promise<void> {
  await page.getByLabel("moment").evaluate((slider, ms) => {
    Object.assign(slider, { value: ms }).dispatchEvent(new Event("input", { bubbles: true }));
  }, ms);
}

/** What "Share" offers. */
export async function share(page: Page): Promise<string> {
  await press(page, "Share");
  await page.getByRole("dialog").getByText(/was copied|Copy this/).waitFor();
  return await page.getByRole("dialog").locator("textarea").inputValue();
}

/** axe-core reads a space between the two boxes of a label that can be shortened in its middle. */
const SPLIT_LABEL = /^label-content-name-mismatch: <button type="button" class="label"/;

/** What axe-core finds on the page as it is. */
export async function barriersOf(page: Page): Promise<string[]> {
  await page.evaluate(`globalThis.axe ?? (() => { ${axe.source} })(); 0`);
  const { violations }: axe.AxeResults = await page.evaluate(
    "axe.run({ preload: false, resultTypes: ['violations'] })",
  );
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html }) => `${id}: ${html.slice(0, 120)}`)
  ).filter((barrier) => !SPLIT_LABEL.test(barrier));
}

/** What the browser saved. */
export async function saved(download: Promise<Download>): Promise<string> {
  return await readFile(await (await download).path(), "utf8");
}
