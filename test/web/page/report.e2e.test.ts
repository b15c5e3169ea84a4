import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule } from "../../../src/lab.ts";
import { reportPage } from "../../../src/web/page/report/report_page.ts";
import { sampleInput } from "../../lab/report/sample.ts";
import { noBrowser, openPage } from "../../support/browser.ts";
import { eventually } from "../../support/eventually.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { barriersOf, saved } from "./played.ts";

const PATIENT = { timeoutMs: 60_000 };

test(
  "a report opens at the failure with its causes, and can continue the run in simulation",
  { skip: noBrowser },
  async () => {
    await using dir = await tempDir();
    await using opened = await openPage(
      await dir.write("report.html", await reportPage(sampleInput(3))),
    );
    const { page, wrong } = opened;
    // Words and figures are there before the run is.
    await page.locator(".causes li").first().waitFor();
    await page.getByText("too slow").first().waitFor();
    assert.equal(await page.locator("h1").textContent(), "tracker crash <&>");
    assert.equal(await page.locator(".moment").textContent(), "0.702 s");
    assert.equal(await page.locator(".sentence em").textContent(), "Peer-2");
    assert.deepEqual(await page.locator(".causes li").allTextContents(), [
      "0.701 peer-3 sends peer-2 a vote reply",
      "0.701 peer-3 votes for peer-2 in epoch 2",
      "0.700 peer-2 sends peer-3 a vote request",
      "0.700 peer-2 asks for votes in epoch 2",
      "0.501 peer-1 is down",
    ]);

    assert.deepEqual(await barriersOf(page), []);

    // The wheel gets a reader to the end, wherever the pointer is.
    await page.mouse.move(600, 600);
    const isAtEnd = "scrollY + innerHeight > document.documentElement.scrollHeight - 5";
    await eventually("the end of the page", async () => {
      await page.mouse.wheel(0, 2_000);
      return await page.evaluate(isAtEnd);
    }, PATIENT);
    await page.emulateMedia({ media: "print" });
    assert.equal(await page.locator("button.copy").first().isVisible(), false);
    assert.equal(await page.locator(".lanes canvas").isVisible(), true);
    assert.equal(await page.locator(".log li button").first().isVisible(), true, "its time");
    await page.emulateMedia({ media: "screen" });

    await page.locator("summary").first().press("Space");
    await page.locator(".checks details[open]").first().waitFor();

    await page.keyboard.press("c");
    const scenario = page.locator("textarea");
    await eventually(
      "the deed",
      async () => /at: 701.5ms, do: crash/.test(await scenario.inputValue()),
      PATIENT,
    );
    // What is told now comes from the simulator: nobody is struck twice in the sample.
    await eventually("the second crash", async () => {
      await page.keyboard.press("End");
      return await page.locator(".log li", { hasText: /crash peer/, hasNotText: "is over" })
        .count() === 2;
    }, PATIENT);

    // What the report is about is not what is played then.
    await page.getByRole("button", { name: "Stories" }).click();
    await page.getByRole("button", { name: "A split vote" }).click();
    await page.locator(".kicker", { hasText: "A split vote" }).waitFor();
    assert.deepEqual(wrong, []);
  },
);

test("a report of a passing run opens at its longest failover", { skip: noBrowser }, async () => {
  // A tracker that resigns is replaced much sooner than a tracker that crashes.
  const { schedule } = await parseScenario(`
    scenario: three failovers
    faults:
      - { at: 1s, do: resign, who: tracker }
      - { at: 2s, do: crash, who: tracker }
      - { at: 3s, do: resign, who: tracker }
    until: 4s`);
  const lines = [];
  const result = await runSchedule(schedule, {
    seed: 1,
    mode: "sim",
    onLine: (line) => lines.push(line),
  });
  const traced = [{ why: "the run", result, lines }];
  const html = await reportPage({ ...sampleInput(1), schedule, results: [result], traced });
  await using dir = await tempDir();
  await using opened = await openPage(await dir.write("report.html", html));
  await opened.page.locator(".causes li").first().waitFor();
  assert.match(await opened.page.locator(".moment").textContent(), /^2\.\d+ s$/);
});

test("on a phone, a report shows the result of each check", { skip: noBrowser }, async () => {
  await using dir = await tempDir();
  const path = await dir.write("report.html", await reportPage(sampleInput(3)));
  await using opened = await openPage(path, { width: 390 });
  await opened.page.getByText("too slow").first().waitFor();
  const edges = await opened.page.locator(".checks td").evaluateAll((cells) =>
    cells.map((cell) => cell.getBoundingClientRect().right)
  );
  assert.ok(edges.length > 0 && Math.max(...edges) <= 390, String(edges));
});

test("the report of a policy saves its charts, and its folded player only replays", {
  skip: noBrowser,
}, async () => {
  await using dir = await tempDir();
  await dir.write("rules.mjs", "export default () => ({ supports: () => true });");
  const { schedule } = await parseScenario(
    `
    scenario: a download
    cluster: { peers: 2, voters: 1, policy: ./rules.mjs }
    work:
      - { at: 0s, do: add-file, who: 1, file: a.bin, size: 2KiB }
      - { at: 200ms, do: download, who: 2, file: a.bin }
    until: 400ms`,
    { folder: dir.path },
  );
  const lines = [];
  const result = await runSchedule(schedule, {
    seed: 1,
    mode: "sim",
    onLine: (line) => lines.push(line),
  });
  const traced = [{ why: "the run", result, lines }];
  const html = await reportPage({ ...sampleInput(1), schedule, results: [result], traced });
  await using opened = await openPage(await dir.write("report.html", html), { width: 390 });
  const { page, wrong } = opened;
  const time = await page.locator("#peers th", { hasText: "Download time" }).boundingBox();
  assert.ok(time.x + time.width <= 390);

  const save = async (name: string): Promise<string> => {
    const download = page.waitForEvent("download");
    await page.locator("#peers").getByRole("button", { name }).click();
    return await saved(download);
  };
  assert.match(await save("SVG"), /^<svg xmlns=.*>Data \(KiB\)<.*>peer-2<\/text>/s);
  assert.match(
    await save("CSV"),
    /^series,group,atMs,value,unit\r\n.*peer-2,,[\d.]+,2048,bytes\r\n$/s,
  );

  await page.locator("#election > summary").click();
  await page.locator(".page[data-ended]").waitFor();
  for (const key of ["c", "m", "End"]) await page.keyboard.press(key);
  await page.locator(".log li", { hasText: "cannot vote" }).waitFor({ state: "attached" });
  assert.equal(await page.locator(".log .bad, .problems").count(), 0);
  const name = /^(crash|heal|simulated|200 seeds|Stories|Share|Simple)$/;
  assert.equal(await page.getByRole("button", { name }).count(), 0);
  assert.equal(await page.locator("textarea").isEditable(), false);
  assert.deepEqual(wrong, []);
});
