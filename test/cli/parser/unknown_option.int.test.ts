import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { SCENARIO_SETTINGS } from "../../../src/cli/parser/unknown_option.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

const VALUES: Record<string, string> = {
  "--peers": "7",
  "--profile": "fast",
  "--strategy": "one_for_all",
  "--policy": "rules.mjs",
  "--protocol": "troupe",
  "--quorum": "4",
  "--heartbeat": "40ms",
  "--timeout": "200ms-400ms",
  "--upload-limit": "1MiB/s",
  "--download-limit": "1MiB/s",
  "--mutant": "cede-from-any-role",
  "--param": "credit=2",
  "--for": "1s",
  "--until": "1s",
};

test("troupe run accepts each setting that it suggests for another command's option", async () => {
  await using dir = await tempDir();
  writeFileSync(join(dir.path, "rules.mjs"), "export default () => ({});");
  writeFileSync(
    join(dir.path, "x.yaml"),
    "scenario: x\nuntil: 100ms\ncluster: { policy: rules.mjs }\nparams: { credit: 1 }",
  );
  const dryRun = (...words: string[]) =>
    run(["run", "x.yaml", "--dry-run", "--json", ...words], { cwd: dir.path });
  for (const option of SCENARIO_SETTINGS.keys()) {
    const rejected = await dryRun(option, ...option in VALUES ? [VALUES[option]] : []);
    assert.equal(rejected.code, 2);
    const [, setting] = /^Use --set (\S+) instead\.$/.exec(JSON.parse(rejected.stderr).error.hint)!;
    const accepted = await dryRun("--set", setting);
    assert.equal(accepted.code, 0, `${setting}: ${accepted.stderr}`);
  }
});
