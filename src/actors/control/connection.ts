// Newline-delimited JSON-RPC 2.0 over a socket, with progress notifications and cancellation.

import type { Socket } from "node:net";
import { StringDecoder } from "node:string_decoder";
import { ConnectionLostError, errorText, hintOf, RemoteError } from "./errors.ts";
import { isRecord } from "../util/records.ts";
import { codeOf } from "../util/is_error.ts";

interface Request {
  readonly jsonrpc: "2.0";
  readonly id: number | string;
  readonly method: string;
  readonly params: Params;
}

/**
 * A JSON-RPC call without a response. The server sends `event`, `progress` and `dropped`, and the
 * client sends `cancel`.
 */
type Notification = Omit<Request, "id">;

type Response =
  | { readonly jsonrpc: "2.0"; readonly id: number | string; readonly result: unknown }
  | {
    readonly jsonrpc: "2.0";
    readonly id: number | string | null;
    readonly error: WireError;
  };

export type Params = Readonly<Record<string, unknown>>;

export interface WireError {
  /** The JSON-RPC error number. Errors that a method throws have the number -32000. */
  readonly code: number;
  readonly message: string;
  /** The string code of the troupe error, and a hint on how to fix the problem. */
  readonly data?: { readonly code?: string | undefined; readonly hint?: string | undefined };
}

const RPC = { parse: -32700, invalid: -32600, noMethod: -32601, failed: -32000 } as const;

interface Malformed {
  readonly malformed: string;
  readonly id: number | string | null;
  readonly code: number;
}

/** Never throws: an invalid line yields a `Malformed`. */
export function readMessage(line: string): Request | Notification | Response | Malformed {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return { malformed: "The line is not valid JSON", id: null, code: RPC.parse };
  }
  if (!isRecord(value)) return { malformed: "Expected an object", id: null, code: RPC.invalid };
  const { id, method, params = {} } = value;
  const known = typeof id === "number" || typeof id === "string" ? id : null;
  if (value["jsonrpc"] !== "2.0") {
    return { malformed: 'Expected "jsonrpc": "2.0"', id: known, code: RPC.invalid };
  }
  if (typeof method === "string") {
    if (!isRecord(params)) {
      return { malformed: "Expected params to be an object", id: known, code: RPC.invalid };
    }
    const call = { jsonrpc: "2.0", method, params } as const;
    return known === null ? call : { ...call, id: known };
  }
  if ("result" in value && known !== null) {
    return { jsonrpc: "2.0", id: known, result: value["result"] };
  }
  if (isWireError(value["error"])) return { jsonrpc: "2.0", id: known, error: value["error"] };
  return { malformed: "Expected a method, a result or an error", id: known, code: RPC.invalid };
}

function isWireError(value: unknown): value is WireError {
  return isRecord(value) && typeof value["code"] === "number" &&
    typeof value["message"] === "string";
}

/** In characters. High enough for a reply that lists over a million files. */
const MAX_LINE_LENGTH = 256 * 1024 * 1024;
/** Events are dropped while more than this many bytes are buffered for a slow reader. */
const MAX_BUFFERED_BYTES = 8 * 1024 * 1024;

export interface RpcCallContext {
  /** Aborted when the caller cancels the request or disconnects. */
  readonly signal: AbortSignal;
  progress(value: unknown): void;
}

export interface RpcService {
  /** A thrown error or a rejection becomes the error response. */
  serve?(method: string, params: Params, call: RpcCallContext): unknown;
  notified?(method: string, params: Params): void;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((value: unknown) => void) | undefined;
}

interface PendingRequest {
  resolve(result: unknown): void;
  reject(error: Error): void;
  readonly onProgress: ((value: unknown) => void) | undefined;
}

/** A JSON-RPC connection over a socket. Both sides can send and serve requests. */
export class Connection {
  /** Resolves when the socket is closed. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #service: RpcService;
  readonly #maxLength: number;
  readonly #pending = new Map<number, PendingRequest>();
  readonly #serving = new Map<number | string, AbortController>();
  #lastRequestId = 0;
  #isClosed = false;
  #dropped = 0;

  /** @param longest the maximum length of a message in characters */
  constructor(socket: Socket, service: RpcService = {}, longest: number = MAX_LINE_LENGTH) {
    this.#socket = socket;
    this.#service = service;
    this.#maxLength = longest;
    const lines = new LineSplitter(longest);
    socket.on("data", (chunk: Uint8Array) => {
      try {
        for (const line of lines.push(chunk)) this.#handleLine(line);
      } catch (error) {
        // The line exceeded the length limit. Close the connection, because the start of the next
        // message cannot be found reliably.
        this.#send({ jsonrpc: "2.0", id: null, error: toWireError(RPC.parse, error) });
        socket.destroySoon();
      }
    });
    // A socket error is always followed by `close`, which does the cleanup.
    socket.on("error", () => {});
    socket.on("drain", () => this.#reportDropped());
    this.closed = new Promise((resolve) =>
      socket.once("close", () => {
        this.#handleClose();
        resolve();
      })
    );
  }

  /** @throws RemoteError from the other side, or ConnectionLostError if the connection closes */
  call(method: string, params: Params = {}, options: CallOptions = {}): Promise<unknown> {
    const { signal, onProgress } = options;
    if (this.#isClosed) return Promise.reject(createConnectionLostError());
    if (signal?.aborted) return Promise.reject(signal.reason);
    const id = ++this.#lastRequestId;
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#pending.delete(id);
        this.notify("cancel", { id });
        reject(signal?.reason);
      };
      const settled = (): void => {
        this.#pending.delete(id);
        signal?.removeEventListener("abort", abort);
      };
      this.#pending.set(id, {
        resolve: (result) => {
          settled();
          resolve(result);
        },
        reject: (error) => {
          settled();
          reject(error);
        },
        onProgress,
      });
      signal?.addEventListener("abort", abort, { once: true });
      this.#send({ jsonrpc: "2.0", id, method, params });
    });
  }

  notify(method: string, params: Params): void {
    this.#send({ jsonrpc: "2.0", method, params });
  }

  /** Drops the notification if the send buffer is full, and later reports how many were dropped. */
  notifyOrDrop(method: string, params: Params): void {
    if (this.#socket.writableLength > MAX_BUFFERED_BYTES) this.#dropped++;
    else this.notify(method, params);
  }

  /** Flushes and closes. The other side may never close its half, so the wait is limited. */
  close(timeoutMs: number = 1_000): Promise<void> {
    this.#socket.end();
    const timer = setTimeout(() => this.#socket.destroy(), timeoutMs);
    return this.closed.finally(() => clearTimeout(timer));
  }

  #reportDropped(): void {
    if (this.#dropped === 0) return;
    this.notify("dropped", { events: this.#dropped });
    this.#dropped = 0;
  }

  /**
   * Does nothing if the connection is closed.
   *
   * @throws RangeError if the message exceeds the length limit
   */
  #send(message: Request | Notification | Response): void {
    if (this.#isClosed || !this.#socket.writable) return;
    const line = JSON.stringify(message);
    if (line.length > this.#maxLength) {
      throw new RangeError(
        `The message has ${line.length} characters, but the limit is ${this.#maxLength}`,
      );
    }
    this.#socket.write(`${line}\n`);
  }

  #handleLine(line: string): void {
    const message = readMessage(line);
    if ("malformed" in message) {
      const { id, code, malformed } = message;
      this.#send({ jsonrpc: "2.0", id, error: { code, message: malformed } });
    } else if ("method" in message) {
      if ("id" in message) void this.#serve(message);
      else this.#handleNotification(message);
    } else this.#handleResponse(message);
  }

  async #serve({ id, method, params }: Request): Promise<void> {
    const controller = new AbortController();
    this.#serving.set(id, controller);
    const call: RpcCallContext = {
      signal: controller.signal,
      progress: (value) => this.notifyOrDrop("progress", { id, value }),
    };
    try {
      if (this.#service.serve === undefined) throw new NoMethod(method);
      const result = await this.#service.serve(method, params, call);
      this.#send({ jsonrpc: "2.0", id, result: result ?? null });
    } catch (error) {
      const code = error instanceof NoMethod ? RPC.noMethod : RPC.failed;
      this.#send({ jsonrpc: "2.0", id, error: toWireError(code, error) });
    } finally {
      this.#serving.delete(id);
    }
  }

  #handleNotification({ method, params }: Notification): void {
    const { id, value } = params;
    if (method === "cancel") {
      this.#serving.get(id as number)?.abort(new Error("The caller cancelled the request"));
    } else if (method === "progress") this.#pending.get(id as number)?.onProgress?.(value);
    else this.#service.notified?.(method, params);
  }

  #handleResponse(message: Response): void {
    const pending = this.#pending.get(message.id as number);
    if (pending === undefined) return;
    if ("error" in message) pending.reject(new RemoteError(message.error));
    else pending.resolve(message.result);
  }

  #handleClose(): void {
    this.#isClosed = true;
    for (const { reject } of [...this.#pending.values()]) reject(createConnectionLostError());
    for (const controller of this.#serving.values()) controller.abort(createConnectionLostError());
  }
}

/** Thrown by a service for an unknown method. It becomes JSON-RPC error -32601. */
export class NoMethod extends Error {
  constructor(method: string) {
    super(`Unknown method "${method}"`);
  }
}

function createConnectionLostError(): ConnectionLostError {
  return new ConnectionLostError("The connection to the cluster is closed");
}

function toWireError(code: number, error: unknown): {
  code: number;
  message: string;
  data: { code: string | undefined; hint: string | undefined };
} {
  return { code, message: errorText(error), data: { code: codeOf(error), hint: hintOf(error) } };
}

/** Splits a UTF-8 byte stream into lines. */
export class LineSplitter {
  readonly #decoder = new StringDecoder("utf8");
  readonly #maxLength: number;
  #rest: string[] = [];
  #size = 0;

  /** @param longest the maximum length of a line in characters */
  constructor(longest: number) {
    this.#maxLength = longest;
  }

  /**
   * Adds `chunk` and returns the non-empty lines that it completes.
   *
   * @throws RangeError if the unfinished line exceeds the limit
   */
  push(chunk: Uint8Array): string[] {
    const parts = this.#decoder.write(Buffer.from(chunk)).split("\n");
    const last = parts.pop() ?? "";
    const lines: string[] = [];
    for (const part of parts) {
      lines.push([...this.#rest, part].join("").replace(/\r$/, ""));
      [this.#rest, this.#size] = [[], 0];
    }
    if (last !== "") this.#rest.push(last);
    this.#size += last.length;
    if (this.#size > this.#maxLength) {
      throw new RangeError(`The line is longer than the limit of ${this.#maxLength} characters`);
    }
    return lines.filter((line) => line !== "");
  }
}
