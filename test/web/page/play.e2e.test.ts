import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { run } from "../../cli/fake_io.ts";
import { noBrowser } from "../../support/browser.ts";
import { eventually } from "../../support/eventually.ts";
import { PATIENT, play, press, saved, says, scenarioIs, seek, SHORT, simulated } from "./played.ts";

const options = { skip: noBrowser };
const DESK = "#view=desk&t=100";

async function events(page: Page): Promise<string> {
  await simulated(page);
  const download = page.waitForEvent("download");
  await press(page, "events");
  return await saved(download);
}

test(
  "the simple view crashes the tracker, pauses at each caption and asks for a guess",
  options,
  async () => {
    const { page } = await play({ scenario: "" });
    await says(page, "Peer-3 leads. What if it crashes?");
    assert.equal(await page.locator(".words button").count(), 1);
    await press(page, "Crash peer-3");
    await says(page, "The heartbeats stop.");
    const rings = await page.locator(".left").evaluateAll((arcs) =>
      arcs.map((arc) => parseFloat(arc.getAttribute("stroke-dasharray")!))
    );
    assert.deepEqual(
      rings.map((left) => left > 20 && left < 65),
      [true, true, true, true],
      `${rings}`,
    );

    // Space goes on. It does not press again what was clicked.
    await page.keyboard.press("Space");
    await says(page, "Peer-4 starts an election.");
    assert.equal(await page.locator(".peer.dimmed").count(), 4);
    await page.locator(".stage").click({ position: { x: 4, y: 4 } });
    await says(page, "Peer-4 requests votes.");
    await page.keyboard.press("Space");
    await says(page, "3 of 5 votes is a majority.");
    assert.equal(await page.locator(".seats .taken").count(), 3);
    await page.keyboard.press("ArrowLeft");
    await says(page, "Peer-4 requests votes.");
    for (const words of ["3 of 5", "Peer-4 leads now."]) {
      await page.keyboard.press("ArrowRight");
      await says(page, words);
    }

    await press(page, "Before and after");
    await says(page, /Your crash added 1\d\d ms of unavailable time/);
    const captions = await page.locator("figcaption").allTextContents();
    assert.match(
      captions.join("|"),
      /^Without your crash unavailable 0 ms.*\|With your crash unavailable 1\d\d ms/,
    );
    assert.deepEqual(await page.locator("figure .tracker .sign").allTextContents(), ["3", "4"]);
    await press(page, "Back");

    await press(page, "Crash peer-4");
    await says(page, "Who is next?");
    await page.getByRole("button", { name: /^peer-5/ }).click();
    await says(page, "Yes, peer-5!");
  },
);

test(
  "dragging across the diagram creates a partition, and a click on the wall heals it",
  options,
  async () => {
    const name = "<img src=x onerror=alert(1)>";
    const { page, dir } = await play({ scenario: SHORT.replace("short", name) });
    const ring = (await page.locator(".ring").boundingBox())!;
    const y = ring.y + 0.6 * ring.height;
    await page.mouse.move(ring.x + 0.02 * ring.width, y);
    await page.mouse.down();
    await page.mouse.move(ring.x + 0.98 * ring.width, y, { steps: 2 });
    await page.mouse.up();
    await says(page, "Only one side has a majority.");
    assert.deepEqual(await page.locator(".side").allTextContents(), [
      "3 of 5 quorum",
      "2 of 5 no quorum",
    ]);
    const wall = (await page.locator(".mortar").boundingBox())!;
    assert.ok(Math.abs(wall.y + wall.height / 2 - y) < 2, "the wall is not where it was drawn");
    await press(page, "Continue");
    await says(page, "Peer-3 steps down.");
    await page.mouse.click(ring.x + ring.width / 2, y);
    await page.locator(".wall").waitFor({ state: "detached" });

    await press(page, "Advanced");
    assert.equal(await page.locator(".name strong").textContent(), name);
    await scenarioIs(page, /do: partition, groups: \[ \[ peer-3, peer-4 \], rest \][^]*do: undo/);
    const download = page.waitForEvent("download");
    await press(page, "save");
    await dir.write("cut.yaml", await saved(download));
    const { code, stdout } = await run(["run", "cut.yaml"], { cwd: dir.path });
    assert.equal(code, 0, stdout);
  },
);

test(
  "a peer's card offers faults, and a message's card drops or delays only that message",
  options,
  async () => {
    const { page } = await play({ hash: "#t=83" });
    for (const [peer, deed] of [["peer-1", "Drop"], ["peer-5", "Delay"]] as const) {
      await seek(page, 83);
      await page.getByRole("button", { name: `From peer-3 to ${peer}` }).locator(".body").click();
      await page.getByRole("dialog", { name: "Heartbeat" }).getByText(`to ${peer}, epoch 1`)
        .waitFor();
      await press(page, deed);
      await says(page, `A message is ${deed === "Drop" ? "dropped" : "delayed"}.`);
    }
    await page.getByRole("button", { name: /^peer-2/ }).click();
    await page.getByRole("dialog", { name: "peer-2" }).getByRole("button", { name: "Pause" })
      .click();
    await page.getByRole("button", { name: /^peer-2, follower, paused/ }).waitFor();

    await press(page, "Advanced");
    const lines = (await events(page)).trimEnd().split("\n").map((line) => JSON.parse(line));
    const lost = lines.filter(({ kind }) => kind === "message.dropped");
    assert.deepEqual(lost.map(({ peer, data }) => `${peer} ${data.to}`), ["peer-3 peer-1"]);
    const heard = lines.find(({ kind, peer, t }) =>
      kind === "message.received" && peer === "peer-5" && t > 70
    );
    assert.ok(heard.t > 110 && heard.t < 125, `the heartbeat of 75 ms came at ${heard.t}`);
  },
);

test(
  "faults that are injected before the simulator has started are all applied",
  options,
  async () => {
    // The simulator hears nothing until all keys are pressed.
    const before = `const { postMessage } = Worker.prototype, held = [];
    Worker.prototype.postMessage = function (...args) { held.push([this, args]); };
    globalThis.release = () => {
      Worker.prototype.postMessage = postMessage;
      for (const [worker, args] of held) worker.postMessage(...args);
    };`;
    const { page } = await play({ isHasty: true, before });
    for (const key of "1c2s4cz5wm") await page.keyboard.press(key);
    await page.evaluate("release()");
    await scenarioIs(page, /crash, who: peer-1.*\n.*pause, who: peer-2.*\n.*wipe, who: peer-5/);
  },
);

test(
  "a peer that is crashed until healed stays down, and restarts when healed",
  options,
  async () => {
    const { page } = await play({ hash: DESK });
    await press(page, "crash");
    await scenarioIs(page, /do: crash.*hold: true/);
    await simulated(page);
    await seek(page, 1_500);
    await page.getByRole("button", { name: /^peer-3, down/ }).waitFor();
    await press(page, "heal");
    await scenarioIs(page, /do: undo/);
    await simulated(page);
    await seek(page, 2_500);
    await page.getByRole("button", { name: /^peer-3, follower/ }).waitFor();
  },
);

test("the fault buttons name the peers that they will hit", options, async () => {
  const { page } = await play({ hash: DESK });
  const faults = page.getByRole("region", { name: "Faults" });
  await faults.getByText("Target: peer-3, the tracker.").waitFor();
  await press(page, "crash");
  await page.getByRole("button", { name: /^peer-3, down/ }).waitFor();
  await faults.getByText("Target: none, because there is no tracker.").waitFor();
  await press(page, "More faults");
  await faults.getByRole("button", { name: "restart (peer-3)" }).waitFor();

  await page.getByRole("button", { name: /^peer-5/ }).click();
  await faults.getByText("Target: peer-5, as selected.").waitFor();
  await press(page, "restart");
  await scenarioIs(page, /do: restart, who: peer-5/);
});

test("a slow line is added to the scenario, and shown until it is healed", options, async () => {
  const { page } = await play({ hash: DESK });
  await press(page, "More faults");
  await press(page, "slow line");
  await scenarioIs(page, /do: bandwidth.*up: 256KiB\/s, down: 256KiB\/s/);
  await page.getByRole("button", { name: /^peer-3, tracker, slow line/ }).waitFor();
  const log = page.getByRole("region", { name: "Events" });
  await log.getByText("peer-3 (uplink 256 KiB/s, downlink 256 KiB/s)").waitFor();
  await press(page, "heal");
  await log.getByText(/256 KiB\/s\) is over/).waitFor();
  assert.equal(await page.getByRole("button", { name: /^peer-3.*slow line/ }).count(), 0);
});

test("a crash injected at the end of the run is displayed", options, async () => {
  const { page } = await play({ hash: DESK });
  await page.keyboard.press("End");
  await press(page, "crash");
  await page.getByRole("button", { name: /^peer-3, down/ }).waitFor();
});

test(
  "Space pauses playback after a click, and a paused page schedules no timers or frames",
  options,
  async () => {
    // Frames are cancelled as well as timers: Preact gives up one that is 35 ms late.
    const before = `globalThis.waiting = new Set();
    const count = (asking, cancelling) => {
      const { [asking]: ask, [cancelling]: cancel } = globalThis;
      globalThis[asking] = (fn, ...rest) => {
        const id = ask((...args) => { waiting.delete(asking + id); fn(...args); }, ...rest);
        return waiting.add(asking + id), id;
      };
      globalThis[cancelling] = (id) => { waiting.delete(asking + id); cancel(id); };
    };
    count("requestAnimationFrame", "cancelAnimationFrame");
    count("setTimeout", "clearTimeout");
    globalThis.setInterval = () => waiting.add("interval");`;
    const { page } = await play({ hash: `${DESK}&play=1`, reducedMotion: "no-preference", before });
    const work = (): Promise<string[]> =>
      page.evaluate(`[...waiting, ...document.getAnimations()
        .filter((a) => a.playState === "running").map((a) => a.animationName ?? "transition")]`);
    const rests = (what: string) =>
      eventually(what, async () => {
        assert.deepEqual(await work(), []);
        return true;
      }, PATIENT);
    await press(page, "crash");
    await scenarioIs(page, /do: crash/);
    await simulated(page);
    await page.locator('main[data-moving="true"]').waitFor();
    assert.notDeepEqual(await work(), []);
    await page.keyboard.press("Space");
    await page.getByRole("button", { name: "play", exact: true }).waitFor();
    await rests("rest while time stands");
    assert.equal((await page.locator("textarea").inputValue()).split("do: crash").length, 2);

    await page.keyboard.press("Space");
    await page.keyboard.press("End");
    await rests("rest when the run is over");

    // A sentence stands for as long as its reader likes, also for one who likes motion.
    await page.evaluate("location.hash = 'story=two-trackers&t=185&play=1'");
    await says(page, "Peer-1 requests votes.");
    await rests("rest while a sentence waits");
    await says(page, "Peer-1 requests votes.");
  },
);

test(
  "a fault injected at an earlier time changes only the events after that time",
  options,
  async () => {
    const { page } = await play({ hash: "#view=desk&t=800" });
    await page.keyboard.press("c");
    await scenarioIs(page, /at: 800ms, do: crash, hold: true, who: tracker/);
    const first = await events(page);
    await page.locator(".log li", { hasText: "is down" }).getByRole("button").click();
    await page.locator(".causes li", { hasText: "crash" }).waitFor();
    await seek(page, 530);
    await page.keyboard.press("p");
    await scenarioIs(page, /at: 530ms, do: partition/);
    const second = await events(page);
    const past = (text: string) =>
      text.trimEnd().split("\n").filter((line) => JSON.parse(line).t < 530);
    assert.ok(past(first).length > 100);
    assert.deepEqual(past(second), past(first));
    assert.notEqual(second, first);
  },
);

test(
  "the scenario editor simulates edits, reports errors and supports copying",
  options,
  async () => {
    const { page } = await play({ hash: DESK });
    await page.locator("textarea").press("Control+End");
    await page.keyboard.type("quiet: 1s\n");
    await press(page, "crash");
    await scenarioIs(page, /quiet: 1s[^]*do: crash/);
    await page.locator("textarea").fill("scenario: x\nuntl: 1s\n");
    await page.getByRole("alert").getByText("untl").waitFor();
    assert.equal(await page.locator(".peer").count(), 5, "the last picture stays");

    // As of a page from another machine, which may not copy: one does it by hand.
    await page.evaluate("delete Navigator.prototype.clipboard");
    await press(page, "copy");
    await eventually(
      "the text to be selected",
      async () => String(await page.evaluate("getSelection().toString()")).includes("untl: 1s"),
      PATIENT,
    );
  },
);

test(
  "the seeds dialog runs 200 seeds and opens the worst run",
  options,
  async () => {
    const { page } = await play({
      scenario:
        "scenario: many\ncluster: { peers: 3 }\nfaults: [{ at: 50ms, do: crash, who: tracker }]\nuntil: 100ms\n",
      hash: DESK,
    });
    await press(page, "200 seeds");
    const dialog = page.getByRole("dialog");
    // Each is told as soon as it is over.
    await dialog.getByText(/^(\d\d+) of 200 seeds: \1 passed, 0 failed/).waitFor();
    // At once: the next seed that is over may be a worse one.
    const text = await dialog.locator(".worst button").first().evaluate((button) => {
      const { textContent } = button;
      (button as { click(): void }).click();
      return textContent;
    });
    await dialog.waitFor({ state: "detached" });
    assert.equal(await page.getByLabel("seed").inputValue(), String(text).replace("seed ", ""));
  },
);

test("the seeds dialog shows an unfinished failover as a lower bound", options, async () => {
  const { page } = await play({
    scenario:
      "scenario: two\ncluster: { peers: 2 }\nfaults: [{ at: 50ms, do: crash, who: tracker, hold: true }]\nuntil: 300ms\n",
    hash: DESK,
  });
  await press(page, "200 seeds");
  await page.getByRole("dialog").getByText(/\((\d+) of \1 unfinished\): p50 > 250 ms/).waitFor();
});
