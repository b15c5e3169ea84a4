import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { epochIn, MACHINES, Processes } from "../support/singleton/processes.ts";
import { tempDir } from "../support/temp_dir.ts";

test("examples/singleton keeps one leader while its processes are paused, killed and restarted", {
  skip: process.platform === "win32" && "Windows has no SIGSTOP",
}, async () => {
  await using dir = await tempDir();
  await using processes = await Processes.open(dir.path);
  const writeAbove = (epoch: number) =>
    processes.next((line) => line.text.startsWith("accepted") && epochIn(line) > epoch);
  /** A machine that is slow enough can lose its lease at any time, so a job may need a retry. */
  async function runJob(machine: string, job: string): Promise<number> {
    for (let attempt = 1;; attempt++) {
      const name = `${job}-${attempt}`;
      processes.type(machine, name);
      const reply = await processes.next(({ from, text }) =>
        from === machine && text.startsWith(name)
      );
      if (epochIn(reply) > 0) return epochIn(reply);
      assert.ok(attempt < 5, reply.text);
    }
  }

  // The first machine starts alone, with the same join list as the others.
  await processes.start("c");
  await Promise.all([writeAbove(0), processes.start("a"), processes.start("b")]);
  for (const machine of MACHINES) await runJob(machine, `from-${machine}`);

  const paused = processes.leader;
  processes.signal(paused.machine, "SIGSTOP");
  const other = MACHINES.find((machine) => machine !== paused.machine)!;
  assert.ok(await runJob(other, "during-pause") > paused.epoch);
  processes.signal(paused.machine, "SIGCONT");
  assert.ok(await runJob(paused.machine, "after-pause") > paused.epoch);

  for (const signal of ["SIGKILL", "SIGTERM"] as const) {
    const { machine, epoch } = processes.leader;
    const [, code] = await Promise.all([writeAbove(epoch), processes.stop(machine, signal)]);
    assert.equal(code, signal === "SIGTERM" ? 0 : null);
    await processes.start(machine);
    assert.ok(await runJob(machine, `after-${signal}`) > epoch);
  }

  // After a restart of everything, a majority is enough, and the epoch continues.
  await Promise.all(MACHINES.map((machine) => processes.stop(machine, "SIGKILL")));
  await Promise.all([
    writeAbove(processes.leader.epoch),
    processes.start("b"),
    processes.start("c"),
  ]);

  const leaders = processes.lines.filter(({ text }) => / leads in /.test(text)).map(epochIn);
  assert.equal(new Set(leaders).size, leaders.length, `an epoch had two leaders: ${leaders}`);
  // Only a write that had passed holds() when its lease ended can reach the store too late.
  const rejected = processes.lines.filter(({ text }) => text.startsWith("rejected")).map(epochIn);
  assert.equal(new Set(rejected).size, rejected.length, `an old leader kept writing: ${rejected}`);
});
