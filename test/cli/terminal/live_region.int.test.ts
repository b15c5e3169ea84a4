import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LiveRegion } from "../../../src/cli/terminal/live_region.ts";
import { DownloadProgress } from "../../../src/cli/text/files.ts";
import { eventually } from "../../support/eventually.ts";
import { capture } from "../fake_io.ts";

const MIB = 1024 * 1024;

function region(live: boolean, columns = 40) {
  const { stream, text } = capture(live, columns);
  return { region: new LiveRegion({ out: stream, live, columns: () => columns }), text };
}

function transfer(done: number, size = 100 * MIB) {
  return { id: "t", name: "film", fileId: "f", size, done, rate: MIB, holders: ["peer-2"] };
}

describe("LiveRegion on a terminal", () => {
  it("writes lines above the bars", () => {
    const { region: live, text } = region(true);
    live.set("a", "bar");
    live.log("line");
    const last = text().slice(text().lastIndexOf("\x1b[?2026h"));
    assert.equal(last, "\x1b[?2026h\r\x1b[1A\x1b[Jline\nbar\n\x1b[?2026l");
    live[Symbol.dispose]();
    assert.ok(text().endsWith("\r\x1b[1A\x1b[J\x1b[?2026l"));
  });

  it("truncates bars to the terminal width", () => {
    const { region: live, text } = region(true, 10);
    live.set("a", "0123456789abc");
    assert.match(text(), /01234567…\n/);
    live[Symbol.dispose]();
  });

  it("draws no more bars than the terminal has rows", () => {
    const { stream, text } = capture(true, 40);
    const out = Object.assign(stream, { rows: 5 });
    const live = new LiveRegion({ out, live: true, columns: () => 40 });
    for (let i = 1; i <= 5; i++) live.set(`${i}`, `bar ${i}`);
    live.redraw();
    assert.ok(text().endsWith("bar 1\nbar 2\n… 3 more\n\x1b[?2026l"), text());
    live[Symbol.dispose]();
  });

  it("moves the cursor above the prompt before it logs a line", () => {
    const { region: live, text } = region(true);
    live.attach({ rows: () => 2, draw: () => {} });
    live.log("line");
    assert.equal(text(), "\x1b[?2026h\r\x1b[2A\x1b[Jline\n\x1b[?2026l");
  });

  it("throttles redraws", async () => {
    const { region: live, text } = region(true);
    for (let i = 0; i < 1_000; i++) live.set("a", `bar ${i}`);
    // A busy machine can suspend the loop for longer than the interval.
    assert.ok(text().split("\x1b[?2026h").length < 50);
    await eventually("the last bar", () => text().includes("bar 999\n"));
    live[Symbol.dispose]();
  });

  it("erases the bars above an entered line", () => {
    const { region: live, text } = region(true);
    live.set("a", "bar");
    live.handleEnter("prompt> line");
    assert.ok(text().endsWith("\x1b[?2026h\r\x1b[2A\x1b[Jprompt> line\n\x1b[?2026l"));
    live[Symbol.dispose]();
  });
});

describe("LiveRegion in a pipe", () => {
  it("writes log lines without escape codes or bars", () => {
    const { region: piped, text } = region(false);
    piped.set("a", "bar");
    piped.log("line");
    piped.remove("a", "done");
    piped[Symbol.dispose]();
    assert.equal(text(), "line\ndone\n");
  });

  it("shows the progress of a large file in a few lines", () => {
    const { region: piped, text } = region(false);
    const progress = new DownloadProgress(piped, "get");
    for (let done = 0; done <= 100; done++) progress.update(transfer(done * MIB));
    progress.end();
    assert.deepEqual(text().match(/\d+%/g), ["25%", "50%", "75%"]);
  });

  it("shows no progress for a small file", () => {
    const { region: piped, text } = region(false);
    const progress = new DownloadProgress(piped, "get");
    for (let done = 0; done <= 100; done++) progress.update(transfer(done, 100));
    assert.equal(text(), "");
  });
});
