import { execFile, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { freePort } from "../../test/support/free_port.ts";
import { timed } from "../rounds.ts";

const run = promisify(execFile);

/** Copies the file `from` to `to` through the SSH server, and flushes the copy to disk. */
type Copy = (from: string, to: string) => Promise<void>;

/** An OpenSSH server on loopback, with the copy commands (scp and rsync) that use it. */
export interface SshServer extends AsyncDisposable {
  readonly copies: Readonly<Record<string, Copy>>;
  /** A note for the report: the connection setup time, or the reason why SSH was skipped. */
  readonly note: string;
}

/**
 * Starts an SSH server that accepts one key, generated in `folder`. If the server cannot start, the
 * result has no copy commands and its note states the reason.
 */
export async function startSshServer(folder: string): Promise<SshServer> {
  try {
    return await start(folder);
  } catch (error) {
    const note = `Skipped: scp and rsync over ssh. ${(error as Error).message}`;
    return { copies: {}, note, [Symbol.asyncDispose]: () => Promise.resolve() };
  }
}

async function start(folder: string): Promise<SshServer> {
  const [sshd] = ["sshd", "scp", "rsync"].map(findProgram) as [string];
  await mkdir(folder, { mode: 0o700 });
  const at = (name: string): string => join(folder, name);
  for (const key of ["host", "user"]) {
    await run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", at(key)]);
  }
  const port = await freePort();
  await writeFile(at("known"), `[127.0.0.1]:${port} ${await readFile(at("host.pub"), "utf8")}`);
  await writeFile(
    at("server"),
    `ListenAddress 127.0.0.1:${port}
     HostKey "${at("host")}"
     AuthorizedKeysFile "${at("user.pub")}"
     AuthenticationMethods publickey
     StrictModes no
     PidFile none
     Subsystem sftp internal-sftp\n`,
  );
  await writeFile(
    at("client"),
    `Port ${port}
     IdentityFile "${at("user")}"
     UserKnownHostsFile "${at("known")}"
     BatchMode yes\n`,
  );
  const server = await spawnSshd(sshd, at("server"));
  const by = (tool: string, ...args: string[]): Copy => async (from, to) => {
    await run(tool, [...args, `127.0.0.1:${from}`, to]);
    await run("sync", [to]);
  };
  const copies = {
    "scp, sync": by("scp", "-F", at("client")),
    "rsync over ssh, sync": by("rsync", "-a", "-e", `ssh -F "${at("client")}"`),
  };
  const stop = (): Promise<void> => Promise.resolve(void server.kill());
  try {
    await writeFile(at("empty"), "");
    const starts: string[] = [];
    for (const [name, copy] of Object.entries(copies)) {
      const ms = (): Promise<number> => timed(() => copy(at("empty"), at(`${starts.length}`)));
      starts.push(`${Math.round(Math.min(await ms(), await ms()))} ms by ${name}`);
    }
    const note = `Peers are connected already, ssh is not: an empty file takes ${
      starts.join("; ")
    }.`;
    return { copies, note, [Symbol.asyncDispose]: stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/**
 * Returns the absolute path of `program`. sshd must be started by its absolute path.
 *
 * @throws Error if the program is not installed
 */
function findProgram(program: string): string {
  const path = [...(process.env["PATH"] ?? "").split(delimiter), "/usr/sbin"]
    .map((folder) => join(folder, program)).find((path) => existsSync(path));
  if (path === undefined) throw new Error(`${program} is not installed.`);
  return path;
}

/**
 * Starts sshd with the configuration file `settings`, and resolves once it listens.
 *
 * @throws Error with the server's output if it exits first
 */
async function spawnSshd(sshd: string, settings: string): Promise<{ kill(): unknown }> {
  const server = spawn(sshd, ["-D", "-e", "-f", settings], { stdio: ["ignore", "ignore", "pipe"] });
  const lines: string[] = [];
  for await (const line of createInterface(server.stderr)) {
    if (line.includes("Server listening")) return (server.stderr.resume(), server);
    lines.push(line);
  }
  throw new Error(`sshd did not start: ${lines.join("\n")}`);
}
