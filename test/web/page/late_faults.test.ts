import assert from "node:assert/strict";
import { checkLateFault, isLateFault } from "../../../src/web/page/late_faults.ts";
import { withFault } from "../../../src/web/page/scenario_text.ts";
import { costly } from "../../support/costly.ts";

async function crashAt(at: number, until: string, work: string) {
  const text = `scenario: s
cluster: { peers: 3, files: { per-peer: 1, size: 512KiB }, limits: { up: 1MiB/s } }
work: [{ at: 10ms, do: download, file: peer-1-1.bin, ${work} }]
until: ${until}
`;
  const edited = withFault(text, { verb: "crash", who: "peer-2" }, at);
  const spec = { text, seed: "1" };
  if (await isLateFault(spec, at)) await checkLateFault(spec, edited, at);
}

costly.test("a fault after the end is refused if it would change earlier downloads", async () => {
  await assert.rejects(
    crashAt(150, "50ms", "who: all, arrivals: { interval: 100ms }"),
    /has ended.*raise "until"/,
  );
});

costly.test("a fault is accepted during downloads, and after the end if they were done", async () => {
  await assert.doesNotReject(crashAt(40, "50ms", "who: all, arrivals: { interval: 100ms }"));
  await assert.doesNotReject(crashAt(1_010, "1s", "who: peer-3"));
});

costly.test("a fault after the end is accepted if it shifts a download imperceptibly", async () => {
  await assert.doesNotReject(crashAt(478, "300ms", "who: all"));
});
