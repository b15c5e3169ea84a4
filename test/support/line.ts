// A TCP proxy on loopback that acts as a slow or distant line.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

/** Data arrives in pieces that each take at most this long on the line. */
const PIECE_MS = 10;

export interface LineOptions {
  /** The speed in each direction. */
  readonly bytesPerSecond: number;
  readonly roundTripMs: number;
}

/** One direction of a line. All connections share its queue, which has no limit. */
class Direction {
  /** The bytes that have arrived at the far end. */
  deliveredBytes = 0;
  /** The largest number of bytes that have waited for the line at once. */
  mostQueuedBytes = 0;
  readonly #options: LineOptions;
  readonly #pieces: { readonly due: number; readonly deliver: () => void }[] = [];
  #freeAt = 0;
  #isCut = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: LineOptions) {
    this.#options = options;
  }

  carry(from: Socket, to: Socket): void {
    const pieceBytes = Math.ceil(this.#options.bytesPerSecond * PIECE_MS / 1_000);
    from.on("data", (bytes: Uint8Array) => {
      for (let at = 0; at < bytes.length; at += pieceBytes) {
        const piece = bytes.subarray(at, at + pieceBytes);
        this.#enqueue(piece.length, () => to.write(piece));
      }
    });
    from.on("close", () => this.#enqueue(0, () => to.end()));
  }

  #enqueue(bytes: number, write: () => void): void {
    if (this.#isCut) return;
    const bytesPerMs = this.#options.bytesPerSecond / 1_000;
    const now = performance.now();
    this.#freeAt = Math.max(this.#freeAt, now) + bytes / bytesPerMs;
    this.mostQueuedBytes = Math.max(this.mostQueuedBytes, (this.#freeAt - now) * bytesPerMs);
    const deliver = (): void => {
      this.deliveredBytes += bytes;
      write();
    };
    this.#pieces.push({ due: this.#freeAt + this.#options.roundTripMs / 2, deliver });
    if (this.#timer === undefined) this.#deliverDue();
  }

  #deliverDue(): void {
    const now = performance.now();
    while (this.#pieces[0] !== undefined && this.#pieces[0].due <= now) {
      this.#pieces.shift()!.deliver();
    }
    const [next] = this.#pieces;
    this.#timer = next && setTimeout(() => this.#deliverDue(), next.due - now);
  }

  /** Discards all waiting and later data. */
  cut(): void {
    clearTimeout(this.#timer);
    this.#pieces.length = 0;
    this.#isCut = true;
  }
}

/** Forwards connections to a server. It adds neither TCP's handshake nor its slow start. */
export class Line implements Disposable {
  readonly toServer: Direction;
  readonly toClients: Direction;
  readonly #server: Server;
  readonly #sockets: Socket[] = [];

  /** @param target the server's address, such as `127.0.0.1:PORT` */
  static async open(target: string, options: LineOptions): Promise<Line> {
    const line = new Line(Number(target.split(":")[1]), options);
    await once(line.#server.listen(0, "127.0.0.1"), "listening");
    return line;
  }

  private constructor(port: number, options: LineOptions) {
    this.toServer = new Direction(options);
    this.toClients = new Direction(options);
    this.#server = createServer((client) => {
      const server = connect(port, "127.0.0.1");
      for (const socket of [client, server]) {
        // A failed socket closes, which ends the other socket.
        this.#sockets.push(socket.setNoDelay(true).on("error", () => {}));
      }
      this.toServer.carry(client, server);
      this.toClients.carry(server, client);
    });
  }

  /** The address to which clients connect. */
  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.toServer.cut();
    this.toClients.cut();
    for (const socket of this.#sockets) socket.destroy();
  }
}
