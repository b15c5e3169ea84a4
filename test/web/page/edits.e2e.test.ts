import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { keyedRandom } from "../../../src/actors/random.ts";
import type { TraceLine } from "../../../src/lab/run/mod.ts";
import { noBrowser } from "../../support/browser.ts";
import { eventually } from "../../support/eventually.ts";
import { PATIENT, play, press, saved, says, scenarioIs, seek, SHORT, simulated } from "./played.ts";

const options = { skip: noBrowser };
const DESK = "#view=desk&t=100";

/** Between `hold()` and `release()`, the simulator receives nothing. */
const HOLDS_SIMULATOR = `const { postMessage } = Worker.prototype;
  globalThis.held = [];
  globalThis.hold = () => {
    Worker.prototype.postMessage = function (...args) { held.push([this, args]); };
  };
  globalThis.release = () => {
    Worker.prototype.postMessage = postMessage;
    for (const [worker, args] of held.splice(0)) worker.postMessage(...args);
  };`;

test("the editor keeps what is typed while an edit is being applied", options, async () => {
  const { page } = await play({ hash: DESK, before: HOLDS_SIMULATOR });
  const editor = page.getByLabel("scenario source");
  await editor.press("Control+Home");
  await page.keyboard.press("End");
  await page.evaluate("hold()");
  await page.keyboard.type("e");
  await eventually("the edit to begin", () => page.evaluate("held.length > 0"), PATIENT);
  await page.keyboard.type("s");
  await page.evaluate("release()");
  await page.locator(".name strong", { hasText: "shorte" }).waitFor();
  await page.keyboard.type("t");
  assert.equal(await editor.inputValue(), SHORT.replace("short", "shortest"));

  // A button that is pressed before the edit is applied must not bring back the older text.
  await page.evaluate("hold()");
  await page.keyboard.type("!");
  await press(page, "next");
  await page.evaluate("release()");
  await page.locator(".name strong", { hasText: "shortest!" }).waitFor();
  const download = page.waitForEvent("download");
  await press(page, "save");
  assert.equal(await saved(download), `${SHORT.replace("short", "shortest!")}runs: { seed: 2 }\n`);
});

async function readTrace(page: Page): Promise<TraceLine[]> {
  await simulated(page);
  const download = page.waitForEvent("download");
  await press(page, "events");
  return (await saved(download)).trimEnd().split("\n").map((line) => JSON.parse(line));
}

/** Returns the faults that begin or end at `t`. */
function listChanges(trace: readonly TraceLine[], t: number): string[] {
  return trace.filter((line) => /^lab\.(fault|undone)/.test(line.kind) && line.t === t)
    .map(({ kind, data }) => `${kind} ${data!["id"]}`);
}

for (const seed of ["1", "2"]) {
  test(
    `random clicks change only the named fault, and never the past (seed ${seed})`,
    options,
    async () => {
      const random = keyedRandom(seed).stream("clicks");
      const { page } = await play({ hash: DESK });
      await press(page, "More faults");
      const editor = page.getByLabel("scenario source");
      const ends = page.getByRole("list", { name: "Active faults" }).getByRole("button");
      const verbs = {
        crash: "crash",
        pause: "pause",
        isolate: "partition",
        "lossy links": "link",
        "slow line": "bandwidth",
      };
      const labels = {
        crash: "down",
        pause: "paused",
        partition: "cut off",
        link: "lossy links",
        bandwidth: "slow line",
      };
      let before = await readTrace(page);
      let endings = 0;
      for (let click = 0; click < 12; click++) {
        // Each fourth click follows the end of the run. No two clicks have the same time.
        const last = Math.floor(before.at(-1)!.t);
        const t = (click % 4 === 3 ? last - 2 : 50 + random.below(900)) + (click + 1) % 8 / 8;
        await seek(page, t);
        const text = await editor.inputValue();
        const count = await ends.count();
        const faults = before.filter(({ kind }) => kind === "lab.fault").map(({ data }) => data!);
        let isNamed: (kind: string, fault: Record<string, unknown>) => boolean;
        const isAimedAt = ({ peers, with: details }: Record<string, unknown>, peer: string) =>
          String(Object(details).groups?.[0] ?? peers) === peer;
        if (count > 0 && random.below(2) === 0) {
          const button = ends.nth(random.below(count));
          const [, peer, label] = /^End: (\S+) (.*)/.exec(
            (await button.getAttribute("aria-label"))!,
          )!;
          await button.click();
          endings++;
          isNamed = (kind, fault) =>
            kind === "lab.undone" && Object(labels)[String(fault["verb"])] === label &&
            isAimedAt(fault, peer!);
        } else {
          const [name, verb] = Object.entries(verbs)[random.below(5)]!;
          // A crash also ends the pause of its peer, and a peer that is down cannot be paused.
          const peers = page.getByRole("button", { name: /^peer-\d, (?!down|.*paused)/ });
          const target = peers.nth(random.below(await peers.count()));
          const peer = (await target.getAttribute("aria-label"))!.split(",")[0]!;
          await page.keyboard.press(peer.at(-1)!);
          await page.getByRole("region", { name: "Faults" }).getByRole("button", {
            name,
            exact: true,
          })
            .click();
          isNamed = (kind, fault) =>
            kind === "lab.fault" && fault["verb"] === verb && isAimedAt(fault, peer);
        }
        await eventually("the edit", async () => await editor.inputValue() !== text, PATIENT);
        const after = await readTrace(page);
        const context = `click ${click} at ${t} ms:\n${await editor.inputValue()}`;
        const past = (trace: TraceLine[]) => trace.filter((line) => line.t < t);
        assert.deepEqual(past(after), past(before), context);
        const changes = listChanges(after, t).filter((one) =>
          !listChanges(before, t).includes(one)
        );
        assert.equal(changes.length, 1, `${changes} after ${context}`);
        const [kind, id] = changes[0]!.split(" ");
        const fault = [...faults, ...after.map(({ data = {} }) => data)].find((one) =>
          one["id"] === id
        );
        assert.ok(isNamed(kind!, fault!), `${changes} after ${context}`);
        before = after;
      }
      assert.ok(endings > 0);
    },
  );
}

test(
  "a wall heals only its own fault, and the comparison omits the last click",
  options,
  async () => {
    const { page } = await play({ hash: "#view=desk&t=500" });
    const list = page.getByRole("list", { name: "Active faults" }).getByRole("listitem");
    for (const key of "1p4p") await page.keyboard.press(key);
    await scenarioIs(page, /hand-2/);
    await simulated(page);
    await seek(page, 600);
    await page.getByRole("button", { name: "select to heal" }).first().press("Enter");
    await scenarioIs(page, /do: undo, faults: \[ hand-1 \]/);
    await simulated(page);
    await seek(page, 700);
    assert.deepEqual(await list.allTextContents(), ["peer-4 cut offEnd"]);

    await seek(page, 200);
    for (const key of "2s") await page.keyboard.press(key);
    await scenarioIs(page, /do: pause/);
    await simulated(page);
    await page.keyboard.press("End");
    await press(page, "Simple");
    await press(page, "Before and after");
    await says(page, /Your pause added/);
  },
);
