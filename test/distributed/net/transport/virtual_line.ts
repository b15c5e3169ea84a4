// A line in virtual time, over which send windows send their data.

import { SendWindow, Uplink } from "../../../../src/distributed/net/transport/send_window.ts";

/** One Mbit/s in bytes per millisecond. */
export const MBIT = 125;

/** A line in virtual time, whose queue several connections share. */
export class VirtualLine {
  now = 0;
  longestQueueMs = 0;
  reportedRestarts = 0;
  mostInFlightBytes = 0;
  bytesPerMs: number;
  roundTripMs: number;
  /** Returns the additional delay of an echo that is due at the time `at`. */
  jitterMs = (_at: number): number => 0;
  /** Whether the connections come from separate machines, and end at one machine. */
  isDownlink = false;
  readonly #uplink: Uplink;
  readonly #windows: SendWindow[] = [];
  /** The echoes on their way, in the order of their arrival. */
  readonly #echoes: { readonly at: number; readonly arrive: () => void }[] = [];
  #freeAt = 0;

  constructor(bytesPerMs: number, roundTripMs: number, uplink: Uplink = new Uplink()) {
    this.#uplink = uplink;
    this.bytesPerMs = bytesPerMs;
    this.roundTripMs = roundTripMs;
  }

  connect() {
    const connection = { unsentBytes: 0, sentBytes: 0, arrivedBytes: 0, send };
    const sendMarker = (): void => {
      const { sentBytes } = connection;
      const arrive = (): void => {
        connection.arrivedBytes = sentBytes;
        window.addEcho(this.now);
        send(0);
      };
      this.#afterRoundTrip(arrive);
    };
    const reportRestart = (): void =>
      this.#afterRoundTrip(() => {
        this.reportedRestarts++;
        for (const each of this.isDownlink ? this.#windows : [window]) each.restart();
      });
    const uplink = this.isDownlink ? new Uplink() : this.#uplink;
    const window: SendWindow = new SendWindow(uplink, { sendMarker, reportRestart }, this.now);
    this.#windows.push(window);
    const sendFrame = (): number => {
      const bytes = Math.min(window.nextFrameBytes(this.now), connection.unsentBytes);
      if (bytes === 0) return 0;
      connection.unsentBytes -= bytes;
      connection.sentBytes += bytes;
      this.#freeAt = Math.max(this.#freeAt, this.now) + bytes / this.bytesPerMs;
      this.longestQueueMs = Math.max(this.longestQueueMs, this.#freeAt - this.now);
      const inFlightBytes = connection.sentBytes - connection.arrivedBytes;
      this.mostInFlightBytes = Math.max(this.mostInFlightBytes, inFlightBytes);
      window.addFrame(bytes, this.now);
      return bytes;
    };
    function send(bytes: number): void {
      connection.unsentBytes += bytes;
      while (connection.unsentBytes > 0 && sendFrame() > 0);
    }
    return connection;
  }

  #afterRoundTrip(arrive: () => void): void {
    const due = Math.max(this.#freeAt, this.now) + this.roundTripMs;
    const at = Math.max(due + this.jitterMs(due), this.#echoes.at(-1)?.at ?? 0);
    this.#echoes.push({ at, arrive });
  }

  advance(ms: number): void {
    const end = this.now + ms;
    while (this.#echoes[0] !== undefined && this.#echoes[0].at <= end) {
      const { at, arrive } = this.#echoes.shift()!;
      this.now = at;
      arrive();
    }
    this.now = end;
  }

  /** Advances the time, and returns the fraction of the line's speed that `connections` used. */
  measureUse(ms: number, ...connections: { readonly arrivedBytes: number }[]): number {
    const total = (): number => connections.reduce((sum, each) => sum + each.arrivedBytes, 0);
    const before = total();
    this.advance(ms);
    return (total() - before) / ms / this.bytesPerMs;
  }
}

/** Opens idle connections, which then all start to send without end. */
export function startTogether(line: VirtualLine, count: number) {
  const connections = Array.from({ length: count }, () => line.connect());
  line.advance(1_000);
  for (const connection of connections) connection.send(Infinity);
  return connections;
}
