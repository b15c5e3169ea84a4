/** What the service answers to a request, and which status stands for which error. */
import { Buffer } from "node:buffer";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { ActorSystem, NameRef, Pool } from "../../src/actor.ts";
import { NoProcError } from "../../src/actor.ts";
import { metrics } from "./metrics.ts";
import type { Quota } from "./quota.ts";
import type { Thumbnailer } from "./thumbnailer.ts";

export interface Service {
  readonly system: ActorSystem;
  readonly pool: Pool<Thumbnailer>;
  readonly quota: NameRef<Quota>;
  /** Of a picture. */
  readonly maxBytes: number;
  /** Milliseconds that a thumbnail may wait and take. */
  readonly timeout: number;
  /** How many had each status. */
  readonly answers: Map<number, number>;
  closing: boolean;
}

type Answer = readonly [status: number, body: string | Uint8Array, type?: string];

/** What is counted for a client that left before its answer, as by nginx. */
const LEFT = 499;

/** By the `code` of an error. All others are mistakes of the service: 500. */
const STATUS: Readonly<Record<string, number>> = {
  ECONNRESET: LEFT,
  refused: 422,
  mailbox_full: 503,
  aborted: 503,
  noproc: 503,
  timeout: 504,
};

/** Answers a request, whatever happens. */
export async function handle(
  service: Service,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const left = new AbortController();
  response.once("close", () => response.writableEnded || left.abort(new Error("the client left")));
  const [status, body, type = "text/plain; charset=utf-8"] = await route(
    service,
    request,
    left.signal,
  )
    .catch((error) => left.signal.aborted ? [LEFT, ""] as const : failure(error));
  service.answers.set(status, (service.answers.get(status) ?? 0) + 1);
  response.writeHead(status, {
    "content-type": type,
    "content-length": Buffer.byteLength(body),
    ...((status === 503 || status === 429) && { "retry-after": "1" }),
    // The rest of a body that is too large is not read.
    ...((service.closing || status === 413) && { connection: "close" }),
  }).end(body);
}

function failure(error: Error & { readonly code?: string }): Answer {
  const status = STATUS[error.code ?? ""];
  if (status !== undefined) return [status, `${error.message}\n`];
  console.error(error);
  return [500, "The service has a mistake\n"];
}

async function route(
  service: Service,
  request: IncomingMessage,
  left: AbortSignal,
): Promise<Answer> {
  const [path, query] = (request.url ?? "").split("?");
  const { system, pool, answers, closing } = service;
  switch (`${request.method} ${path}`) {
    case "POST /thumbnail":
      return await thumbnail(service, request, new URLSearchParams(query), left);
    case "GET /health":
      return [200, "alive\n"];
    case "GET /ready": {
      const { kind, ready } = pool.state;
      return closing ? [503, "closing\n"] : [ready > 0 ? 200 : 503, `${kind}\n`];
    }
    case "GET /metrics":
      return [200, metrics(await system.inspect(), pool, answers), "text/plain; version=0.0.4"];
    default:
      return [404, "There is POST /thumbnail, and GET /health, /ready and /metrics\n"];
  }
}

async function thumbnail(
  { pool, quota, maxBytes, timeout }: Service,
  request: IncomingMessage,
  query: URLSearchParams,
  signal: AbortSignal,
): Promise<Answer> {
  const width = Number(query.get("width") ?? 64);
  if (!Number.isInteger(width) || width < 1) return [400, "width is a whole number from 1\n"];
  const length = request.headers["content-length"];
  if (length === undefined) return [411, "Say the length of the picture\n"];
  if (Number(length) > maxBytes) return [413, `A picture has at most ${maxBytes} bytes\n`];
  if (!await quota.ask.admit(request.socket.remoteAddress ?? "")) return [429, "Not so fast\n"];

  const parts: Uint8Array[] = [];
  for await (const part of request) parts.push(part);
  const picture = Buffer.concat(parts);
  const shrink = () => pool.with({ signal, timeout }).ask.shrink(picture, width);
  // A pool repeats no task that had begun. This one changes nothing, so it gets one more try: not more, since it may be what ends threads.
  const small = await shrink().catch((error) =>
    error instanceof NoProcError ? shrink() : Promise.reject(error)
  );
  return [200, small, "image/x-portable-graymap"];
}
