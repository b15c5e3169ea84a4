import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, writeYaml } from "../../../src/lab.ts";
import { weakerFaults } from "../../../src/lab/shrink/weaken.ts";
import { costly } from "../../support/costly.ts";
import { parse, verdictsOf } from "./support.ts";

costly.test("a crash of a scenario loses or keeps unsynced data as it says", async () => {
  const fault = 'at: 45ms, before: "ledger: disk rename", do: crash, who: ledger';
  // The rename may or may not complete before the crash.
  for (const [unsynced, expected] of [["lost", ["fail"]], ["kept", ["fail", "pass"]]]) {
    const text = `params: { confirmsEarly: true }
faults: [{ ${fault}, unsynced: ${unsynced} }]
until: 100ms`;
    const written = await writeYaml(await parse(text, "./ledger.ts"));
    const { schedule } = await parseScenario(written, { folder: "." });
    const verdicts = new Set<string | undefined>();
    for (let seed = 1; seed <= 6; seed++) {
      const result = await runSchedule(schedule, { seed, mode: "sim" });
      verdicts.add(verdictsOf(result)["kept"]);
    }
    assert.deepEqual([...verdicts].sort(), expected);
  }
});

test("shrinking tries a crash without unsynced", () => {
  const crash = { id: "f1", when: { at: 1 }, verb: "crash", with: { unsynced: "lost" } } as const;
  assert.deepEqual([...weakerFaults(crash)].map(({ item }) => item.with), [{}]);
});

test("a scenario file rejects unsynced and ordered if they cannot apply", async () => {
  for (const keys of ["do: crash, unsynced: lost", "do: link, delay: 1s, ordered: true"]) {
    await assert.rejects(
      parseScenario(`scenario: x\nfaults: [{ at: 1s, ${keys} }]`),
      /applies only to a scenario with "system"/,
    );
  }
  await assert.rejects(
    parse("faults: [{ at: 1s, do: link, only: save, hold: true, ordered: true }]", "./ledger.ts"),
    /"ordered" cannot be combined with "hold"/,
  );
});
