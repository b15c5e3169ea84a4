import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { run } from "../cli/fake_io.ts";
import { noBrowser } from "../support/browser.ts";
import { eventually } from "../support/eventually.ts";
import { play, saved } from "./played.ts";

const options = { skip: noBrowser };
/** What takes little to simulate. */
const SHORT = "scenario: short\nuntil: 500ms\n";
/** Not by `waitForFunction`: looking again is code made of text, which the page's policy forbids. */
const PATIENT = { timeoutMs: 60_000 };

/** Who is tracker at the moment that is shown. */
async function trackerOf(page: Page, epoch: number): Promise<string> {
  const state = page.locator(".tracker [role=status]", { hasText: `is tracker of epoch ${epoch}` });
  return await state.locator("strong").textContent() ?? "";
}

const text = (page: Page): Promise<string> => page.locator("textarea").inputValue();

test(
  "whoever crashes the tracker sees the next one, and can go back and do something else",
  options,
  async () => {
    const { page, wrong } = await play(SHORT);
    const first = await trackerOf(page, 1);
    await page.keyboard.press("c");
    await eventually("the deed", async () => /crash/.test(await text(page)), PATIENT);
    // Also who acts before the run has begun sees at once what comes of it.
    assert.doesNotMatch(await page.locator(".moment").textContent() ?? "", /^[-\u2212]/);
    await page.keyboard.press("End");
    const second = await trackerOf(page, 2);
    assert.notEqual(second, first);
    assert.match(await text(page), /do: crash, who: tracker/);

    const last = page.locator(".story li").first();
    await page.keyboard.press("ArrowLeft");
    await page.locator(".story li", { hasText: "crash" }).getByRole("button").click();
    await page.keyboard.press("ArrowRight");
    await last.getByText("is down").waitFor();
    await page.keyboard.press("ArrowLeft");
    await last.getByText("crash").waitFor();
    assert.equal(await trackerOf(page, 1), first);
    await page.keyboard.press("z");
    await eventually("no deed", async () => !/crash/.test(await text(page)), PATIENT);
    await page.keyboard.press("End");
    assert.equal(await trackerOf(page, 1), first);

    await page.locator("textarea").press("Control+End");
    await page.keyboard.type("quiet: 1s\n");
    await page.getByRole("button", { name: /^crash/ }).click();
    const both = async () => /quiet: 1s[^]*do: crash/.test(await text(page));
    await eventually("the deed, after what was typed", both, PATIENT);

    // As who makes everything twice as large sees it.
    await page.setViewportSize({ width: 700, height: 300 });
    const { height } = (await page.locator("footer").boundingBox())!;
    assert.ok(height <= 150, `time and lanes cover ${height} of 300 px`);
    assert.deepEqual(wrong, []);
  },
);

test(
  "a line across the ring cuts the network, in a scenario that troupe run takes",
  options,
  async () => {
    const { page, wrong, dir } = await play("scenario: <img src=x onerror=alert(1)>\nuntil: 2s\n");
    await trackerOf(page, 1);
    assert.equal(await page.locator("h1").textContent(), "<img src=x onerror=alert(1)>");
    const ring = (await page.locator(".ring").boundingBox())!;
    const at = (x: number, y: number): [number, number] => [
      ring.x + x * ring.width,
      ring.y + y * ring.height,
    ];
    // Below the two lowest of five.
    await page.mouse.move(...at(0.02, 0.6));
    await page.mouse.down();
    await page.mouse.move(...at(0.5, 0.6));
    await page.mouse.move(...at(0.98, 0.6));
    await page.mouse.up();
    await eventually("the cut", async () => /partition/.test(await text(page)), PATIENT);
    assert.match(await text(page), /do: partition, groups: \[ \[ peer-3, peer-4 \], rest \]/);

    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "save", exact: true }).click();
    await dir.write("cut.yaml", await saved(download));
    const { code, stdout } = await run(["run", "cut.yaml"], { cwd: dir.path });
    assert.equal(code, 0, stdout);
    assert.deepEqual(wrong, []);
  },
);

test("an address shows others the same moment", options, async () => {
  const one = await play(
    "scenario: sent\nfaults: [{ at: 100ms, do: crash, who: tracker }]\nuntil: 1s\n",
  );
  await one.page.keyboard.press("ArrowLeft");
  await trackerOf(one.page, 2);
  const moment = await one.page.locator(".moment").textContent();
  await one.page.getByRole("button", { name: "link", exact: true }).click();
  await eventually("an address", () => new URL(one.page.url()).hash.length > 9, PATIENT);
  const hash = new URL(one.page.url()).hash;
  const other = await play("", hash);
  assert.equal(await trackerOf(other.page, 2), await trackerOf(one.page, 2));
  assert.equal(await other.page.locator("h1").textContent(), "sent");
  assert.equal(await other.page.locator(".moment").textContent(), moment);
  assert.deepEqual([...one.wrong, ...other.wrong], []);

  const told: string[] = [];
  other.page.on("dialog", (dialog) => {
    told.push(dialog.message());
    void dialog.dismiss();
  });
  await other.page.goto(other.page.url().slice(0, -20));
  await other.page.reload();
  await eventually("a word about a link that was cut", () => /cut off/.test(`${told}`), PATIENT);
});

test(
  "200 seeds tell whether it is always like that, and the worst can be opened",
  options,
  async () => {
    const { page, wrong } = await play(
      "scenario: many\ncluster: { peers: 3 }\nfaults: [{ at: 50ms, do: crash, who: tracker }]\nuntil: 100ms\n",
    );
    await page.getByRole("button", { name: "200 seeds" }).click();
    const dialog = page.getByRole("dialog");
    // Each is told as soon as it is over.
    await dialog.getByText(/^(\d\d+) of 200 seeds: \1 passed, 0 failed/).waitFor();
    const worst = dialog.locator(".worst button").first();
    // At once: the next seed that is over may be a worse one.
    const text = await worst.evaluate((button) => {
      const { textContent } = button;
      (button as { click(): void }).click();
      return textContent;
    });
    const seed = String(text).replace("seed ", "");
    await dialog.waitFor({ state: "detached" });
    assert.equal(await page.getByLabel("seed").inputValue(), seed);
    assert.deepEqual(wrong, []);
  },
);

test("an experiment is played with what there is to say about it", options, async () => {
  const { page, wrong } = await play(SHORT);
  await trackerOf(page, 1);
  const experiments = page.getByRole("button", { name: "experiments" });
  await experiments.click();
  const names = await page.locator(".experiments strong").allTextContents();
  assert.ok(names.length >= 8, `${names.length} experiments`);
  const name = names[1]!;
  await page.locator(".experiments button", { hasText: name }).click();
  await page.locator("h1", { hasText: name }).waitFor();
  await eventually("a sentence", async () => {
    await page.keyboard.press("End");
    return await page.locator(".said").isVisible();
  }, PATIENT);

  // As of a page from another machine, which may not copy: one does it by hand.
  await page.evaluate("delete Navigator.prototype.clipboard");
  await page.getByRole("button", { name: "copy", exact: true }).click();
  const isSelected = async () =>
    await page.evaluate("getSelection().toString()") === await text(page);
  await eventually("the text to be selected", isSelected, PATIENT);
  assert.deepEqual(wrong, []);
});
