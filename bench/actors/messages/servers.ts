import * as Comlink from "comlink";
import type { MessagePort } from "node:worker_threads";
import type { Envelope } from "../../../src/actors/codec/envelope.ts";
import { ThreadLink } from "../../../src/actors/runtime/threads/link.ts";

/** A message on the raw port. The server echoes a plain number unchanged. */
export type RawMessage = number | {
  /** The request ID. A message without an ID gets no reply. */
  readonly id?: number;
  readonly method: "say" | "note" | "noted";
  readonly args: readonly number[];
};

/** Serves calls on `port` with a minimal handwritten RPC protocol. */
export function serveRaw(port: MessagePort): void {
  let noted = 0;
  const methods = {
    say: (n = 0): number => n,
    note: (): number => noted++,
    noted: (): number => noted,
  };
  port.on("message", (message: RawMessage) => {
    if (typeof message === "number") return port.postMessage(message);
    const value = methods[message.method](...message.args);
    if (message.id !== undefined) port.postMessage({ id: message.id, value });
  });
}

/** Serves calls on `port` with unmodified comlink. */
export function serveComlink(port: MessagePort): void {
  Comlink.expose({ say: (n: number): number => n }, port as unknown as Comlink.Endpoint);
}

/** Replies to ask envelopes on a bare thread link, without actors. */
export function serveLink(port: MessagePort): void {
  const link = openLink(port, (envelope) => {
    if (envelope.kind !== "ask") return;
    const [value] = envelope.args as unknown[];
    link.send({ kind: "reply", id: envelope.id, value, coded: false, failed: false }, []);
  });
}

/** Opens a thread link on `port` that passes each received envelope to `receive`. */
export function openLink(port: MessagePort, receive: (envelope: Envelope) => void): ThreadLink {
  return new ThreadLink(
    { port, posted: new Int32Array(2), side: 0 },
    {
      received: (batch) => batch.forEach(receive),
      closed: () => {},
      undeliverable: (_, cause) => fail(cause),
      dropped: () => fail("an unexpected fault"),
      refused: fail,
    },
  );
}

function fail(cause: unknown): never {
  throw new Error("the bare link lost a message", { cause });
}
