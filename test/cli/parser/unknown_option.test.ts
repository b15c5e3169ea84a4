import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addOptionHint,
  loadOptionTable,
  suggestForOption,
  UnknownOptionError,
} from "../../../src/cli/parser/unknown_option.ts";

const table = await loadOptionTable();

test("an option of another command gets advice on what to write instead", () => {
  const cases = {
    "run --peers 7": "Use --set cluster.peers=7 instead.",
    "run --peers=7 x.yaml": "Use --set cluster.peers=7 instead.",
    "run -n7": "Use --set cluster.peers=7 instead.",
    "run --peers --live": "Use --set cluster.peers=<value> instead.",
    "run --no-restart x.yaml": "Use --set cluster.restart=false instead.",
    "run --seeds 20": "Use --runs 20 instead.",
    "logs --watch peer-1": "Use --follow instead.",
    "export -n 3": "-n is an option of troupe up, logs, events, runs and verify. " +
      "Run troupe help export for the options of this command.",
    "run --format csv": "Use troupe export --format csv on the saved run.",
    "show --open": "Use troupe report --open on the saved run.",
    "status --format csv": "--format is an option of troupe export. " +
      "Run troupe help status for the options of this command.",
    "run --tmux": "--tmux is an option of troupe up. " +
      "Run troupe help run for the options of this command.",
    "test --peers 7": "--peers is an option of troupe up, fuzz and verify. " +
      "Run troupe help test for the options of this command.",
    "run --nonsense": undefined,
  };
  for (const [line, hint] of Object.entries(cases)) {
    const [command, ...words] = line.split(" ");
    assert.equal(suggestForOption(command, words, table), hint, line);
  }
});

test("the advice for one of several combined short options is about that option", async () => {
  const error = new UnknownOptionError("unknown option '-z'", "logs", "-z");
  assert.equal((await addOptionHint(error, ["logs", "-fz", "--watch"])).hint, undefined);
});
