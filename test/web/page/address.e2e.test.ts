import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { run } from "../../cli/fake_io.ts";
import { noBrowser } from "../../support/browser.ts";
import { eventually } from "../../support/eventually.ts";
import { PATIENT, play, press, says, scenarioIs, share, SHORT, simulated } from "./played.ts";

const options = { skip: noBrowser };

/** What "link" of commit 78d6c28 made of this scenario with seed 7, at 251.5 ms. */
const OLD = {
  hash:
    "#7/251.5/K05OzUssysy3UihOzSvhSksszSkptlKIrlZILLFSMDQwyC3WUUgBSicXJRZn6CiUZwDZJUWJydmpRQq1sVyleSWZOUCFxVwA",
  scenario: "scenario: sent\nfaults: [{ at: 100ms, do: crash, who: tracker }]\nuntil: 1s\n",
};

function addressIs(page: Page, fits: RegExp): Promise<unknown> {
  return eventually(`an address like ${fits}`, () => fits.test(page.url()), PATIENT);
}

test(
  "undo and redo work by keyboard and by browser history, and a reload keeps the state",
  options,
  async () => {
    const { page } = await play({ hash: "#view=desk&t=100" });
    const [one, both] = [/do: crash.*\n$/, /do: crash.*\n.*do: partition/];
    const entries = Number(await page.evaluate("history.length"));
    await press(page, "crash");
    await scenarioIs(page, one);
    await page.keyboard.press("2");
    await press(page, "isolate");
    await scenarioIs(page, both);
    await eventually(
      "an entry for each",
      async () => await page.evaluate("history.length") === entries + 2,
      PATIENT,
    );
    await page.goBack();
    await scenarioIs(page, one);
    await page.goForward();
    await scenarioIs(page, both);
    await page.keyboard.press("Control+z");
    await scenarioIs(page, one);
    await page.keyboard.press("z");
    await scenarioIs(page, SHORT);
    await page.keyboard.press("Control+Shift+Z");
    await press(page, "redo");
    await scenarioIs(page, both);

    // During the simulation, the end still moves, and the URL follows it with a delay.
    await simulated(page);
    await page.keyboard.press("End");
    await page.keyboard.press("+");
    await addressIs(page, /zoom=2/);
    const moment = await page.locator(".moment").textContent();
    await page.reload();
    await scenarioIs(page, both);
    await page.locator(".moment", { hasText: moment! }).waitFor();
  },
);

test(
  "a truncated link shows a warning, and a trailing period in a link is ignored",
  options,
  async () => {
    const { page } = await play();
    const open = (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
    for (const cut of [OLD.hash.slice(0, -1), OLD.hash.slice(0, -12), "#7/25", "#story=split-v"]) {
      await open(cut);
      await page.getByRole("alert").getByText("truncated").waitFor();
      await press(page, "OK");
    }
    await open(`${OLD.hash}.`);
    await page.getByRole("alert").getByText("another version").waitFor();
    await press(page, "Advanced");
    await scenarioIs(page, OLD.scenario);
    const { page: fresh } = await play({ hash: OLD.hash.slice(0, -12) });
    await fresh.getByRole("alert").getByText("truncated").waitFor();
  },
);

test(
  "a link from 78d6c28 restores its scenario, seed and time, and warns about changed rules",
  options,
  async () => {
    const { page } = await play({ hash: OLD.hash });
    await page.getByRole("alert").getByText("if an election rule has changed").waitFor();
    await press(page, "Advanced");
    await scenarioIs(page, OLD.scenario);
    assert.equal(await page.getByLabel("seed").inputValue(), "7");
    assert.equal(await page.getByLabel("moment").inputValue(), "251.5");
  },
);

test(
  "Share copies a link if the page has a public URL, and the scenario otherwise",
  options,
  async () => {
    const before =
      "Object.defineProperty(navigator, 'clipboard', { value: { writeText: async (text) => { globalThis.copied = text; } } })";
    const { page, dir } = await play({ before });
    const text = await share(page);
    assert.equal(await page.evaluate("copied"), text);
    assert.ok(text.endsWith(SHORT) && !text.includes("file:"), text);
    await page.getByText("This page is local").waitFor();

    const site = "https://example.com/play.html";
    const { page: sender } = await play({ flags: ["--site", `${site}#old`], before });
    await press(sender, "Crash peer-3");
    await says(sender, "The heartbeats stop.");
    const link = await share(sender);
    assert.ok(link.startsWith(`${site}#1/`), link);
    // That copy has another scenario of its own.
    const { page: other } = await play({ scenario: "", hash: new URL(link).hash });
    await says(other, "The heartbeats stop.");
    assert.equal(
      await other.locator(".moment").textContent(),
      await sender.locator(".moment").textContent(),
    );
    assert.equal(await other.getByRole("alert").count(), 0);

    const { code, stderr } = await run(["play", "--site", "example.com"], { cwd: dir.path });
    assert.equal(code, 2);
    assert.match(stderr, /https:\/\/example.com/);
  },
);
