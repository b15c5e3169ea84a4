import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator } from "playwright-core";
import { createSandbox } from "../../actors/observer/processes.ts";
import { noBrowser, openPage } from "../../support/browser.ts";
import { eventually } from "../../support/eventually.ts";
import { barriersOf, PATIENT, press, seek } from "./played.ts";

const CLI = "../../../src/cli/main.ts";
const UP = ["up", "--page", "--no-console", "--json", "--profile", "lan"];

test("a first visit shows an election, a restart, a download's progress and a lost quorum", {
  skip: noBrowser,
}, async () => {
  await using sandbox = await createSandbox();
  const up = await sandbox.start(CLI, UP);
  await using opened = await openPage(JSON.parse(up.greeting).page, { width: 1366, height: 768 });
  const { page, wrong } = opened;
  const events = page.getByRole("region", { name: "Events" });
  const caption = page.getByRole("region", { name: "Caption" });
  const files = page.getByRole("tabpanel");
  const rowOf = (name: string) => files.getByRole("row", { name });
  const crash = async (peer: string) => {
    await page.getByRole("button", { name: new RegExp(`^${peer}, `) }).click();
    await press(page, "crash");
    const disc = page.getByRole("button", { name: `${peer}, down` });
    assert.equal(await disc.getAttribute("aria-label"), `${peer}, down, crashed`);
  };
  const stepBackTo = (target: Locator) =>
    eventually("an earlier state", async () => {
      await press(page, "previous event");
      return await target.count() > 0;
    }, PATIENT);

  await events.getByText(/asks for votes in epoch 1$/).first().waitFor();
  await rowOf("common.txt").getByText("already there").waitFor();

  await page.setViewportSize({ width: 390, height: 844 });
  const button = (await page.getByRole("button", { name: "get slowly" }).boundingBox())!;
  assert.ok(button.y + button.height <= 844, "Get slowly is on a phone's first screen");
  await page.setViewportSize({ width: 1366, height: 768 });

  const firstLeader = await caption.getByRole("heading", { name: "leads in epoch" }).innerText();
  await press(page, "crash");
  await events.getByText("is up again, restarted by its supervisor").waitFor();

  // The wait for the supervisor is short, so pause and step back to it.
  const time = page.getByRole("region", { name: "Time" });
  await time.getByRole("button", { name: "pause" }).click();
  await time.getByRole("button", { name: "play" }).waitFor();
  const downPeer = page.getByRole("button", { name: /^peer-\d, down/ });
  await stepBackTo(downPeer);
  await press(page, "next event");
  await seek(page, Number(await page.getByLabel("moment").inputValue()) - 1);
  assert.match(await downPeer.getAttribute("aria-label") ?? "", /awaits supervisor/);
  await page.getByRole("button", { name: "back to live" }).click();
  await time.getByRole("button", { name: "pause" }).waitFor();
  await caption.getByText("leads in epoch").filter({ hasNotText: firstLeader.trim() }).waitFor();

  await rowOf("very_big.txt").waitFor();
  await files.getByRole("button").first().click();
  await page.waitForFunction(() => {
    const position = document.querySelector("progress")?.position ?? 0;
    return position > 0 && position < 1;
  });
  const arrow = page.getByRole("img", { name: "peer-5 sends very_big.txt to peer-" });
  await arrow.waitFor();
  await files.getByText("done, from peer-5").waitFor();
  await arrow.waitFor({ state: "detached" });
  await events.locator("li:not(.bad)", { hasText: /\(downlink [^)]+\)$/ }).waitFor();
  await events.getByText('downloaded "very_big.txt"').waitFor();

  // Another peer replaces a receiver that is down.
  await page.getByLabel("download to").selectOption("peer-1");
  await page.getByLabel("fault duration").selectOption("until healed");
  await crash("peer-1");
  await caption.getByText("leads in epoch").waitFor();
  await press(page, "get unique_to_peer5.txt");
  await events.getByText('downloaded "unique_to_peer5.txt"').waitFor();
  assert.equal(await files.getByRole("alert").count(), 0);

  await crash("peer-2");
  await crash("peer-3");
  await caption.getByText("needs 3 of 5 votes, but can get at most 2").waitFor();
  await files.getByText("Without a tracker, this list may be outdated").waitFor();
  assert.doesNotMatch(await files.getByRole("table").innerText(), /peer-[123]/);
  await press(page, "get unique_to_peer4.txt");
  await rowOf("unique_to_peer4.txt").getByText("No tracker responded").waitFor();
  assert.deepEqual(await barriersOf(page), []);
  await page.getByLabel("filter files").fill("peer5");
  await rowOf("unique_to_peer4.txt").waitFor({ state: "detached" });
  await page.getByLabel("filter files").fill("");

  await press(page, "heal");
  await caption.getByText("leads in epoch").waitFor();
  await rowOf("unique_to_peer3.txt").getByText("peer-3").waitFor();
  assert.doesNotMatch(await caption.innerText(), /votes/);

  await page.setViewportSize({ width: 390, height: 844 });
  assert.equal(await page.evaluate("panel.scrollWidth - panel.clientWidth"), 0);
  assert.deepEqual(wrong, []);
});

test(
  "heal restarts a crashed peer of a cluster with --no-restart",
  { skip: noBrowser },
  async () => {
    await using sandbox = await createSandbox();
    const up = await sandbox.start(CLI, [...UP, "--peers", "1", "--no-restart"]);
    await using opened = await openPage(JSON.parse(up.greeting).page);
    const { page } = opened;
    await page.getByRole("heading", { name: "leads in epoch" }).waitFor();
    assert.equal(await page.getByLabel("fault duration").inputValue(), "");
    await press(page, "crash");
    await page.getByRole("button", { name: "peer-1, down" }).waitFor();
    await press(page, "heal");
    await page.getByRole("region", { name: "Events" }).getByText("peer-1 is up again").waitFor();
  },
);
