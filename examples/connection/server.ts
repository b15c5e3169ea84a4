/** An actor that accepts connections, and echoes each line with a number. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { actor, type ActorDefinition } from "../../src/mod.ts";

export interface Server {
  port(): number;
  /** Closes every connection, and keeps listening. */
  hangUp(): void;
}

export const server: ActorDefinition<void, Server> = actor(async (ctx) => {
  const sockets = new Set<Socket>();
  const hangUp = () => sockets.forEach((socket) => socket.destroy());
  ctx.signal.addEventListener("abort", hangUp);

  let count = 0;
  const listener = createServer((socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
    createInterface(socket)
      .on("error", () => socket.destroy())
      .on("line", (line) => ctx.post(() => socket.write(`${++count} ${line}\n`)));
    socket.on("error", () => {}); // A failed connection must not crash the server.
  });
  listener.listen({ host: "127.0.0.1", port: 0, signal: ctx.signal });
  await once(listener, "listening");
  return { port: () => (listener.address() as AddressInfo).port, hangUp };
});
