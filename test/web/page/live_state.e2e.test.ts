import assert from "node:assert/strict";
import { test } from "node:test";
import { RemoteCluster } from "../../../src/cli/control/remote_cluster.ts";
import { openControl } from "../../../src/cli/control/server.ts";
import { openPage as servePage } from "../../../src/cli/live_page.ts";
import { createCluster } from "../../../src/mod.ts";
import { noBrowser, openPage } from "../../support/browser.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { press } from "./played.ts";

test("the live page shows faults that are older than its history, and marks the past", {
  skip: noBrowser,
}, async () => {
  await using dir = await tempDir();
  const plan = { peers: 5, quorum: 4, restart: false };
  await using cluster = await createCluster({ ...plan, folder: dir.path });
  await cluster.tracker();
  // The control socket opens later, so no event reports these faults to the page.
  for (const peer of cluster.peers.slice(0, 4)) cluster.faults.pause(peer);
  cluster.faults.partition([["peer-1", "peer-2", "peer-3"], ["peer-4", "peer-5"]]);
  await using control = await openControl({
    env: { XDG_RUNTIME_DIR: dir.path },
    name: "otter",
    runtime: "node",
    cluster,
    plan,
    startedAt: Date.now(),
    down() {},
  });
  await using remote = await RemoteCluster.connect(control.path);
  await using server = await servePage(remote, 0);
  await using opened = await openPage(server.address);
  const { page, wrong } = opened;
  await page.getByText("A candidate needs 4 of 5 votes, but can get at most 1.").waitFor();
  assert.equal(await page.locator(".ring").getByText(/paused/).count(), 4);
  assert.equal(await page.locator(".ring .side").count(), 2);

  // A button ends only the fault that it names.
  await press(page, "End: peer-2 paused");
  await page.getByRole("button", { name: "End: peer-2 paused" }).waitFor({ state: "detached" });
  assert.deepEqual(
    cluster.faults.active().map(({ verb, peers }) => verb === "pause" ? peers[0] : verb),
    ["peer-1", "peer-3", "peer-4", "partition"],
  );

  // Heal also restarts a peer that another client holds down.
  await remote.faultCommands.crash("peer-5", undefined, { hold: true });
  await page.getByRole("button", { name: "End: peer-5 down" }).waitFor();
  // In the past, the button could restart a peer that has since come back.
  await page.getByRole("button", { name: "pause", exact: true }).first().click();
  await page.getByRole("button", { name: "End: peer-5 down", disabled: true }).waitFor();
  await press(page, "heal");
  await page.getByRole("list", { name: "Active faults" }).waitFor({ state: "hidden" });
  await page.getByText(/leads in epoch/).waitFor();
  await press(page, "Simple");
  await press(page, "pause");
  await page.getByText("This is the past.").waitFor();
  await press(page, "play");
  assert.equal(await page.locator(".acts").count(), 0, "no fault is offered in the past");
  await press(page, "Back to live");

  // Without restarts, heal also ends a crash from the simple view.
  const crashed = new Promise((resolve) => cluster.on("peer.down", resolve));
  await page.getByRole("button", { name: /^Crash peer/ }).click();
  await crashed;
  const restarted = new Promise((resolve) => cluster.on("peer.up", resolve));
  await press(page, "Advanced");
  await press(page, "heal");
  await restarted;

  await cluster.tracker();
  await cluster.faults.wipe("peer-5");
  await page.getByText("peer-5 cannot vote, even after heal.").waitFor();
  await cluster.tracker();
  await cluster.peer("peer-1").election();

  await page.getByRole("link", { name: "Play this" }).evaluate((link) =>
    link.removeAttribute("target")
  );
  await page.getByRole("link", { name: "Play this" }).click();
  await page.getByRole("alert").getByText("earlier faults are not recorded").waitFor();
  await press(page, "Advanced");
  const scenario = await page.getByLabel("scenario source").inputValue();
  assert.match(scenario, /do: crash[^]*do: wipe[^]*do: campaign/);
  assert.equal(await page.locator(".problem").count(), 0);
  assert.deepEqual(wrong, []);
});
