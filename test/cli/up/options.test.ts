import assert from "node:assert/strict";
import { test } from "node:test";
import { Command } from "commander";
import { addUpOptions, backgroundArguments, type UpOptions } from "../../../src/cli/up/options.ts";

function parse(words: readonly string[]): UpOptions {
  const command = new Command().exitOverride().option("--json");
  addUpOptions(command);
  return command.parse(words, { from: "user" }).opts() as UpOptions;
}

test("--detach forwards every option to the background process unchanged", () => {
  const typed =
    `-n 3 --share a --share=-b --ignore *.iso --downloads d --profile lan --heartbeat 0.5s
    --timeout 2-3s --protocol seed-literal --seed=-1 --quorum 2 --unsafe --no-restart --for 1m --name desk
    --page --net office --listen [::]:1 --listen h:2 --announce h:3 --join a:1 b:2 --learner --allow-faults
    --new --passphrase-file p --old-passphrase-file o --old-passphrase-for 2h
    --upload-limit 1MiB/s --download-limit unlimited --policy p.mjs --param a=1 --param b=[2]`;
  for (const words of [typed.split(/\s+/), []]) {
    const [command, ...again] = backgroundArguments(
      parse([...words, "--detach", "--terminals", "--tmux"]),
    );
    assert.equal(command, "up");
    assert.deepEqual(parse(again), { ...parse(words), console: false, json: true });
  }
});
