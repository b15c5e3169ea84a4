import assert from "node:assert/strict";
import { test } from "node:test";
import { moduleUrl } from "../../../src/actor.ts";
import { eventually } from "../../support/eventually.ts";
import { NO_TERMINAL, Terminal, TROUPE } from "./terminal.ts";

const MAIN_MODULE = moduleUrl("../../../src/mod.ts", import.meta.url);

test("a system's console output stays above the progress bars of fuzz and shrink", {
  skip: NO_TERMINAL,
}, async () => {
  await using terminal = await Terminal.open();
  await terminal.dir.write("s.yaml", "{ scenario: s, system: system.mjs, until: 1s }");
  await terminal.dir.write(
    "system.mjs",
    `import { AsyncResource } from "node:async_hooks";
    import { appendFileSync } from "node:fs";
    import { actor, child, supervisor } from "${MAIN_MODULE}";
    export const root = supervisor({}, [child({ id: "a", name: "a", start: actor(() => ({})) })]);
    export const checks = { never: () => { throw new Error("failed on purpose"); } };
    export const work = AsyncResource.bind(() => {
      console.log("called");
      appendFileSync("calls", ".");
    });`,
  );
  await terminal.type(
    `${TROUPE} fuzz s.yaml --seed 1 --seeds 3 --jobs 1; ${TROUPE} shrink --jobs 1 && wc -c calls`,
  );
  const screen = await terminal.see(/\d+ calls/);
  assert.match(screen, new RegExp(`\\b${screen.match(/^called$/gm)?.length} calls`));
});

test("a burst of console output from a worker reaches the terminal completely", {
  skip: NO_TERMINAL,
}, async () => {
  await using terminal = await Terminal.open();
  await terminal.dir.write("s.yaml", "{ scenario: s, system: system.mjs, until: 1s }");
  await terminal.dir.write(
    "system.mjs",
    `import { supervisor } from "${MAIN_MODULE}";
    export const root = supervisor({}, []);
    export function work() {
      for (let i = 0; i < 2000; i++) console.log("called");
    }`,
  );
  const readOutput = await terminal.record();
  await terminal.type(`${TROUPE} run s.yaml --no-trace`);
  await terminal.see(/1 run sim.*\$$/s);
  await eventually("the recorded summary", async () => (await readOutput()).includes("1 run sim"));
  assert.equal((await readOutput()).match(/called/g)?.length, 2000);
});

test("a system's console output keeps its colors above the progress bar", {
  skip: NO_TERMINAL,
}, async () => {
  await using terminal = await Terminal.open();
  await terminal.dir.write("s.yaml", "{ scenario: s, system: system.mjs, until: 1s }");
  await terminal.dir.write(
    "system.mjs",
    `import { supervisor } from "${MAIN_MODULE}";
    export const root = supervisor({}, []);
    export const work = () => console.log({ answer: 42 });`,
  );
  const readOutput = await terminal.record();
  await terminal.type(`env -u CI -u NO_COLOR TERM=xterm-256color ${TROUPE} run s.yaml`);
  await eventually("the recorded output", async () => /answer.*}/.test(await readOutput()));
  // The command must have saved its run before the folder is removed.
  await terminal.see(/\$$/);
  assert.ok((await readOutput()).includes("answer: \x1b[33m42"), await readOutput());
});
