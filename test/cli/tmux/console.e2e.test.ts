import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { socketNames } from "../../../src/cli/control/discovery.ts";
import { eventually } from "../../support/eventually.ts";
import { NO_TERMINAL, Terminal, TROUPE } from "./terminal.ts";

const PROMPT = /peer-1 e\d+ (follower|TRACKER)>$/;

test("the console shows peer, epoch and role, completes with Tab, and keeps a private history", {
  skip: NO_TERMINAL,
}, async () => {
  await using terminal = await Terminal.open();
  await terminal.type(`${TROUPE} up -n 3 -q --seed 11`);
  await terminal.see(PROMPT);

  // Commands, files and peers complete. A Tab that arrives together with other keys is pasted text.
  await terminal.write("sea");
  await terminal.see(/> sea$/);
  await terminal.press("Tab");
  await terminal.see(/> search$/);
  await terminal.write("unique_to_peer2");
  await terminal.press("Enter");
  await terminal.see(/unique_to_peer2: 1 file, 1 holder\n#.*\n1 +unique_to_peer2.txt/);
  await terminal.see(/1 +unique_to_peer2.txt[^]*\npeer-1 e\d+ \S+>$/);
  await terminal.write("get uniq");
  await terminal.see(/> get uniq$/);
  await terminal.press("Tab");
  await terminal.see(/> get unique_to_peer2.txt$/);
  await terminal.press("Enter");
  // Tab does nothing while a command runs.
  await terminal.see(/downloaded unique_to_peer2.txt: 27 B[^]*\npeer-1 e\d+ \S+>$/);
  await terminal.write("use pe");
  await terminal.see(/> use pe$/);
  await terminal.press("Tab");
  await terminal.see(/> use peer-$/);
  await terminal.press("Tab");
  await terminal.see(/peer-1 +peer-2 +peer-3/);
  await terminal.write("3");
  await terminal.press("Enter");
  await terminal.see(/peer-3 e\d+ \S+>$/);

  await terminal.type("partition 1 / 2,3");
  await terminal.see(/partitioned peer-1 \/ peer-2 peer-3/);
  await terminal.type("heal");
  await terminal.see(/healed: partition/);

  // Ctrl-C clears the line first, then warns; Ctrl-D asks before it stops what others use.
  await terminal.write("nonsense");
  await terminal.press("C-c");
  await terminal.see(/peer-3 e\d+ \S+>$/);
  await terminal.press("C-c");
  await terminal.see(/This would stop 3 peers; press Ctrl-C again to stop/);
  await terminal.press("C-d");
  await terminal.see(/This would stop 3 peers. Stop\? \[y\/N\]$/);
  await terminal.press("Escape");
  await terminal.see(/peer-3 e\d+ \S+>$/);
  await terminal.press("C-d");
  await terminal.see(/Stop\? \[y\/N\]$/);
  await terminal.type("y");
  await terminal.see(/\$$/);

  const history = join(terminal.env["XDG_STATE_HOME"] ?? "", "troupe", "history");
  assert.equal(statSync(history).mode & 0o777, 0o600);
  assert.match(await readFile(history, "utf8"), /^search unique_to_peer2\n/);
  await terminal.type(`clear; ${TROUPE} up -n 3 -q --seed 11`);
  await terminal.see(PROMPT);
  await terminal.press("Up");
  await terminal.see(/> heal$/);

  // Ctrl-D again is a yes.
  await terminal.press("C-u");
  await terminal.press("C-d");
  await terminal.see(/Stop\? \[y\/N\]$/);
  await terminal.press("C-d");
  await terminal.see(/\$$/);
});

test("the console prints events above the prompt and preserves the typed text", {
  skip: NO_TERMINAL,
}, async () => {
  await using terminal = await Terminal.open();
  await terminal.type(`${TROUPE} up -n 3 --seed 12`);
  await terminal.see(PROMPT);
  await terminal.write("get somefile");
  await terminal.see(/> get somefile$/);
  const other = await terminal.split();
  await terminal.type(`${TROUPE} crash tracker`, other);
  await terminal.see(/crashed peer-\d \(terminate\), it was tracker/, other);
  await terminal.see(/is TRACKER of epoch \d+[^]*> get somefile$/);
  await terminal.press("C-u");
  await terminal.type("quit");
  await terminal.see(/stopping the cluster, 3 peers[^]*\$$/);
});

test(
  "a download shows a progress bar, and closing the terminal shuts down gracefully",
  { skip: NO_TERMINAL },
  async () => {
    await using terminal = await Terminal.open();
    const big = new Uint8Array(256 * 1024 * 1024).fill(7);
    await terminal.dir.write("files/peer-2/film.bin", big);
    for (const peer of ["peer-1", "peer-3"]) await terminal.dir.write(`files/${peer}/a.txt`, peer);
    await terminal.type(`${TROUPE} up -n 3 -q --share files`);
    await terminal.see(PROMPT);
    const drawn = await terminal.record();
    await terminal.type("get film.bin");
    await terminal.see(/downloaded film.bin: 256 MiB/);
    await eventually(
      "a bar",
      async () => /film.bin +#*\.+ +\d+%.*from peer-2/.test(await drawn()),
    );
    assert.equal(socketNames(terminal.env).length, 1);
    await terminal.close();
    // What is killed leaves its socket behind.
    await eventually("the socket is gone", () => socketNames(terminal.env).length === 0);
  },
);

test("a policy's console output stays above the progress bar", { skip: NO_TERMINAL }, async () => {
  await using terminal = await Terminal.open();
  await terminal.dir.write("film.bin", "x".repeat(2 ** 21));
  await terminal.dir.write(
    "rules.mjs",
    `let count = 0;
export default () => ({
  chooseChunk({ chunks }) {
    console[++count % 2 === 0 ? "log" : "error"]("choice", count);
    return chunks[0];
  },
});`,
  );
  await terminal.type(`${TROUPE} up -n 2 --profile lan --share peer-2=film.bin --policy rules.mjs`);
  await terminal.see(/peer-1 e\d+ \S+>$/);
  await terminal.type("limit down 1MiB/s");
  await terminal.type("get film.bin");
  const screen = await terminal.see(/downloaded film.bin/);
  assert.deepEqual(screen.match(/(?<=^choice )\d$/gm), [..."12345678"], screen);
});

test(
  "the console output of a sweep's threads stays above its progress bar",
  { skip: NO_TERMINAL },
  async () => {
    await using terminal = await Terminal.open();
    await terminal.dir.write(
      "rules.mjs",
      `import { appendFileSync } from "node:fs";
export default () => {
  console.log("called");
  appendFileSync("calls", ".");
  return {};
};`,
    );
    await terminal.dir.write(
      "s.yaml",
      "{ scenario: s, cluster: { peers: 1, policy: rules.mjs }, until: 100ms }",
    );
    await terminal.type(`${TROUPE} run s.yaml --sim --runs 4 --jobs 2 && wc -c calls`);
    const screen = await terminal.see(/\d+ calls/);
    assert.match(screen, new RegExp(`\\b${screen.match(/^called$/gm)?.length} calls`));
  },
);
