// Reads the messages of a port, and can leave them in the port while the thread is behind.

import { type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { CAN_PAUSE_PORTS, onPortMessage } from "./portability.ts";

/**
 * Reading a message costs CPU time too. If a thread gets so little of it that messages arrive
 * faster than it can read them, Node stays with its ports and runs no timers. A paused port
 * prevents that. On other runtimes, messages keep arriving during a pause.
 */
export class PortReader {
  readonly #port: MessagePort;
  readonly #onMessage: (message: unknown) => void;
  readonly #onError: (error: unknown) => void;

  /** @param onError called in place of `onMessage` if a message cannot be deserialized */
  constructor(
    port: MessagePort,
    onMessage: (message: unknown) => void,
    onError: (error: unknown) => void,
  ) {
    this.#port = port;
    this.#onMessage = onMessage;
    this.#onError = onError;
    port.on("messageerror", onError);
    onPortMessage(port, onMessage);
  }

  pause(): void {
    if (CAN_PAUSE_PORTS) this.#port.off("message", this.#onMessage);
  }

  /** Reads the next message of a paused port, if there is one. */
  readOne(): void {
    if (!CAN_PAUSE_PORTS) return;
    let received: { readonly message: unknown } | undefined;
    try {
      received = receiveMessageOnPort(this.#port);
    } catch (error) {
      this.#onError(error);
    }
    if (received !== undefined) this.#onMessage(received.message);
  }

  /** On Node, this also undoes `port.unref()`. */
  resume(): void {
    if (CAN_PAUSE_PORTS) this.#port.on("message", this.#onMessage);
  }
}
