import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, createSystem, supervisor } from "../../../src/actor.ts";
import { run } from "../../cli/fake_io.ts";
import { noBrowser, openPage } from "../../support/browser.ts";
import { eventually } from "../../support/eventually.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { barriersOf, press, share } from "./played.ts";

/** Names of files may be anything, and pages show them as they are. */
const HOSTILE = "<img src=x onerror=document.title='taken'>.txt";

test(
  "the live page crashes the tracker, downloads a file, replays the faults and reports shutdown",
  {
    skip: noBrowser,
  },
  async () => {
    await using dir = await tempDir();
    await dir.write(`shared/peer-1/${HOSTILE}`, "hello");
    await dir.write("shared/peer-1/photo\u202egpj.exe", "no photo");
    for (const peer of ["peer-2", "peer-3"]) await dir.write(`shared/${peer}/common.txt`, "all");
    for (const peer of ["peer-1", "peer-2"]) await dir.write(`shared/${peer}/notes.txt`, peer);
    // The fake cluster has no actors, so the Actors tab shows those of this system.
    await using system = await createSystem();
    const peers = ["peer-1", "peer-2"].map((id) =>
      child({ id, name: `p2p.peer.${id}`, start: actor(() => ({})) })
    );
    await (await system.spawn(supervisor({}, peers))).ask.terminateChild("peer-1");
    let [line, stop] = ["", () => {}];
    const folders = ["--share", "shared", "--downloads", "downloads"];
    const up = run(["up", "-n", "3", ...folders, "--page", "--no-console", "--json"], {
      env: { XDG_RUNTIME_DIR: dir.path },
      cwd: dir.path,
      started: (cluster) => Object.assign(cluster, { inspect: () => system.inspect() }),
      wrote: (text) => line = text,
      stopper: (end) => stop = () => end("SIGTERM"),
    });
    try {
      const address: string = await eventually("the address", () => JSON.parse(line).page);
      await using opened = await openPage(address);
      const { page, wrong } = opened;
      page.setDefaultTimeout(60_000);
      const tracker = page.getByRole("heading", { level: 1 });
      await tracker.getByText("Peer-1 leads in epoch 1").waitFor();

      const row = page.getByRole("row", { name: HOSTILE });
      await row.getByRole("cell", { name: "peer-1", exact: true }).waitFor();
      await page.getByLabel("download to").selectOption("peer-3");
      await row.getByRole("button").click();
      await row.getByRole("cell", { name: "peer-1, peer-3" }).waitFor();
      assert.doesNotMatch(await page.title(), /taken/);
      await page.getByRole("cell", { name: "photo\\u{202e}gpj.exe", exact: true }).waitFor();
      assert.deepEqual(await barriersOf(page), []);

      await page.getByLabel("filter files").fill("no such file");
      await page.getByText("No file matches the search.").waitFor();
      await page.getByLabel("filter files").fill("");
      await row.waitFor();

      // A double click requests one download. Another file of the same name gets its own.
      await page.route("**/ask", (route) => {
        if (route.request().postDataJSON().method !== "peer.download") return route.continue();
      });
      for (const get of await page.getByRole("button", { name: "get notes.txt" }).all()) {
        await get.dblclick();
      }
      await page.getByText("waiting for peer-3").nth(1).waitFor();
      await page.getByRole("tab", { name: "Transfers" }).click();
      assert.equal(await page.getByText("waiting for peer-3").count(), 2);

      const faults = page.getByRole("region", { name: "Faults" });
      assert.deepEqual(
        await faults.getByRole("button").allTextContents(),
        ["crash", "pause", "isolate", "heal", "More faults"],
      );
      await faults.getByText("Target: peer-1, the tracker.").waitFor();
      await press(page, "More faults");
      const crashSupervisor = page.getByRole("button", {
        name: "crash supervisor",
        disabled: true,
      });
      assert.match(await crashSupervisor.getAttribute("title") ?? "", /--strategy/);
      await page.getByRole("button", { name: "crash", exact: true }).click();
      await tracker.getByText("Peer-2 leads in epoch 2").waitFor();
      // A fault hits the present tracker, even while the page shows an earlier one.
      await page.keyboard.press("Home");
      await page.getByRole("button", { name: "back to live" }).waitFor();
      await faults.getByText("Target: peer-2, the tracker.").waitFor();
      await page.getByRole("button", { name: "back to live" }).click();

      await page.setViewportSize({ width: 1280, height: 720 });
      await page.getByRole("tab", { name: "Actors" }).click();
      await page.getByRole("row", { name: /^peer-1 stopped/ }).waitFor();
      await page.getByRole("cell", { name: "system", exact: true }).waitFor();
      assert.equal(await page.evaluate("panel.scrollWidth - panel.clientWidth"), 0);
      await page.setViewportSize({ width: 390, height: 800 });
      const heightOf = async (name: string) =>
        (await page.getByRole("cell", { name, exact: true }).first().boundingBox())!.height;
      assert.ok(await heightOf("troupe.registry") < 1.5 * await heightOf("system"), "one line");
      await page.setViewportSize({ width: 1280, height: 720 });

      await page.getByRole("tab", { name: "Log" }).click();
      await page.getByLabel("filter events").fill("peer-2 peer.role role=tracker epoch=2");
      await page.locator(".lines li").first().waitFor();

      const [again] = await Promise.all([
        page.context().waitForEvent("page"),
        page.getByRole("link", { name: "Play this" }).click(),
      ]);
      await again.locator("main[data-ended]").waitFor();
      await again.keyboard.press("m");
      await again.keyboard.press("End");
      await again.getByRole("heading", { name: "leads in epoch 2" }).waitFor();
      // Whoever has its address may break the cluster.
      const shared = await share(again);
      assert.match(shared, /do: crash/);
      assert.ok(!shared.includes(new URL(address).pathname), shared);
      assert.deepEqual(wrong, []);

      stop();
      stop = () => {};
      await page.getByRole("alert").getByText("does not answer").waitFor();
      assert.equal(await page.getByRole("button", { name: "live" }).count(), 0);
    } finally {
      stop();
      await up;
    }
  },
);
