import assert from "node:assert/strict";
import { test } from "node:test";
import { ROOT } from "../docs/troupe.ts";
import fc from "./fast_check.ts";

const { formatNotice, parseLine } = await import(new URL("scripts/test/notices.mjs", ROOT).href);
const { Transcript } = await import(new URL("scripts/test/transcript.mjs", ROOT).href);

test("parseLine() extracts a failure's title and message, also after an unfinished line", async () => {
  const text = fc.oneof(
    fc.string({ unit: "binary-ascii" }),
    fc.constant(formatNotice({ kind: "omitted" })),
  );
  await fc.assert(fc.property(fc.string(), text, text, (unfinished, title, error) => {
    const notice = { kind: "failed", index: 1, title, error };
    const line = unfinished + formatNotice(notice);
    assert.deepEqual(parseLine(line), { text: unfinished && `${unfinished}\n`, notice });
    const truncated = `${line.slice(0, -2)}\n`;
    assert.deepEqual(parseLine(truncated), { text: truncated });
  }));
});

test("Transcript attributes printed lines to their files even if one stream lags", () => {
  const transcript = new Transcript("stdout");
  transcript.add("stderr", "a message of the runtime\n", 0);
  for (const stream of ["stdout", "stderr"]) {
    for (const index of [0, 1]) {
      transcript.add(stream, formatNotice({ kind: "running", index, cpuMs: 0 }), 0);
      transcript.add(stream, `${stream} of ${index}\n`, 0);
    }
  }
  assert.equal(transcript.takePrinted(0), "stdout of 0\nstderr of 0");
  assert.equal(transcript.takePrinted(1), "stdout of 1\nstderr of 1");
  assert.equal(transcript.takePrinted(1), "");
});
