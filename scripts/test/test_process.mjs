// Starts a test process, reads its lines, and kills it if necessary.
import { spawn } from "node:child_process";
import process from "node:process";
import { stripVTControlCharacters } from "node:util";
import { root } from "../files.mjs";

/** @type {Set<() => void>} */
const running = new Set();

// Each test process has its own process group, so Ctrl+C or a canceled CI step does not reach it.
// Kill the test processes explicitly.
process.on("exit", () => running.forEach((kill) => kill()));
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
  process.once(signal, () => process.exit(130));
}

/**
 * Starts this runtime with `args`. `kill()` also kills the descendants of the process. `exited`
 * resolves to the exit code or the signal.
 *
 * @param {readonly string[]} args
 * @param {(stream: "stdout" | "stderr", line: string) => void} onLine gets no color codes
 * @returns {{ kill: () => void, exited: Promise<number | string> }}
 */
export function startProcess(args, onLine) {
  const grouped = process.platform !== "win32";
  const child = spawn(process.execPath, args, {
    cwd: root,
    stdio: ["ignore", "pipe", "pipe"],
    detached: grouped,
  });
  for (const stream of /** @type {const} */ (["stdout", "stderr"])) {
    readLines(child[stream], (line) => onLine(stream, stripVTControlCharacters(line)));
  }

  function kill() {
    try {
      if (grouped && child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
      else child.kill("SIGKILL");
    } catch {
      // The process group has already exited.
    }
    // A process that left the group can keep the pipes open, which would block the `close` event.
    child.stdout.destroy();
    child.stderr.destroy();
  }

  running.add(kill);
  const exited = new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code, signal) => resolve(signal ?? code));
  });
  return { kill, exited: exited.finally(() => running.delete(kill)) };
}

/**
 * Calls `onLine` only with whole lines. A full pipe delivers parts of lines, between which the
 * output of another stream must not appear.
 *
 * @param {import("node:stream").Readable} stream
 * @param {(line: string) => void} onLine
 */
function readLines(stream, onLine) {
  let rest = "";
  stream.setEncoding("utf8").on("data", (text) => {
    const lines = (rest + text).split("\n");
    rest = lines.pop();
    for (const line of lines) onLine(`${line}\n`);
  });
  stream.on("close", () => {
    if (rest !== "") onLine(`${rest}\n`);
  });
}
