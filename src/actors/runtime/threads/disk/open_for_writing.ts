// Finds the files that other programs are writing, on Linux.

import * as fs from "node:fs";
import { join } from "node:path";
import { yieldToEventLoop } from "./list_folder.ts";
import { attempt } from "../../../util/attempt.ts";

const PROC_DIR = "/proc";

/** The mask of the access mode in an open file's flags. The mode 0 means read-only. */
const ACCESS_MODE_MASK = 0b11;

/**
 * The number of processes and open files to examine before yielding to the event loop. There may be
 * a thousand processes, and ten thousand open files in one of them.
 */
const CHECKS_PER_ITERATION = 100;

/**
 * Returns the files under `folders` that any process has open for writing. Works only on Linux, and
 * sees only the processes that this user may inspect.
 */
export async function openForWriting(folders: readonly string[]): Promise<ReadonlySet<string>> {
  const written = new Set<string>();
  let checks = 0;
  const yieldIfDue = async (): Promise<void> => {
    if (++checks % CHECKS_PER_ITERATION === 0) await yieldToEventLoop();
  };
  for (const name of fs.readdirSync(PROC_DIR)) {
    if (!/^\d+$/.test(name)) continue;
    const processDir = `${PROC_DIR}/${name}`;
    for (const number of attempt(() => fs.readdirSync(`${processDir}/fd`)) ?? []) {
      const path = attempt(() => fs.readlinkSync(`${processDir}/fd/${number}`)) ?? "";
      const isBelow = folders.some((folder) => path.startsWith(join(folder, "/")));
      if (isBelow && isForWriting(processDir, number)) written.add(path);
      await yieldIfDue();
    }
    await yieldIfDue();
  }
  return written;
}

/** @param number a file descriptor of the process whose `/proc` folder is `processDir` */
function isForWriting(processDir: string, number: string): boolean {
  const info = attempt(() => fs.readFileSync(`${processDir}/fdinfo/${number}`, "latin1")) ?? "";
  const flags = parseInt(/^flags:\s*(\d+)/m.exec(info)?.[1] ?? "0", 8);
  return (flags & ACCESS_MODE_MASK) !== 0;
}
