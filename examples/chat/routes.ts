/** The chat's HTTP and WebSocket API. It keeps no state, so a client can use any replica. */
import { on } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { keyedStatus, type NameRef, type Registry } from "troupe";
import type { WebSocket } from "ws";
import { MAX_TEXT_LENGTH, PAGE } from "./page.ts";
import type { Room } from "./room.ts";

/** Longer than the default `ttl`, so that a call can wait for the keys of a crashed replica. */
const TIMEOUT_MS = 15_000;
const NAME = /^[\w-]{1,64}$/;
const MESSAGE_ID = /^\d{1,15}$/;
const TEXT = new RegExp(`^.{1,${MAX_TEXT_LENGTH}}$`, "s");

class BadRequest extends Error {}

/** Serves the page, the history and the readiness check. */
export async function handleRequest(
  registry: Registry,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<unknown> {
  const { path, query } = parseUrl(request);
  const send = (status: number, body: unknown) =>
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  try {
    switch (`${request.method} ${path}`) {
      case "GET /":
        return response.writeHead(200, { "content-type": "text/html; charset=utf-8" }).end(PAGE);
      case "GET /ready": {
        const { ready, cause } = await keyedStatus(registry, "room");
        return send(ready ? 200 : 503, { ready, cause });
      }
      case "GET /history": {
        const before = query.before ? Number(read(query, "before", MESSAGE_ID)) : undefined;
        return send(200, await findRoom(registry, query).ask.history(before));
      }
      default:
        return send(404, { error: "Not found" });
    }
  } catch (error) {
    return send(error instanceof BadRequest ? 400 : 503, { error: (error as Error).message });
  }
}

/** Serves one client. Any failure closes the socket, and the client resumes on a new socket. */
export async function handleSocket(
  registry: Registry,
  socket: WebSocket,
  request: IncomingMessage,
): Promise<void> {
  const closed = new AbortController();
  const { signal } = closed;
  socket.on("close", () => closed.abort()).on("error", () => closed.abort());
  // Waiting for each write keeps a slow client's updates in the channel's bounded buffer.
  const send = (data: unknown) => new Promise((done) => socket.send(JSON.stringify(data), done));

  async function sendUpdates(room: NameRef<Room>, after: number): Promise<void> {
    while (true) {
      for await (const update of await room.ask.watch(after)) {
        await send(update);
        if ("id" in update) after = update.id;
      }
    }
  }

  async function receivePosts(room: NameRef<Room>): Promise<void> {
    for await (const [data] of on(socket, "message", { signal, highWaterMark: 16 })) {
      const post = JSON.parse(String(data));
      if (Number.isSafeInteger(post?.stop)) {
        await room.ask.stop(post.stop);
        continue;
      }
      const idempotencyKey = read(post, "key", NAME);
      const [author, text] = [read(post, "author", NAME), read(post, "text", TEXT)];
      await room.with({ idempotencyKey }).ask.post(author, text);
      await send({ posted: idempotencyKey });
    }
  }

  try {
    const { query } = parseUrl(request);
    const room = findRoom(registry, query).with({ signal });
    const after = Number(read(query, "after", MESSAGE_ID));
    await Promise.all([sendUpdates(room, after), receivePosts(room)]);
  } catch (error) {
    if (error instanceof BadRequest) socket.close(1008, error.message);
    else if (error instanceof SyntaxError) socket.close(1008, "A post must be JSON");
    else if (!signal.aborted) {
      console.error(`Closing a socket: ${error}`); // such as when its room moves
      socket.close(1011, "Connect again");
    }
    closed.abort();
    socket.resume(); // a paused socket could not finish closing
  }
}

function findRoom(registry: Registry, query: Record<string, string>): NameRef<Room> {
  return registry.via<Room>(`room/${read(query, "room", NAME)}`).with({ timeout: TIMEOUT_MS });
}

function parseUrl(request: IncomingMessage) {
  const [path, search] = request.url!.split("?");
  return { path, query: Object.fromEntries(new URLSearchParams(search)) };
}

function read(fields: Record<string, unknown> | null, name: string, pattern: RegExp): string {
  const value = fields?.[name];
  if (typeof value === "string" && pattern.test(value)) return value;
  throw new BadRequest(`"${name}" must match ${pattern}`);
}
