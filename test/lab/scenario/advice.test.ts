import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { parseScenario } from "../../../src/lab.ts";
import { createCluster } from "../../../src/mod.ts";

const parse = (text: string) => parseScenario(`scenario: advice\n${text}`);
const listWarnings = async (text: string) =>
  (await parse(text)).warnings.map(({ message }) => message).join("\n");

const ERRORS = {
  "faults: [{ at: 1s, do: link, loss: 5%, only: [] }]": /expected a name or a non-empty list/,
  "cluster: { lines: [{ who: , up: 1MiB/s }] }": /is empty, expected all, peer IDs, or a range/,
  "cluster: { lines: [{ who: 4-5, up: 1MiB/s }] }": /Did you mean "4\.\.5"/,
  "faults: [{ at: 1s, do: crash, who: peer-4 - peer-5 }]": /did you mean "peer-4\.\.peer-5"/,
  'cluster: { peers: "5" }': /expected an integer.*Remove the quotes/,
  'faults: [{ at: 1s, do: campaign, win: "true" }]': /true or false\. Remove the quotes/,
  "cluster: { peers: five }": /expected an integer from 1 to 100$/,
};
for (const [text, message] of Object.entries(ERRORS)) {
  test(`parseScenario() explains ${text}`, () => assert.rejects(parse(text), { message }));
}

test("parseScenario() rejects a line that affects no peer", async () => {
  const check = (lines: string) => listWarnings(`cluster: { peers: 3, lines: [${lines}] }`);
  await assert.rejects(check("{ who: [], up: 1MiB/s }"), /cluster.lines\[0\].who is empty/);
  await assert.rejects(
    check("{ who: 1..2, up: 1MB, down: 1MB }, { who: 1, up: 2MB }, { who: 2, up: 2MB }"),
    /cluster.lines\[0\].up has no effect/,
  );
  assert.match(await check("{ up: 1MB }, { who: 1..3, up: 2MB }"), /up has no effect/);
  assert.equal(await check("{ up: 1MB }, { who: 1, up: 2MB }, { down: 1MB }"), "");
});

test("createCluster() warns of a line that a later entry replaces", async () => {
  const { emitWarning } = process;
  const warnings = [];
  process.emitWarning = (text) => void warnings.push(text);
  try {
    const lines = [{ up: 1_000 }, { who: 1, down: 1_000 }, { down: 2_000 }];
    await (await createCluster({ runtime: "simulation", peers: 1, lines })).close();
  } finally {
    process.emitWarning = emitWarning;
  }
  assert.match(warnings.join("\n"), /^.*lines\[1\].down has no effect.*$/);
});

test("parseScenario() rejects a campaign that several peers are to win", async () => {
  const check = (keys: string) => listWarnings(`faults: [{ at: 1s, do: campaign, ${keys} }]`);
  for (const who of ["[1, 2]", "2..3", "followers"]) {
    await assert.rejects(check(`who: ${who}, win: true`), /become the tracker in turn/);
    assert.equal(await check(`who: ${who}`), "");
  }
  for (const who of ["2", "[2]", "follower"]) {
    assert.equal(await check(`who: ${who}, win: true`), "");
  }
});
