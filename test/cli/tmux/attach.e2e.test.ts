import assert from "node:assert/strict";
import { test } from "node:test";
import { socketNames } from "../../../src/cli/control/discovery.ts";
import { eventually } from "../../support/eventually.ts";
import { NO_TERMINAL, Terminal, TROUPE } from "./terminal.ts";

test("a detached cluster can be attached to, left and stopped from any terminal", {
  skip: NO_TERMINAL,
}, async () => {
  await using terminal = await Terminal.open();
  await terminal.type(`${TROUPE} up --detach -n 3 --seed 21 --name brisk-otter`);
  await terminal.see(/brisk-otter is running in the background, process \d+, seed 21/);
  // On a slow machine, the first election can still be under way.
  await terminal.type(`clear; until ${TROUPE} ps | grep -B1 peer-; do :; done`);
  await terminal.see(/CLUSTER +PEERS +TRACKER[^]*brisk-otter +3\/3 +peer-\d/);

  await terminal.type(`clear; ${TROUPE} attach brisk-otter/2`);
  await terminal.see(/peer-2 e\d+ \S+>$/);
  await terminal.type("list my");
  await terminal.see(/unique_to_peer2.txt/);

  // Two terminals at once: what one does, the other is told.
  const other = await terminal.split();
  await terminal.type(`${TROUPE} attach 3`, other);
  await terminal.see(/peer-3 e\d+ \S+>$/, other);
  await terminal.write("half a line");
  await terminal.type("crash 1", other);
  await terminal.see(/crash peer-1\n[^]*> half a line$/);
  await terminal.press("C-d", other);
  await terminal.press("C-u", other);
  await terminal.see(/detached; brisk-otter keeps running[^]*\$$/, other);

  // quit asks once, and stops that peer alone.
  await terminal.press("C-u");
  await terminal.type("quit");
  await terminal.see(/stop peer-2\? This affects the whole cluster\. \[y\/N\]$/);
  await terminal.type("n");
  await terminal.see(/peer-2 keeps running; press Ctrl-D to detach/);
  await terminal.type("quit");
  await terminal.type("y");
  await terminal.see(/stopped peer-2[^]*\$$/);
  await terminal.type(`clear; ${TROUPE} status`);
  await terminal.see(/peer-2 +DOWN/);

  await terminal.type(`clear; ${TROUPE} down; ${TROUPE} ps`);
  const screen = await terminal.see(/stopped brisk-otter[^]*No cluster is running/);
  assert.doesNotMatch(screen, /error/);
});

test(
  "a console resumes after Ctrl-Z and fg, and reports that another terminal stopped its cluster",
  {
    skip: NO_TERMINAL,
  },
  async () => {
    await using terminal = await Terminal.open();
    await terminal.type(`${TROUPE} up --detach -n 3 --name keen-wren -q`);
    await terminal.see(/keen-wren is running/);
    await terminal.type(`clear; ${TROUPE} attach`);
    await terminal.see(/peer-1 e\d+ \S+>$/);
    await terminal.press("C-z");
    await terminal.see(/\$$/);
    await terminal.type("clear; fg");
    await terminal.see(/peer-1 e\d+ \S+>$/);
    await terminal.type("list my");
    await terminal.see(/unique_to_peer1.txt/);

    const other = await terminal.split();
    await terminal.type(`${TROUPE} down keen-wren`, other);
    await terminal.see(/stopped keen-wren/, other);
    await terminal.see(/keen-wren has stopped[^]*\$$/);
  },
);

test(
  "Ctrl-Z also suspends the parent process, and the cluster responds and exits in the background",
  {
    skip: NO_TERMINAL,
  },
  async () => {
    await using terminal = await Terminal.open();
    // As under npx, a process stands between the shell and troupe.
    await terminal.type(`sh -c "${TROUPE} up -n 3 --name shy-newt; true"`);
    await terminal.see(/peer-1 e\d+ \S+>/);
    await terminal.press("C-z");
    await terminal.see(/Stopped[^]*\$$/);
    await terminal.type(`clear; bg; ${TROUPE} ps`);
    await terminal.see(/^shy-newt +3\/3/m);
    await terminal.type("clear; fg");
    await terminal.see(/peer-1 [^\n]+>$/);
    await terminal.type("list my");
    await terminal.see(/unique_to_peer1.txt/);
    await terminal.press("C-z");
    await terminal.see(/Stopped[^]*\$$/);
    // What `kill %1` of bash sends.
    await terminal.type("kill %1; kill -CONT %1");
    await eventually("its end", () => socketNames(terminal.env).length === 0, {
      timeoutMs: 30_000,
    });
  },
);

test("kill ends the process of a suspended console", { skip: NO_TERMINAL }, async () => {
  await using terminal = await Terminal.open();
  await terminal.type(`${TROUPE} up -n 1`);
  await terminal.see(/peer-1 e\d+ \S+>/);
  await terminal.press("C-z");
  await terminal.see(/Stopped[^]*\$$/);
  // A subshell does not know the jobs.
  await terminal.type(
    "clear; jobs -p >pid; pid=$(cat pid); kill $pid; kill -CONT $pid; echo pid=$pid",
  );
  await terminal.see(/pid=\d+/);
  await terminal.type("while kill -0 $pid; do sleep 0.1; jobs >/dev/null; done; echo ended=$?");
  await terminal.see(/ended=0/);
});

test("up --tmux opens a window per peer, its console above and its log below", {
  skip: NO_TERMINAL,
}, async () => {
  await using terminal = await Terminal.open();
  await terminal.type(`${TROUPE} up --tmux -n 3 --name wise-owl`);
  // The client goes over to the new session's first window.
  await terminal.see(/peer-1 e\d+ \S+>$/, "wise-owl:peer-1.0");
  await terminal.see(/peer-2 e\d+ \S+>$/, "wise-owl:peer-2.0");
  assert.deepEqual((await terminal.windows()).filter((line) => line.startsWith("peer-")), [
    "peer-1 2",
    "peer-2 2",
    "peer-3 2",
  ]);
  await terminal.see(/peer-3 +\| .* peer-3 is up/, "wise-owl:peer-3.1");
  await terminal.type("crash 3", "wise-owl:peer-1.0");
  await terminal.see(/crash peer-3$/m, "wise-owl:peer-3.1");
  await terminal.see(/crash peer-3$/m, "wise-owl:peer-2.0");
  // They go with the cluster.
  await terminal.type(`${TROUPE} down wise-owl`, "0:0.0");
  await terminal.see(/stopped wise-owl/, "0:0.0");
  await eventually(
    "the windows to be closed",
    async () => (await terminal.windows()).every((line) => !line.startsWith("peer-")),
  );
});
