/** The service's routes, and the mapping from error codes to HTTP status codes. */
import { Buffer } from "node:buffer";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { ActorSystem, NameRef, Pool } from "../../src/mod.ts";
import { NoProcError } from "../../src/mod.ts";
import type { Histogram } from "./histogram.ts";
import { metrics } from "./metrics.ts";
import type { Quota } from "./quota.ts";
import type { Thumbnailer } from "./thumbnailer.ts";

export interface Service {
  readonly system: ActorSystem;
  readonly pool: Pool<Thumbnailer>;
  readonly quota: NameRef<Quota>;
  /** The maximum size of an uploaded image, in bytes. */
  readonly maxBytes: number;
  /** The time limit for queuing and creating a thumbnail, in milliseconds. */
  readonly timeout: number;
  /** The number of responses for each status code. */
  readonly responses: Map<number, number>;
  readonly durations: Histogram;
  closing: boolean;
}

type Reply = readonly [status: number, body: string | Uint8Array, type?: string];

/** The status that is counted if a client disconnects before the response, as in nginx. */
const LEFT = 499;

/** The HTTP status for each error code. Any other error is a bug and results in a 500. */
const STATUS: Readonly<Record<string, number>> = {
  ECONNRESET: LEFT,
  refused: 422,
  mailbox_full: 503,
  aborted: 503,
  noproc: 503,
  timeout: 504,
};

/** Handles a request, and converts any error to an HTTP response. */
export async function handle(
  service: Service,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const startedAt = performance.now();
  const left = new AbortController();
  response.once(
    "close",
    () => response.writableEnded || left.abort(new Error("the client disconnected")),
  );
  const [status, body, type = "text/plain; charset=utf-8"] = await route(
    service,
    request,
    left.signal,
  )
    .catch((error) => left.signal.aborted ? [LEFT, ""] as const : failure(error));
  service.responses.set(status, (service.responses.get(status) ?? 0) + 1);
  // Health checks and scrapes would hide slow thumbnails.
  if (request.method === "POST") service.durations.observe((performance.now() - startedAt) / 1_000);
  response.writeHead(status, {
    "content-type": type,
    "content-length": Buffer.byteLength(body),
    ...((status === 503 || status === 429) && { "retry-after": "1" }),
    // After a 413, the rest of the body is unread, so the connection cannot be reused.
    ...((service.closing || status === 413) && { connection: "close" }),
  }).end(body);
}

function failure(error: Error & { readonly code?: string }): Reply {
  const status = STATUS[error.code ?? ""];
  if (status !== undefined) return [status, `${error.message}\n`];
  console.error(error);
  return [500, "Internal server error\n"];
}

async function route(
  service: Service,
  request: IncomingMessage,
  left: AbortSignal,
): Promise<Reply> {
  const [path, query] = (request.url ?? "").split("?");
  const { system, pool, responses, durations, closing } = service;
  // The server omits the body from the response to a HEAD request.
  const method = request.method === "HEAD" ? "GET" : request.method;
  switch (`${method} ${path}`) {
    case "POST /thumbnail":
      return await thumbnail(service, request, new URLSearchParams(query), left);
    case "GET /health":
      return [200, "alive\n"];
    case "GET /ready": {
      const { kind, ready } = pool.state;
      return closing ? [503, "closing\n"] : [ready > 0 ? 200 : 503, `${kind}\n`];
    }
    case "GET /metrics":
      return [
        200,
        metrics(await system.inspect(), pool, responses, durations),
        "text/plain; version=0.0.4",
      ];
    default:
      return [404, "Not found. Use POST /thumbnail, or GET /health, /ready or /metrics\n"];
  }
}

async function thumbnail(
  { pool, quota, maxBytes, timeout }: Service,
  request: IncomingMessage,
  query: URLSearchParams,
  signal: AbortSignal,
): Promise<Reply> {
  const width = Number(query.get("width") ?? 64);
  if (!Number.isInteger(width) || width < 1) return [400, "width must be a positive integer\n"];
  const length = request.headers["content-length"];
  if (length === undefined) return [411, "The Content-Length header is required\n"];
  if (Number(length) > maxBytes) return [413, `The image exceeds the limit of ${maxBytes} bytes\n`];
  if (!await quota.ask.admit(request.socket.remoteAddress ?? "")) {
    return [429, "Too many requests\n"];
  }

  const parts: Uint8Array[] = [];
  for await (const part of request) parts.push(part);
  const picture = Buffer.concat(parts);
  const shrink = () => pool.with({ signal, timeout }).ask.shrink(picture, width);
  // A pool never retries a task that has started. This task is idempotent, so retry it here, but
  // only once, because the task itself may have crashed the thread.
  const small = await shrink().catch((error) =>
    error instanceof NoProcError ? shrink() : Promise.reject(error)
  );
  return [200, small, "image/x-portable-graymap"];
}
