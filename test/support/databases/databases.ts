// Starts PostgreSQL, PgBouncer and Redis on loopback, for tests and benchmarks.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { freePort } from "../free_port.ts";
import { type ClientKind, connectClient } from "./clients.ts";

export type DatabaseKind = "postgres" | "pgbouncer" | "redis";

/** A running database server with its own temporary folder. */
export interface Database extends AsyncDisposable {
  readonly port: number;
  /** The package with which to connect. */
  readonly client: ClientKind;
  /** Crashes the server and starts it again. Redis returns to its latest `SAVE`, if any. */
  restart(whileDown?: () => Promise<unknown>): Promise<void>;
  /** Returns the CPU time of the server and its child processes in microseconds. Needs Linux. */
  cpuTime(): number;
  /** Runs an SQL statement, or a Redis command whose words are separated by spaces. */
  run(command: string): Promise<unknown>;
  /** Blocks all writes to the leases for `ms` milliseconds, and resolves afterwards. */
  lock(ms: number): Promise<void>;
  /** Deletes all leases. */
  wipe(): Promise<unknown>;
}

const PROGRAMS = { postgres: "postgres", pgbouncer: "pgbouncer", redis: "redis-server" };
const DEBIAN_POSTGRES = "/usr/lib/postgresql";
/** PostgreSQL and PgBouncer refuse to run as root, so root runs them as `nobody`. */
const USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** Returns why `kind` cannot be started on this computer, or undefined if it can. */
export function whyMissing(kind: DatabaseKind): string | undefined {
  if (findProgram(PROGRAMS[kind]) !== undefined) return undefined;
  return `${PROGRAMS[kind]} is not installed. On Debian, run: apt-get install ${
    kind === "postgres" ? "postgresql" : PROGRAMS[kind]
  }`;
}

function findProgram(name: string): string | undefined {
  const versions = existsSync(DEBIAN_POSTGRES) ? readdirSync(DEBIAN_POSTGRES) : [];
  return [
    ...versions.map((version) => join(DEBIAN_POSTGRES, version, "bin")),
    ...(process.env["PATH"] ?? "").split(delimiter),
    "/usr/sbin",
  ].map((folder) => join(folder, name)).find((path) => existsSync(path));
}

/**
 * Starts a server of `kind`. PgBouncer runs in transaction mode in front of its own PostgreSQL.
 * With `primary`, PostgreSQL starts as a streaming standby of that server.
 */
export async function startDatabase(
  kind: DatabaseKind,
  { fsync = false, primary }: { fsync?: boolean; primary?: Database } = {},
): Promise<Database> {
  const missing = whyMissing(kind);
  if (missing !== undefined) throw new Error(missing);
  const backend = kind === "pgbouncer" ? await startDatabase("postgres", { fsync }) : undefined;
  const folder = await mkdtemp(join(tmpdir(), "troupe-database-"));
  if (USER !== undefined) chownSync(folder, USER.uid, USER.gid);
  const port = await freePort();
  const server = backend !== undefined
    ? pgbouncer(folder, port, backend.port)
    : kind === "postgres"
    ? await postgres(folder, port, fsync, primary)
    : redis(folder, port);
  await server.start();
  const client = kind === "redis" ? "redis" : "pg";

  async function run(command: string): Promise<unknown> {
    await using connection = await connectClient(client, port);
    return await connection.run(command);
  }

  return {
    port,
    client,
    run,
    wipe: () => run(kind === "redis" ? "FLUSHALL" : "DROP TABLE IF EXISTS troupe_leases"),
    async lock(ms) {
      if (kind === "redis") await run(`CLIENT PAUSE ${ms} WRITE`).then(() => setTimeout(ms));
      else await run(`SELECT FROM troupe_leases FOR UPDATE; SELECT pg_sleep(${ms / 1_000})`);
    },
    cpuTime: () => readCpuTime(`${server.pid}`),
    async restart(whileDown) {
      await server.crash();
      await whileDown?.();
      await backend?.restart();
      await server.start();
    },
    async [Symbol.asyncDispose]() {
      await server.crash();
      await backend?.[Symbol.asyncDispose]();
      await rm(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

function readCpuTime(pid: string): number {
  try {
    // The user and system time of the process and of its ended children, in ticks of 10 ms.
    const ticks = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]!.split(" ").slice(
      11,
      15,
    );
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? [];
    return [...ticks.map((count) => Number(count) * 10_000), ...children.map(readCpuTime)]
      .reduce((sum, time) => sum + time);
  } catch {
    return 0; // The process has just ended.
  }
}

async function postgres(
  folder: string,
  port: number,
  fsync: boolean,
  primary?: Database,
): Promise<Server> {
  const [program, ...options] = primary === undefined
    ? ["initdb", "-A", "trust", "--locale=C"]
    : ["pg_basebackup", "-h", "127.0.0.1", "-p", `${primary.port}`, "-R", "--checkpoint=fast"];
  await new Server(folder, program, ["-D", folder, "-U", "postgres", "--no-sync", ...options])
    .start();
  // Without fsync, commits still survive a crash of the server, because the system keeps running.
  const args = ["-D", folder, "-h", "127.0.0.1", "-p", `${port}`, "-k", "", `--fsync=${fsync}`];
  // SIGQUIT ends all of the server's processes without a checkpoint.
  return new Server(folder, "postgres", args, /ready to accept .*connections/, "SIGQUIT");
}

function pgbouncer(folder: string, port: number, backendPort: number): Server {
  const settings = [
    "[databases]",
    `postgres = host=127.0.0.1 port=${backendPort} user=postgres`,
    "[pgbouncer]",
    "listen_addr = 127.0.0.1",
    `listen_port = ${port}`,
    "unix_socket_dir =",
    "auth_type = any",
    "pool_mode = transaction",
  ];
  writeFileSync(join(folder, "pgbouncer.ini"), settings.join("\n"));
  return new Server(folder, "pgbouncer", ["pgbouncer.ini"], /process up/);
}

function redis(folder: string, port: number): Server {
  const args = ["--bind", "127.0.0.1", "--port", `${port}`, "--dir", folder, "--save", ""];
  return new Server(folder, "redis-server", args, /Ready to accept connections/);
}

/** A program that can be crashed and started again. It never outlives this process's exit. */
class Server {
  readonly #spawn: () => ChildProcess;
  readonly #ready: RegExp | undefined;
  readonly #signal: NodeJS.Signals;
  #child: ChildProcess | undefined;

  /** @param ready matches the output of a started server. Without it, the program runs to its end. */
  constructor(
    cwd: string,
    program: string,
    args: readonly string[],
    ready?: RegExp,
    signal: NodeJS.Signals = "SIGKILL",
  ) {
    this.#spawn = () => spawn(findProgram(program) ?? program, args, { cwd, ...USER });
    this.#ready = ready;
    this.#signal = signal;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  start(): Promise<void> {
    const child = this.#child = this.#spawn();
    const kill = (): void => void child.kill(this.#signal);
    process.once("exit", kill);
    let output = "";
    return new Promise((resolve, reject) => {
      for (const stream of [child.stdout, child.stderr]) {
        stream?.on("data", (chunk) => {
          output = (output + chunk).slice(-4_000);
          if (this.#ready?.test(output)) resolve();
        });
      }
      child.once("error", reject).once("close", (code) => {
        process.off("exit", kill);
        if (this.#child === child) this.#child = undefined;
        if (this.#ready === undefined && code === 0) resolve();
        else reject(new Error(`${child.spawnfile} exited with code ${code}:\n${output}`));
      });
    });
  }

  async crash(): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    const closed = once(child, "close");
    child.kill(this.#signal);
    await closed;
  }
}
