// A TCP proxy on loopback that can hold back traffic, as a network partition does.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setTimeout } from "node:timers/promises";

export interface StallingProxy extends Disposable {
  readonly port: number;
  /** Holds back all data in both directions. Connections stay open. */
  stall(): void;
  /** Silences the open connections for good, and also those that are opened before `resume()`. */
  hang(): void;
  /** Closes the connection instead of forwarding this fraction of the replies. */
  loseReplies(fraction: number): void;
  /** Delays all further data by `ms` milliseconds in each direction, and keeps its order. */
  delay(ms: number): void;
  /** Forwards new connections to another loopback port. */
  redirect(port: number): void;
  /** Ends a stall or a hang, and delivers the data that was held back. */
  resume(): void;
}

/** Starts a proxy for the loopback port `target`. */
export async function startProxy(target: number): Promise<StallingProxy> {
  const sockets = new Set<Socket>();
  let heldBack: (() => void)[] | undefined;
  let hangs = 0;
  let loss = 0;
  let isHung = false;
  let delayMs: number | undefined;
  const server = createServer((client) => {
    if (isHung) return void sockets.add(client.on("error", () => {}).resume());
    const upstream = connect(target, "127.0.0.1");
    const hangsAtStart = hangs;
    let delayed = Promise.resolve();
    const pass = (step: () => void): void => {
      if (hangs > hangsAtStart) upstream.destroy();
      else if (heldBack) heldBack.push(step);
      else if (delayMs === undefined) step();
      else delayed = Promise.all([delayed, setTimeout(delayMs)]).then(step);
    };
    for (const [from, to] of [[client, upstream], [upstream, client]] as const) {
      sockets.add(from.setNoDelay());
      from.on("data", (chunk) => {
        if (from === upstream && Math.random() < loss) upstream.destroy();
        else pass(() => to.write(chunk));
      }).on("error", () => {});
      from.on("close", () => {
        sockets.delete(from);
        pass(() => to.end());
      });
    }
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    port: (server.address() as AddressInfo).port,
    stall: () => void (heldBack ??= []),
    loseReplies: (fraction) => void (loss = fraction),
    delay: (ms) => void (delayMs = ms),
    redirect: (port) => void (target = port),
    hang() {
      hangs++;
      isHung = true;
    },
    resume() {
      isHung = false;
      for (const step of heldBack ?? []) step();
      heldBack = undefined;
    },
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
