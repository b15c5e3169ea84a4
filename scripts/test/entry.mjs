// Makes a bare `deno test -A` run the quick tiers. Otherwise, Deno would check the types of all test
// files, which are not written to pass that check. Arguments after `--` go to the runner.
import { root } from "../files.mjs";

Deno.test("troupe's test suite", async () => {
  const args = ["run", "-A", "scripts/test.mjs", ...Deno.args];
  const { success } = await new Deno.Command(Deno.execPath(), { args, cwd: root }).spawn().status;
  if (!success) throw new Error("The test run failed. See its output above.");
});
