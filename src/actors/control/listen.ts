// Listens at a control socket, and removes the socket when its process exits.

import { chmodSync, lstatSync, renameSync, rmSync, utimes, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { basename } from "node:path";
import process from "node:process";
import { clearInterval, setInterval } from "node:timers";
import { UsageError } from "./errors.ts";
import { Connection, type RpcService } from "./connection.ts";
import { probeSocket, toSocketAddress } from "./sockets.ts";
import { codeOf } from "../util/is_error.ts";

/** A running process already listens at the socket. */
export class SocketInUseError extends UsageError {}

/** macOS deletes temporary files that are unused for three days. */
const TOUCH_INTERVAL_MS = 3_600_000;

/** Disposing of the server closes all connections and removes the socket file. */
export interface ControlServer extends AsyncDisposable {
  readonly path: string;
}

/**
 * Listens at `path`, which only the current user can open. Replaces a socket that a killed process
 * left behind.
 *
 * @param createService returns the methods for a new connection
 * @param options.unref whether the process may exit while clients are connected
 * @throws SocketInUseError if a running process listens at `path`
 */
export async function listen(
  path: string,
  createService: (connection: Connection) => RpcService,
  { unref = false }: { readonly unref?: boolean } = {},
): Promise<ControlServer> {
  const connections = new Set<Connection>();
  const server = createServer((socket) => {
    if (unref) socket.unref();
    const connection = new Connection(socket, { serve: (...call) => service.serve?.(...call) });
    const service: RpcService = createService(connection);
    connections.add(connection);
    void connection.closed.then(() => connections.delete(connection));
  });
  try {
    await bindServer(server, path);
  } catch (error) {
    if (codeOf(error) !== "EADDRINUSE") throw error;
    if (await probeSocket(path) !== "stale") {
      throw new SocketInUseError(`Another cluster is already listening at ${path}`, {
        cause: error,
        hint: `Choose another --name, or stop that cluster with troupe down ${
          basename(path, ".sock")
        }.`,
      });
    }
    rmSync(path, { force: true });
    await bindServer(server, path);
  }
  chmodSync(path, 0o600);
  const { ino } = lstatSync(path);
  // Remove the socket file even if the process exits without disposing of the server.
  const remove = (): void => {
    if (lstatSync(path, { throwIfNoEntry: false })?.ino === ino) rmSync(path, { force: true });
  };
  process.on("exit", remove);
  // Ignore errors, which mean that the socket file has already been deleted.
  const touch = setInterval(() => utimes(path, new Date(), new Date(), () => {}), TOUCH_INTERVAL_MS)
    .unref();
  // The control socket must not keep the process alive after the cluster's threads have exited.
  server.unref();
  return {
    path,
    async [Symbol.asyncDispose]() {
      process.off("exit", remove);
      clearInterval(touch);
      // Remove the socket file before disconnecting the clients. A disconnected client may
      // immediately check that the file is gone.
      const over = closeServer(server, path, ino);
      await Promise.all([...connections].map((connection) => connection.close()));
      await over;
    },
  };
}

/**
 * Closes `server` and removes its socket file. `ino` is the inode of that file.
 *
 * The file at `path` may belong to another cluster, if this server's socket file was deleted
 * earlier. Closing a server always unlinks `path`, so the other cluster's file is moved aside first
 * and restored afterwards.
 */
function closeServer(server: Server, path: string, ino: number): Promise<void> {
  const existing = lstatSync(path, { throwIfNoEntry: false });
  const backup = `${path}~`;
  const foreign = existing !== undefined && existing.ino !== ino;
  if (foreign) renameSync(path, backup);
  const over = new Promise<void>((resolve) => server.close(() => resolve()));
  if (foreign) renameSync(backup, path);
  else rmSync(path, { force: true });
  return over;
}

/** On Windows, listens at a named pipe and creates an empty file at `path` for discovery. */
function bindServer(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    const address = toSocketAddress(path);
    server.listen(address, () => {
      if (address !== path) writeFileSync(path, "");
      server.off("error", reject);
      resolve();
    });
  });
}
