// An rsync daemon on loopback, which is reached through a line.

import { execFile, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { promisify } from "node:util";
import { eventually } from "../../../test/support/eventually.ts";
import { freePort } from "../../../test/support/free_port.ts";
import { Line, type LineOptions } from "../../../test/support/line.ts";
import { timed } from "../../harness/rounds.ts";

const run = promisify(execFile);

/**
 * Serves the folder `shared`, and returns the milliseconds that one rsync command takes.
 *
 * @param scratch a folder for the daemon's configuration
 * @param argsFor returns the command's arguments, given the URL of `shared`
 */
export async function timeRsync(
  shared: string,
  scratch: string,
  options: LineOptions,
  argsFor: (url: string) => string[],
): Promise<number> {
  const config = join(scratch, "rsyncd.conf");
  // A daemon that runs as root would otherwise read the files as "nobody".
  const user = process.getuid?.() === 0 ? ["uid = 0", "gid = 0"] : [];
  const settings = ["use chroot = no", "reverse lookup = no", "log file = /dev/null", ...user];
  await writeFile(config, [...settings, "[shared]", `path = ${shared}`, ""].join("\n"));
  const port = await freePort();
  const daemon = spawn(
    "rsync",
    ["--daemon", "--no-detach", "--address=127.0.0.1", `--port=${port}`, `--config=${config}`],
    { stdio: "ignore" },
  );
  try {
    const address = `127.0.0.1:${port}`;
    await eventually("the rsync daemon", () => run("rsync", [`rsync://${address}/`]));
    using line = await Line.open(address, options);
    const args = argsFor(`rsync://${line.address}/shared`);
    return await timed(() => run("rsync", args, { maxBuffer: Infinity }));
  } finally {
    daemon.kill();
  }
}
