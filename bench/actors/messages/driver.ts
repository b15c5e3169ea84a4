import * as Comlink from "comlink";
import type { MessagePort } from "node:worker_threads";
import type { ActorRef } from "../../../src/actor.ts";
import type { ActorId } from "../../../src/actor.ts";
import type { ThreadLink } from "../../../src/actors/runtime/threads/link.ts";
import type { BaselineTransport, EchoProtocol } from "../../fixtures/echo.ts";
import type { RawMessage } from "./servers.ts";
import { openLink } from "./servers.ts";

/** The transport under test: actor messages, or one of the baselines. */
export type TransportKind = "actor" | BaselineTransport;

/** The message pattern: one ask at a time, many asks in flight, or tells without replies. */
export type Load =
  | { readonly kind: "one" }
  | { readonly kind: "many"; readonly inFlight: number }
  | { readonly kind: "tells" };

/**
 * The number of tells per event loop turn, and of such bursts before waiting for their delivery.
 */
const TELLS_PER_BURST = 100;
const BURSTS_PER_WAIT = 100;

/**
 * Sends messages to an echo actor's thread over each transport and measures the throughput. It can
 * run in the main thread or in a worker.
 */
export class Driver {
  readonly #target: ActorRef<EchoProtocol>;
  readonly #raw: MessagePort;
  readonly #comlink: Comlink.Remote<{ say(n: number): number }>;
  readonly #link: ThreadLink;
  readonly #waiting = new Map<number, (value: number) => void>();
  #lastId = 0;
  #pong: (() => void) | undefined;

  constructor(
    target: ActorRef<EchoProtocol>,
    { raw, comlink, link }: Readonly<Record<BaselineTransport, MessagePort>>,
  ) {
    this.#target = target;
    this.#raw = raw;
    this.#link = openLink(link, () => this.#pong?.());
    this.#comlink = Comlink.wrap(comlink as unknown as Comlink.Endpoint);
    raw.on("message", (message: number | { id: number; value: number }) => {
      if (typeof message === "number") return this.#pong?.();
      const resolve = this.#waiting.get(message.id);
      this.#waiting.delete(message.id);
      resolve?.(message.value);
    });
  }

  /** Sends `load` for about `ms` milliseconds, and returns the messages per second. */
  run(transport: TransportKind, load: Load, ms: number): Promise<number> {
    if (load.kind === "one" && transport === "raw") return this.#pingPong((n) => this.#post(n), ms);
    if (load.kind === "one" && transport === "link") {
      return this.#pingPong((n) => this.#send(n), ms);
    }
    if (transport === "link") throw new Error("a bare link is for one message at a time");
    if (load.kind === "tells") return this.#measureTells(transport, ms);
    return measureAsks(
      this.#createAskFunction(transport),
      load.kind === "one" ? 1 : load.inFlight,
      ms,
    );
  }

  #createAskFunction(transport: Exclude<TransportKind, "link">): (n: number) => Promise<number> {
    switch (transport) {
      case "actor":
        return (n) => this.#target.ask.say(n);
      case "comlink":
        return (n) => this.#comlink.say(n);
      case "raw":
        return (n) => this.#call({ method: "say", args: [n] });
    }
  }

  #call(message: { method: "say" | "noted"; args: number[] }): Promise<number> {
    return new Promise((resolve) => {
      const id = ++this.#lastId;
      this.#waiting.set(id, resolve);
      this.#post({ id, ...message });
    });
  }

  #post(message: RawMessage): void {
    this.#raw.postMessage(message);
  }

  /** Sends an ask envelope directly over the thread link, without an actor at either end. */
  #send(n: number): void {
    this.#link.send({
      kind: "ask",
      to: this.#target.id as ActorId,
      id: n,
      method: "say",
      args: [n],
      coded: false,
      cost: 1,
      left: 5_000,
      meta: undefined,
      chain: undefined,
    }, []);
  }

  /**
   * Measures round trips per second with callbacks only, which is the lowest cost of a transport.
   */
  #pingPong(send: (n: number) => void, ms: number): Promise<number> {
    return new Promise((resolve) => {
      const startedAt = performance.now();
      let done = 0;
      let over = false;
      setTimeout(() => (over = true), ms);
      this.#pong = () => {
        done++;
        if (!over) return send(done);
        this.#pong = undefined;
        resolve(perSecond(done, startedAt));
      };
      send(done);
    });
  }

  async #measureTells(transport: TransportKind, ms: number): Promise<number> {
    const send = transport === "actor"
      ? (n: number): void => this.#target.tell.note(n)
      : (n: number): void => this.#post({ method: "note", args: [n] });
    const arrived = transport === "actor"
      ? (): Promise<number> => this.#target.ask.noted()
      : (): Promise<number> => this.#call({ method: "noted", args: [] });
    const startedAt = performance.now();
    let done = 0;
    do {
      for (let burst = 0; burst < BURSTS_PER_WAIT; burst++) {
        for (let i = 0; i < TELLS_PER_BURST; i++) send(done++);
        await nextEventLoopTurn();
      }
      await arrived();
    } while (performance.now() - startedAt < ms);
    return perSecond(done, startedAt);
  }
}

/** Keeps `inFlight` requests outstanding for `ms` milliseconds. Returns the requests per second. */
async function measureAsks(
  ask: (n: number) => Promise<number>,
  inFlight: number,
  ms: number,
): Promise<number> {
  const startedAt = performance.now();
  let done = 0;
  let over = false;
  setTimeout(() => (over = true), ms);
  await Promise.all(Array.from({ length: inFlight }, async () => {
    while (!over) {
      await ask(done);
      done++;
    }
  }));
  return perSecond(done, startedAt);
}

function perSecond(done: number, startedAt: number): number {
  return done / (performance.now() - startedAt) * 1e3;
}

function nextEventLoopTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
