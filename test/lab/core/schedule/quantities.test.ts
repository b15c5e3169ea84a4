import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  parseDurationOption,
  parseDurationRangeOption,
} from "../../../../src/cli/parser/parse_options.ts";
import { jsonSchema } from "../../../../src/lab/scenario/file_schema.ts";
import { parseScenario } from "../../../../src/lab/scenario/mod.ts";
import {
  parseBytes,
  parseDuration,
  parseFraction,
  parseRates,
  parseSizes,
  parseSpan,
} from "../../../../src/lab/core/schedule/quantities.ts";

describe("quantity parsing", () => {
  for (
    const [parse, text, value] of [
      [parseRates, "1MiB/s", 2 ** 20],
      [parseRates, "500kB/s..2MB/s", { min: 500_000, max: 2_000_000 }],
      [parseRates, "500kB .. 2MB / s", { min: 500_000, max: 2_000_000 }],
      [parseRates, "1-4MiB/s", { min: 2 ** 20, max: 2 ** 22 }],
      [parseRates, "500..2MB/s", undefined],
      [parseRates, "0..2MB/s", undefined],
      [parseRates, "1..8Mb/s", undefined],
      [parseDuration, "500ms", 500],
      [parseDuration, "2s", 2_000],
      [parseDuration, "2.01s", 2_010],
      [parseDuration, "1m30s", 90_000],
      [parseDuration, "1h 5 min", 3_900_000],
      [parseDuration, "200 MS", 200],
      [parseDuration, " 10 S ", 10_000],
      [parseDuration, "20000", 20_000],
      [parseDuration, "1m x", undefined],
      [parseDuration, "1:30", undefined],
      [parseDuration, "1,5s", undefined],
      [parseDuration, "10 5s", undefined],
      [parseDuration, "", undefined],
      [parseDuration, "-5s", undefined],
      [parseDuration, "9".repeat(400), undefined],
      [parseSpan, "1 s", 1_000],
      [parseSpan, "300ms..1m30s", { min: 300, max: 90_000 }],
      [parseSpan, "150-300ms", { min: 150, max: 300 }],
      [parseSpan, "1s .. 2s", { min: 1_000, max: 2_000 }],
      [parseSpan, "100..2s", undefined],
      [parseSpan, "1s..2s..3s", undefined],
      [parseSpan, "1s..", undefined],
      [parseBytes, "512", 512],
      [parseBytes, "64KiB", 65_536],
      [parseBytes, "1.5 MiB", 1.5 * 1_024 ** 2],
      [parseBytes, "10MB", 10_000_000],
      [parseBytes, "2k", 2_000],
      [parseBytes, "1 b", 1],
      [parseBytes, "", undefined],
      [parseBytes, "-1", undefined],
      [parseBytes, "1XB", undefined],
      [parseBytes, "9999999PiB", undefined],
      [parseSizes, "1-64KiB", { min: 1_024, max: 65_536 }],
      [parseFraction, "10%", 0.1],
      [parseFraction, "7 %", 0.07],
      [parseFraction, "0.25", 0.25],
      [parseFraction, "101%", undefined],
      [parseFraction, "2", undefined],
    ] as const
  ) {
    it(`parses "${text.slice(0, 20)}" as ${JSON.stringify(value)}`, () => {
      assert.deepEqual(parse(text), value);
    });
  }

  it("accepts the same durations on the command line, in files and in the JSON Schema", async () => {
    const patterns = JSON.stringify(jsonSchema()).match(/"pattern":"(?:[^"\\]|\\.)*"/g) ?? [];
    const accepted = patterns.map((one) => new RegExp(JSON.parse(`{${one}}`).pattern));
    for (const time of ["1m30s", "1 s", "200 MS", "250", "1.5min"]) {
      const { schedule } = await parseScenario(`scenario: x\nuntil: ${time}`);
      assert.equal(schedule.until, parseDurationOption(time), time);
      assert.ok(accepted.some((pattern) => pattern.test(time)), time);
    }
    const { schedule } = await parseScenario("scenario: x\ncluster: { latency: 1-2 ms }");
    assert.deepEqual(schedule.cluster.latency, { min: 1, max: 2 });
    assert.deepEqual(parseDurationRangeOption("1..2 ms"), [1, 2]);
  });

  it("reads M as a million in a threshold that is not a time", async () => {
    const { schedule } = await parseScenario(
      `scenario: x\nexpect: { stats: { bytes.sum: "<= 5M", messages: "< 2k", failover.p90: "< 5m" } }`,
    );
    assert.deepEqual(schedule.checks.map(({ limit }) => limit), [5_000_000, 2_000, 300_000]);
  });

  it("accepts percentages for link faults and thresholds", async () => {
    const { schedule } = await parseScenario(`
scenario: x
faults: [{ at: 1s, do: link, loss: 10%, duplicate: "5 %", reorder: 0.5 }]
expect: { stats: { split.mean: "< 10%", failover.p90: "<1 s", bytes: ">= 64KiB" } }`);
    assert.deepEqual(
      schedule.faults[0]?.with,
      { loss: 0.1, duplication: 0.05, reordering: 0.5 },
    );
    assert.deepEqual(schedule.checks.map(({ limit }) => limit), [0.1, 1_000, 65_536]);
  });

  it("accepts negative and positive clock skews", async () => {
    for (
      const [said, skew] of [["-1.5s", -1_500], ["+200 ms", 200], ["-30", -30], ["1m", 60_000]]
    ) {
      const { schedule } = await parseScenario(
        `scenario: x\nfaults: [{ at: 1s, do: clock, who: 1, skew: ${said} }]`,
      );
      assert.deepEqual(schedule.faults[0]?.with, { skew }, String(said));
    }
  });
});
