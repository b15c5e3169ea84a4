import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { noBrowser } from "../../support/browser.ts";
import { barriersOf, play, press, says, scenarioIs, share, SHORT, simulated } from "./played.ts";

const options = { skip: noBrowser };

/**
 * Those of `selector` that are not wholly in the window, or where a click would hit something else.
 */
function outOfSight(page: Page, selector: string): Promise<string[]> {
  return page.evaluate(
    `[...document.querySelectorAll(${JSON.stringify(selector)})].filter((one) => {
    const { left, top, right, bottom } = one.getBoundingClientRect();
    const isCovered = one.matches("button") && !one.contains(document.elementFromPoint((left + right) / 2, (top + bottom) / 2));
    return left < 0 || top < 0 || right > innerWidth || bottom > innerHeight || isCovered;
  }).map((one) => one.textContent || one.className)`,
  );
}

// The limit leaves room for ordinary changes. It catches a large dependency that was bundled by
// accident.
test("the page is a single file of at most 900 kB", options, async () => {
  const { dir } = await play({ scenario: "" });
  const { size } = statSync(join(dir.path, "page.html"));
  assert.ok(size <= 900_000, `${size} bytes`);
});

test(
  "the advanced view fits a projector screen, and presentation mode uses large text",
  options,
  async () => {
    const { page } = await play({ hash: "#view=desk&t=100" });
    await press(page, "More faults");
    for (const size of [{ width: 1024, height: 768 }, { width: 1280, height: 720 }]) {
      await page.setViewportSize(size);
      assert.ok(await page.locator(".fault-panel button").count() >= 19);
      assert.deepEqual(
        await outOfSight(page, ".ring, .lanes, .fault-panel button, .time button"),
        [],
      );
    }
    // This link uses the story's earlier name.
    await page.evaluate("location.hash = 'story=roblox-2021&t=5500'");
    await says(page, "There is no tracker.");
    await page.keyboard.press("l");
    await page.locator(".presenting").waitFor();
    assert.deepEqual(await outOfSight(page, ".ring, .words, .words button, .source, .strip"), []);
    const smallest = await page.evaluate(
      `Math.min(...[...document.querySelectorAll("main *:not(svg *)")]
    .filter((one) => one.checkVisibility() && [...one.childNodes].some((node) => node.data?.trim()))
    .map((one) => parseFloat(getComputedStyle(one).fontSize)))`,
    );
    assert.equal(smallest, 24);

    // The caveat of an outage story is the longest caption.
    await page.evaluate("location.hash = 'story=github-2018'");
    await says(page, "A simplified simulation.");
    assert.deepEqual(
      await outOfSight(page, ".presenting .words, .below, .words button, .source"),
      [],
    );
  },
);

test("on a phone, a swipe creates no partition and all buttons are visible", options, async () => {
  const { page } = await play({ width: 390, height: 844, hasTouch: true });
  assert.deepEqual(await outOfSight(page, ".ring, .sentence, button"), []);
  const ring = (await page.locator(".ring").boundingBox())!;
  const finger = await page.context().newCDPSession(page);
  for (const [type, part] of [["touchStart", 0.3], ["touchMove", 0.6], ["touchMove", 1]] as const) {
    const touchPoints = [{ x: ring.x + ring.width / 2, y: ring.y + part * ring.height }];
    await finger.send("Input.dispatchTouchEvent", { type, touchPoints });
  }
  await finger.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
  await page.getByRole("button", { name: /^peer-1/ }).tap();
  await page.getByRole("dialog").waitFor();
  assert.deepEqual(await outOfSight(page, ".card, .card button"), []);
  await press(page, "More faults");
  await scenarioIs(page, SHORT);
  await page.getByRole("button", { name: "full disk" }).waitFor();
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);
});

for (const [colorScheme, width] of [["light", 1280], ["dark", 390]] as const) {
  test(
    `axe-core finds no violation in any view: ${colorScheme}, ${width} px`,
    options,
    async () => {
      const { page } = await play({ colorScheme, width, hash: "#story=wall" });
      const look = async (where: string) => assert.deepEqual(await barriersOf(page), [], where);
      await says(page, "A network partition.");
      await look("a story");
      await page.getByRole("button", { name: /^peer-1/ }).click();
      await look("a card");
      await press(page, "Crash");
      await page.getByRole("button", { name: /^peer-1, down/ }).waitFor();
      await simulated(page);
      await page.keyboard.press("End");
      await press(page, "Before and after");
      await says(page, "Your crash");
      await look("side by side");
      await press(page, "Advanced");
      await look("the desk");
      await press(page, "More faults");
      await look("all faults");
      await share(page);
      await look("a dialog");
      await press(page, "Close");
      await press(page, "Stories");
      await page.locator(".tiles .peer").first().waitFor();
      await look("the stories");
    },
  );
}

test("a phone in landscape shows the ring, the caption and its button", options, async () => {
  const { page } = await play({ hash: "#story=github-2018" });
  await says(page, "A simplified simulation.");
  for (const size of [{ width: 750, height: 342 }, { width: 844, height: 340 }]) {
    await page.setViewportSize(size);
    assert.deepEqual(await outOfSight(page, ".ring, .sentence, .below, .words button"), []);
    const caption = (await page.locator(".below").boundingBox())!;
    assert.ok(caption.y + caption.height <= (await page.locator(".big").boundingBox())!.y);
  }
});
