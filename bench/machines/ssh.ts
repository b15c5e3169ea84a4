import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { delimiter, join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

const run = promisify(execFile);

/** Copies the file at `from` to `to` through the server, and syncs the copy. */
type Copy = (from: string, to: string) => Promise<void>;

/** A server of OpenSSH on loopback, with the programs that copy through it. */
export interface Ssh extends AsyncDisposable {
  readonly copies: Readonly<Record<string, Copy>>;
}

/**
 * Starts a server that lets in one key, which is made for it in `folder`. Undefined where OpenSSH's
 * server or client is not installed.
 */
export async function sshOnLoopback(folder: string): Promise<Ssh | undefined> {
  const sshd = installed("sshd");
  if (sshd === undefined || installed("scp") === undefined) return undefined;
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
  const server = await listening(sshd, at("server"));
  const by = (tool: string, ...args: string[]): Copy => async (from, to) => {
    await run(tool, [...args, `127.0.0.1:${from}`, to]);
    await run("sync", [to]);
  };
  return {
    copies: {
      "scp, sync": by("scp", "-F", at("client")),
      ...(installed("rsync") !== undefined &&
        { "rsync over ssh, sync": by("rsync", "-a", "-e", `ssh -F "${at("client")}"`) }),
    },
    [Symbol.asyncDispose]: () => Promise.resolve(void server.kill()),
  };
}

/** The absolute path of a program, which sshd must be called by. */
function installed(program: string): string | undefined {
  return [...(process.env["PATH"] ?? "").split(delimiter), "/usr/sbin"]
    .map((folder) => join(folder, program)).find((path) => existsSync(path));
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** @throws with all that the server said, if it ends instead */
async function listening(sshd: string, settings: string): Promise<{ kill(): unknown }> {
  const server = spawn(sshd, ["-D", "-e", "-f", settings], { stdio: ["ignore", "ignore", "pipe"] });
  const said: string[] = [];
  for await (const line of createInterface(server.stderr)) {
    if (line.includes("Server listening")) return (server.stderr.resume(), server);
    said.push(line);
  }
  throw new Error(`sshd did not start: ${said.join("\n")}`);
}
