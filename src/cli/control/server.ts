import { chmodSync, lstatSync, renameSync, rmSync, utimes, writeFileSync } from "node:fs";
import type { Server } from "node:net";
import { createServer } from "node:net";
import { basename } from "node:path";
import process from "node:process";
import { clearInterval, setInterval } from "node:timers";
import { codeOf, UsageError } from "../errors.ts";
import type { Call, Service } from "./connection.ts";
import { Connection, NoMethod } from "./connection.ts";
import { addressOf } from "./place.ts";
import { probe } from "./probe.ts";
import type { ClusterInfo } from "./shown_cluster.ts";
import type { EventFeed } from "./event_wire.ts";
import type { Params } from "./messages.ts";
import type { Subject } from "./methods.ts";
import { answer, optionalNumber, text, texts } from "./methods.ts";

/** Milliseconds after which a socket gets the time of day: macOS removes temporary files that nobody has used for three days. */
const TOUCH = 3_600_000;

/** A socket at which a cluster is looked at and broken from other terminals. */
export interface ControlServer extends AsyncDisposable {
  readonly path: string;
}

/**
 * Listens at `path`, for its owner alone. A socket that a killed process left there is taken over.
 *
 * @throws UsageError if a living cluster has it
 */
export async function listen(path: string, host: Host): Promise<ControlServer> {
  const connections = new Set<Connection>();
  const server = createServer((socket) => {
    const connection: Connection = new Connection(socket, serviceOf(host, () => connection));
    connections.add(connection);
    void connection.closed.then(() => connections.delete(connection));
  });
  try {
    await bound(server, path);
  } catch (error) {
    if (codeOf(error) !== "EADDRINUSE") throw error;
    if (await probe(path) !== "stale") {
      throw new UsageError(`A cluster listens at ${path} already`, {
        cause: error,
        hint: `Choose another --name, or stop it: troupe down ${basename(path, ".sock")}.`,
      });
    }
    rmSync(path, { force: true });
    await bound(server, path);
  }
  chmodSync(path, 0o600);
  const { ino } = lstatSync(path);
  // A process that is ended at once closes nothing.
  const remove = (): void => {
    if (lstatSync(path, { throwIfNoEntry: false })?.ino === ino) rmSync(path, { force: true });
  };
  process.on("exit", remove);
  // Where that fails the socket is gone already.
  const touch = setInterval(() => utimes(path, new Date(), new Date(), () => {}), TOUCH).unref();
  // The cluster's threads keep the process alive; who might look at them does not.
  server.unref();
  return {
    path,
    async [Symbol.asyncDispose]() {
      process.off("exit", remove);
      clearInterval(touch);
      // Before those who wait for the end learn of it: they may look whether it is still there.
      const over = closed(server, path, ino);
      await Promise.all([...connections].map((connection) => connection.close()));
      await over;
    },
  };
}

/**
 * Closes `server` and removes its socket. The runtime removes whatever has the name, which may be the socket of another cluster by now,
 * where ours was cleaned away: that one gets its name back.
 */
function closed(server: Server, path: string, ino: number): Promise<void> {
  const there = lstatSync(path, { throwIfNoEntry: false });
  const aside = `${path}~`;
  const foreign = there !== undefined && there.ino !== ino;
  if (foreign) renameSync(path, aside);
  const over = new Promise<void>((resolve) => server.close(() => resolve()));
  if (foreign) renameSync(aside, path);
  else rmSync(path, { force: true });
  return over;
}

function bound(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    const address = addressOf(path);
    server.listen(address, () => {
      if (address !== path) writeFileSync(path, "");
      server.off("error", reject);
      resolve();
    });
  });
}

/** The access of other processes to one cluster. */
interface Host extends Subject {
  readonly feed: EventFeed;
  info(): ClusterInfo;
  /** Somebody wants the cluster to end. */
  down(): void;
}

/** The side of a connection that is the cluster's; `connection` is known by the time that something comes over it. */
function serviceOf(host: Host, connection: () => Connection): Service {
  const subscriptions = new Map<number, Disposable>();

  const subscribe = (params: Params): unknown => {
    // The caller numbers it: events may be there before the answer is read.
    const subscription = optionalNumber(params, "subscription") ?? subscriptions.size + 1;
    const filter = { kinds: texts(params, "kinds"), peers: texts(params, "peers") };
    const past = host.feed.last(optionalNumber(params, "last") ?? 0, filter);
    const reading = host.feed.read(
      filter,
      (event) => connection().stream("event", { subscription, event }),
    );
    subscriptions.get(subscription)?.[Symbol.dispose]();
    subscriptions.set(subscription, reading);
    void connection().closed.then(() => reading[Symbol.dispose]());
    // The view of this very moment: what comes next changes it.
    return { subscription, past, view: host.cluster.view() };
  };

  const own: Readonly<Record<string, (params: Params) => unknown>> = {
    hello: () => host.info(),
    subscribe,
    unsubscribe: (params) => {
      const subscription = optionalNumber(params, "subscription") ?? 0;
      subscriptions.get(subscription)?.[Symbol.dispose]();
      return subscriptions.delete(subscription);
    },
    stop: async (params) => {
      const isEmpty = await host.breaking.stop(text(params, "peer"));
      // The asker is answered before the connection goes, too.
      if (isEmpty) setTimeout(() => host.down(), 0);
      return isEmpty;
    },
    down: () => host.down(),
  };

  return {
    serve(name: string, params: Params, call: Call): unknown {
      const mine = Object.hasOwn(own, name) ? own[name] : undefined;
      if (mine !== undefined) return mine(params);
      const answered = answer(name, host, params, call);
      if (answered === undefined) throw new NoMethod(name);
      return answered;
    },
  };
}
