/** The shop's HTTP API. Every request is safe to repeat, on any replica. */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { keyedStatus, Refusal, type Registry } from "../../src/mod.ts";
import { PAGE } from "./page.ts";
import type { Show } from "./show.ts";
import type { Wallet } from "./wallet.ts";

/** Longer than the default `ttl`, so that a call can wait for the keys of a crashed replica. */
const TIMEOUT_MS = 15_000;

class BadRequest extends Error {}

/** Answers one request. `stopping` is aborted when the process begins its graceful stop. */
export async function handle(
  registry: Registry,
  stopping: AbortSignal,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<unknown> {
  const [path, query] = request.url!.split("?");
  const closed = new AbortController();
  response.once("close", () => closed.abort());
  const options = { timeout: TIMEOUT_MS, signal: closed.signal };
  const show = () => registry.via<Show>(`show/${param("show")}`).with(options).ask;
  const wallet = () => registry.via<Wallet>(`wallet/${param("buyer")}`).with(options).ask;

  function param(name: string): string {
    const value = new URLSearchParams(query).get(name) ?? "";
    if (/^[\w-]{1,64}$/.test(value)) return value;
    throw new BadRequest(`"${name}" must have 1 to 64 letters, digits, underscores or hyphens`);
  }

  function send(status: number, body: unknown): void {
    if (stopping.aborted) response.setHeader("connection", "close");
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  }

  async function streamSeats(): Promise<void> {
    const close = (): void => void response.destroy();
    stopping.throwIfAborted();
    stopping.addEventListener("abort", close);
    response.once("close", () => stopping.removeEventListener("abort", close));
    const maps = await show().watch();
    response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
    for await (const map of maps) {
      const hasRoom = response.write(`data: ${JSON.stringify(map)}\n\n`);
      if (!hasRoom) await once(response, "drain", { signal: closed.signal });
    }
  }

  try {
    switch (`${request.method} ${path}`) {
      case "GET /":
        return response.writeHead(200, { "content-type": "text/html; charset=utf-8" }).end(PAGE);
      case "GET /ready": {
        const all = await Promise.all(["show", "wallet"].map((id) => keyedStatus(registry, id)));
        // The rest of the status can contain buyers' names and their errors.
        const body = all.map(({ ready, cause, members }) => ({ ready, cause, members }));
        return send(!stopping.aborted && all.every(({ ready }) => ready) ? 200 : 503, body);
      }
      case "GET /seats":
        return send(200, await show().seats());
      case "GET /watch":
        return await streamSeats();
      case "GET /wallet":
        return send(200, await wallet().read());
      case "POST /hold":
        return send(200, { booking: await show().hold(Number(param("seat")), param("buyer")) });
      case "POST /pay":
        return send(200, { status: await wallet().pay(param("show"), param("booking")) });
      default:
        return send(404, { error: "Not found" });
    }
  } catch (error) {
    // A stream fails with `owner_lost` when its key moves. The page then subscribes again.
    if (response.headersSent) return response.end();
    const status = error instanceof BadRequest ? 400 : error instanceof Refusal ? 409 : 503;
    return send(status, { error: (error as Error).message });
  }
}
