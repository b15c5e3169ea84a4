import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { Mode } from "../../../src/lab/run/mod.ts";
import { runSchedule } from "../../../src/lab/run/mod.ts";
import type { PlannedFault, PlannedWork } from "../../../src/lab/scenario/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { scheduleOf } from "../run/support.ts";

const add: PlannedWork = {
  id: "add",
  when: { at: 100 },
  work: "addFile",
  who: ["peer-1"],
  with: { file: "a.bin" },
};
const remove: PlannedWork = { ...add, id: "remove", when: { at: 500 }, work: "removeFile" };

/** What the check of downloads says of a run of three peers that do `work`. */
function downloadsOf(...work: readonly PlannedWork[]): Promise<string> {
  return downloadsAmid([], 2_000, work);
}

async function downloadsAmid(
  faults: readonly PlannedFault[],
  until: number,
  work: readonly PlannedWork[],
): Promise<string> {
  const checks = [{ check: "downloads" }];
  const schedule = scheduleOf({ cluster: { peers: 3 }, faults, work, checks, until });
  const result = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const { verdict, message } = result.checks.find(({ check }) => check === "downloads")!;
  return `${verdict}: ${message}`;
}

test("a file that its last holder removed is neither requested nor counted as a missing download", async () => {
  const any: PlannedWork = { id: "any", when: { at: 1_000 }, work: "download", who: ["peer-2"] };
  assert.match(await downloadsOf(add, any), /^pass: 1 file downloaded/);
  assert.equal(await downloadsOf(add, remove, any), "inconclusive: nothing was downloaded");
  const named = { ...any, with: { file: "a.bin" } };
  assert.equal(await downloadsOf(add, remove, named), "inconclusive: nothing was downloaded");
});

test("a download succeeds while any holder remains, and fails for a file that was never shared", async () => {
  const get: PlannedWork = {
    ...add,
    id: "get",
    when: { at: 1_000 },
    work: "download",
    who: ["peer-3"],
  };
  const both = { ...add, who: ["peer-1", "peer-2"] };
  assert.match(await downloadsOf(both, remove, get), /^pass: 1 file downloaded/);
  assert.match(await downloadsOf(get), /^fail: .*No peer shares a file named a\.bin/);
});

test("peers that add a file with the same name and a random size add identical content", async () => {
  const size = { min: 1_000, max: 60_000 };
  const both = { ...add, who: ["peer-1", "peer-2"], with: { file: "a.bin", size } };
  const get = {
    ...add,
    id: "get",
    when: { at: 1_000 },
    work: "download",
    who: ["peer-3"],
  } as const;
  assert.match(await downloadsOf(both, get), /^pass: 1 file downloaded/);
});

test("a download is retried until the file's only holder restarts", async () => {
  const down: PlannedFault = {
    id: "f1",
    when: { at: 500 },
    verb: "crash",
    who: ["peer-1"],
    for: 8_000,
  };
  const get: PlannedWork = {
    ...add,
    id: "get",
    when: { at: 1_500 },
    work: "download",
    who: ["peer-3"],
  };
  assert.match(await downloadsAmid([down], 10_000, [add, get]), /^pass: 1 file downloaded/);
});

test("add-file and remove-file work in subfolders but never outside the shared folder", async () => {
  await using outside = await tempDir();
  const folder = join(outside.path, "run");
  const path = await outside.write("mine.txt", "mine");
  const mine = { file: "../../../mine.txt" };
  const work = [
    { ...add, with: { file: "music/a.bin", size: 1_000 } },
    { ...add, id: "write", with: mine },
    { ...remove, id: "remove", when: { at: 100 }, with: mine },
  ];
  const schedule = scheduleOf({ cluster: { peers: 1 }, work, until: 200, quiet: 60_000 });
  const failed = async (mode: Mode): Promise<unknown[]> => {
    const ids: unknown[] = [];
    await runSchedule(schedule, {
      seed: 1,
      mode,
      folder,
      onLine: ({ kind, data }) => void (kind === "lab.work_failed" && ids.push(data?.["id"])),
    });
    return ids.sort();
  };
  assert.deepEqual(await failed("live"), ["remove", "write"]);
  assert.equal(await readFile(path, "utf8"), "mine");
  assert.deepEqual(await readdir(join(folder, "shared", "peer-1", "music")), ["a.bin"]);
  assert.deepEqual(await failed("sim"), ["remove", "write"]);
});
