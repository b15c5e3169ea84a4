// Delivers messages from one member to another exactly once and in order, also across a lost or
// replaced connection. The messages of one event loop iteration travel in one frame.

import type { Host } from "../../../actors/host.ts";
import type { ReadQueue } from "../../overload/congestion.ts";
import type { ActorRef } from "../../../actors/mod.ts";
import { FRAME_BYTES, isBytes, type Message } from "./messages.ts";

/** Frames confirm the frames of the other direction. Without one, the sender asks after this time. */
const CONFIRM_INTERVAL_MS = 100;
const CONFIRM_TIMEOUT_MS = 1_000;
/** The size of the frames that may be on their way. Further frames wait for a confirmation. */
const WINDOW_BYTES = 2 ** 23;

/** The methods that replicas call on each other. `from` and `to` are the IDs of members. */
export type ChannelProtocol = {
  frame(
    from: string,
    to: string,
    index: number,
    received: number,
    json: string,
    ...bodies: Uint8Array[]
  ): void;
  /** Returns the number of frames received, or undefined if the channel does not exist. */
  confirm(from: string, to: string): number | undefined;
};

interface Frame {
  readonly texts: string[];
  readonly bodies: Uint8Array[];
  bytes: number;
}

export interface ChannelPorts {
  readonly host: Pick<Host, "clock" | "yield">;
  /** Returns the other member's actor while it is connected. */
  target(): ActorRef<ChannelProtocol> | undefined;
  deliver(message: Message): void;
  /** Called when the other member has ended its silence. */
  confirmed(): void;
}

export class Channel {
  readonly #from: string;
  readonly #to: string;
  readonly #ports: ChannelPorts;
  /** The unconfirmed frames. The first has the index `#confirmed`, and `#sent` have been sent. */
  readonly #frames: Frame[] = [];
  #confirmed = 0;
  #sent = 0;
  #sentBytes = 0;
  #messages = 0;
  #confirmedMessages = 0;
  /** The last frame, while it accepts further messages. */
  #filling: Frame | undefined;
  #received = 0;
  #confirmTimer: Disposable | undefined;
  #awaitedSince: number | undefined;
  #isClosed = false;

  constructor(from: string, to: string, ports: ChannelPorts) {
    this.#from = from;
    this.#to = to;
    this.#ports = ports;
  }

  /** The milliseconds for which the other member has owed a confirmation. */
  get silentMs(): number {
    return this.#awaitedSince === undefined ? 0 : this.#ports.host.clock.now() - this.#awaitedSince;
  }

  get isDrained(): boolean {
    return this.#frames.length === 0;
  }

  get received(): number {
    return this.#received;
  }

  readonly readQueue: ReadQueue = () => [
    this.#messages - this.#confirmedMessages,
    this.#confirmedMessages,
  ];

  send(message: Message): void {
    if (this.#isClosed) return;
    if (this.#filling === undefined) this.#ports.host.yield(() => this.#transmit());
    if (this.#filling === undefined || this.#filling.bytes >= FRAME_BYTES) {
      this.#filling = { texts: [], bodies: [], bytes: 0 };
      this.#frames.push(this.#filling);
    }
    const frame = this.#filling;
    const bytes = "body" in message && isBytes(message.body) ? message.body : undefined;
    const text = JSON.stringify(
      bytes ? { ...message, body: undefined, bodyAt: frame.bodies.push(bytes) - 1 } : message,
    );
    this.#messages++;
    frame.texts.push(text);
    frame.bytes += text.length + (bytes?.length ?? 0);
  }

  /** Ignores a duplicate, and a frame after a gap. The sender repeats the missing frames. */
  receive(index: number, received: number, json: string, bodies: readonly Uint8Array[]): void {
    if (received > this.#confirmed) this.#acknowledge(received);
    if (index !== this.#received) return;
    this.#received++;
    for (const message of JSON.parse(json)) {
      if (message.bodyAt !== undefined) message.body = bodies[message.bodyAt];
      this.#ports.deliver(message);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#frames.length = 0;
    this.#confirmTimer?.[Symbol.dispose]();
  }

  #transmit(): void {
    this.#filling = undefined;
    if (this.isDrained) return;
    const target = this.#ports.target();
    while (target && this.#sent < this.#frames.length && this.#sentBytes < WINDOW_BYTES) {
      const { texts, bodies, bytes } = this.#frames[this.#sent]!;
      const index = this.#confirmed + this.#sent;
      this.#sent++;
      this.#sentBytes += bytes;
      target.tell.frame(
        this.#from,
        this.#to,
        index,
        this.#received,
        `[${texts.join()}]`,
        ...bodies,
      );
    }
    this.#confirmLater();
  }

  #confirmLater(): void {
    const { clock } = this.#ports.host;
    const before = this.#confirmed;
    this.#confirmTimer ??= clock.setTimeout(() => {
      if (this.#confirmed === before) return void this.#confirm();
      this.#confirmTimer = undefined;
      this.#transmit();
    }, CONFIRM_INTERVAL_MS);
  }

  async #confirm(): Promise<void> {
    const { clock } = this.#ports.host;
    const expected = this.#confirmed + this.#sent;
    this.#awaitedSince ??= clock.now();
    // The limit grows, so that a slow link is not mistaken for a broken one.
    const timeout = CONFIRM_TIMEOUT_MS + Math.ceil(this.silentMs / 4);
    const received = await this.#ports.target()?.with({ timeout }).ask
      .confirm(this.#from, this.#to).catch(() => undefined);
    this.#confirmTimer = undefined;
    if (this.#isClosed) return;
    if (received !== undefined) {
      this.#acknowledge(Math.max(received, this.#confirmed));
      if (this.#confirmed < expected) {
        this.#sent = 0;
        this.#sentBytes = 0;
      }
    }
    this.#transmit();
  }

  #acknowledge(received: number): void {
    const wasAwaited = this.#awaitedSince !== undefined;
    for (const { texts, bytes } of this.#frames.splice(0, received - this.#confirmed)) {
      this.#confirmedMessages += texts.length;
      if (this.#sent === 0) continue;
      this.#sent--;
      this.#sentBytes -= bytes;
    }
    this.#confirmed = received;
    this.#awaitedSince = undefined;
    if (wasAwaited) this.#ports.confirmed();
  }
}
