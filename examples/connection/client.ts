/** An actor that owns one connection, and crashes if it is lost. Its argument is the port. */
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { actor, type ActorDefinition } from "../../src/mod.ts";

export interface Client {
  request(line: string): Promise<string>;
}

export const client: ActorDefinition<number, Client> = actor(async (ctx, port: number) => {
  const socket = connect({ host: "127.0.0.1", port });
  ctx.signal.addEventListener("abort", () => socket.destroy());
  await once(socket, "connect");

  const crash = (error: Error) => ctx.post(() => ctx.stop({ kind: "error", error }));
  socket.on("error", crash).on("close", () => crash(new Error("Connection lost")));
  const reader = createInterface(socket);
  socket.on("close", () => reader.close());
  const lines = reader[Symbol.asyncIterator]();
  return {
    async request(line: string) {
      socket.write(`${line}\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error("Connection lost");
      return value;
    },
  };
});
