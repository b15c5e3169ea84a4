import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import type { Page } from "playwright-core";
import { run } from "../../cli/fake_io.ts";
import { noBrowser } from "../../support/browser.ts";
import { play, press, saved, says, scenarioIs, SHORT, simulated } from "./played.ts";

async function save(page: Page, button: string): Promise<string> {
  const download = page.waitForEvent("download");
  await press(page, button);
  return await saved(download);
}

describe("the player", { skip: noBrowser }, () => {
  it("saves a scenario with which troupe run repeats the run of another seed", async () => {
    const { page, dir } = await play({ hash: "#view=desk&t=100" });
    const seed = page.getByLabel("seed", { exact: true });
    await seed.fill("1e3");
    await seed.blur();
    await page.getByRole("region", { name: "Scenario" }).getByText("Invalid seed").waitFor();
    await page.getByLabel("scenario source").fill(`${SHORT}runs: { seed: 5 }\n`);
    await page.getByLabel("scenario source").blur();
    await press(page, "crash");
    await scenarioIs(page, /hand-1/);
    assert.equal(await seed.inputValue(), "5");
    await seed.fill("007");
    await seed.blur();
    await dir.write("saved.yaml", await save(page, "save"));
    await simulated(page);
    const { code, stderr } = await run(["run", "saved.yaml", "-q"], { cwd: dir.path });
    assert.equal(code, 0, stderr);
    const trace = join(dir.path, ".troupe", "runs", "latest", "runs", "7", "events.ndjson");
    assert.ok(await save(page, "events") === await readFile(trace, "utf8"), "the events differ");
  });

  it("crashes the tracker once on a double click, and offers no undo after a reload", async () => {
    const { page } = await play({ hash: "#t=100" });
    await page.getByRole("button", { name: /^Crash peer/ }).dblclick();
    await says(page, "The heartbeats stop.");
    await press(page, "Advanced");
    await scenarioIs(page, /do: crash, who: tracker/);
    await page.getByRole("button", { name: "isolate", exact: true }).dblclick();
    await scenarioIs(page, /hand-2/);
    assert.doesNotMatch(await save(page, "save"), /hand-3/);
    await page.reload();
    await page.getByRole("button", { name: "undo", disabled: true }).waitFor();
  });

  it("refuses a fault before the first election, instead of moving it", async () => {
    const { page } = await play({ hash: "#t=-50" });
    await page.keyboard.press("c");
    await page.getByRole("region", { name: "Caption" }).getByText("after the first election")
      .waitFor();
  });

  it("refuses a fault after the end that would change the downloads before it", async () => {
    const scenario = `scenario: s
cluster: { peers: 3, files: { per-peer: 1, size: 512KiB }, limits: { up: 1MiB/s } }
work: [{ at: 10ms, do: download, who: all, file: peer-1-1.bin, arrivals: { interval: 100ms } }]
until: 50ms
`;
    const { page } = await play({ scenario, hash: "#t=150" });
    await page.keyboard.press("c");
    await page.getByRole("region", { name: "Caption" }).getByText('raise "until"').waitFor();
  });

  it("gives no finite cost to an outage that only the end of the run heals", async () => {
    const fault = "{ at: 100ms, do: crash, who: majority, hold: true, id: hand-1 }";
    const { page } = await play({ scenario: `${SHORT}faults: [${fault}]\n`, hash: "#view=pair" });
    await page.getByText("After your crash, the outage does not end.").waitFor();
    await page.getByText(/unavailable > \d+ ms/).waitFor();
  });

  it("shows a note as it is written", async () => {
    const note = "See e.g. to lecture 7. etcd does this.";
    const { page } = await play({ scenario: `${SHORT}notes: [{ at: 1ms, say: "${note}" }]\n` });
    await says(page, "lecture");
    assert.equal((await page.locator(".sentence").innerText()).trim(), note);
  });

  for (const [width, height] of [[844, 390], [390, 720]] as const) {
    it(`presents a long note at ${width} x ${height}, and has a button to leave`, async () => {
      const { page } = await play({ width, height, hash: "#story=github-2018" });
      await page.keyboard.press("l");
      await page.getByRole("button", { name: "Exit" }).waitFor();
      const boxOf = async (selector: string) => (await page.locator(selector).boundingBox())!;
      const [ring, words, button] = await Promise.all([".ring", ".kicker", ".big"].map(boxOf));
      for (const box of [ring!, words!, button!]) {
        assert.ok(box.y >= 0 && box.y + box.height <= height, JSON.stringify(box));
      }
      assert.ok(ring!.y + ring!.height <= words!.y + 1 || words!.x + words!.width <= ring!.x + 1);
      await press(page, "Exit");
      await page.getByRole("button", { name: "Stories" }).waitFor();
    });
  }
});
