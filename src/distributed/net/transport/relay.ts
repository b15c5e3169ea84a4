// Relayed connections. A third machine pipes two streams together, and an end-to-end encrypted
// connection runs inside them.

import type { Connection, MultiaddrConnection, Stream, Upgrader } from "@libp2p/interface";
import type { Libp2p } from "libp2p";
import { NetworkError } from "../errors.ts";
import { useWideWindow } from "./flow_control.ts";

/**
 * The libp2p protocol names of the two streams of a relayed connection: from the dialing machine to
 * the relay, and from the relay to the destination. Each stream begins with the public key of the
 * machine on the other side of the relay.
 */
const STREAMS = { toward: "/troupe/pass", onward: "/troupe/passed" };
const LIMITS = { maxInboundStreams: 1_000, maxOutboundStreams: 1_000 };
/** Exceeds the relayed connection's receive windows, so a well-behaved sender never reaches it. */
const MAX_RELAY_BUFFER_BYTES = 2 ** 25;

interface Packages {
  readonly utils: typeof import("@libp2p/utils");
  readonly multiaddr: typeof import("@multiformats/multiaddr")["multiaddr"];
}

/** Returns undefined unless `address` is the multiaddr of a relayed connection. */
export function relayKeyOf(address: string): string | undefined {
  return /^\/p2p\/(\w+)\/p2p-circuit/.exec(address)?.[1];
}

/** Opens and accepts relayed connections, and relays connections for other machines. */
export class Relay {
  readonly #node: Libp2p;
  readonly #upgrader: Upgrader;
  readonly #packages: Packages;
  readonly #timeoutMs: number;

  /** `timeoutMs` is the time limit for establishing a relayed connection. */
  constructor(node: Libp2p, upgrader: Upgrader, packages: Packages, timeoutMs: number) {
    this.#node = node;
    this.#upgrader = upgrader;
    this.#packages = packages;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Connects through a relay to the machine with the public key `key`, and verifies that key.
   *
   * @param relayConnection this machine's direct connection to the relay machine
   * @throws NetworkError
   */
  async open(relayConnection: Connection, key: string, signal: AbortSignal): Promise<Connection> {
    let stream: Stream | undefined;
    try {
      stream = await this.#openStream(relayConnection, STREAMS.toward, key, signal);
      return await this.#upgrader.upgradeOutbound(
        this.#wrapAsConnection(stream, relayConnection, key),
        {
          signal,
        },
      );
    } catch (cause) {
      stream?.abort(cause as Error);
      throw new NetworkError("unreachable", "The relay machine did not forward the connection", {
        cause,
      });
    }
  }

  /**
   * Starts relaying for other machines and accepting relayed connections.
   *
   * @param direct returns the direct connection to the admitted machine with a given key
   */
  serve(direct: (key: string) => Connection | undefined): void {
    const handle = (
      name: string,
      go: (stream: Stream, from: Connection, key: string, signal: AbortSignal) => Promise<void>,
    ): void =>
      // js-libp2p resets the stream of a handler that throws.
      void this.#node.handle(name, async (stream, from) => {
        if (direct(`${from.remotePeer}`) !== from) {
          throw new Error("the machine has not been admitted");
        }
        const signal = AbortSignal.timeout(this.#timeoutMs);
        const first = this.#packages.utils.lpStream(stream, { maxDataLength: 128 });
        const key = new TextDecoder().decode((await first.read({ signal })).subarray());
        first.unwrap();
        useWideWindow(stream);
        await go(stream, from, key, signal);
      }, LIMITS);
    handle(STREAMS.toward, async (stream, from, key, signal) => {
      const to = direct(key);
      if (to === undefined) throw new Error("the target machine is not connected");
      const onward = await this.#openStream(to, STREAMS.onward, `${from.remotePeer}`, signal);
      pipe(stream, onward);
      pipe(onward, stream);
    });
    handle(
      STREAMS.onward,
      (stream, between, key, signal) =>
        this.#upgrader.upgradeInbound(this.#wrapAsConnection(stream, between, key), { signal }),
    );
  }

  /** Sends `key` first, to identify the machine at the far end of the relayed connection. */
  async #openStream(
    connection: Connection,
    name: string,
    key: string,
    signal: AbortSignal,
  ): Promise<Stream> {
    const stream = await connection.newStream(name, { ...LIMITS, signal });
    const first = this.#packages.utils.lpStream(stream);
    await first.write(new TextEncoder().encode(key), { signal });
    first.unwrap();
    // The end-to-end connection inside the stream does its own flow control.
    useWideWindow(stream);
    return stream;
  }

  /** The address includes `key`, which makes js-libp2p verify the remote machine's public key. */
  #wrapAsConnection(stream: Stream, relayConnection: Connection, key: string): MultiaddrConnection {
    const { utils, multiaddr } = this.#packages;
    const inside = new class extends utils.AbstractMultiaddrConnection {
      sendData(data: Parameters<Stream["send"]>[0]) {
        return { sentBytes: data.byteLength, canSendMore: stream.send(data) };
      }
      sendClose = stream.close.bind(stream);
      sendReset = stream.abort.bind(stream);
      /** Does nothing, because the relayed connection's own flow control limits incoming data. */
      sendPause(): void {}
      /** Does nothing, because `sendPause` never pauses. */
      sendResume(): void {}
    }({
      remoteAddr: multiaddr(`/p2p/${relayConnection.remotePeer}/p2p-circuit/p2p/${key}`),
      direction: stream.direction,
      log: stream.log,
    });
    stream.addEventListener("message", ({ data }) => inside.onData(data));
    stream.addEventListener("drain", () => inside.safeDispatchEvent("drain"));
    stream.addEventListener("close", ({ error }) => inside.onTransportClosed(error));
    stream.addEventListener("remoteCloseWrite", () => {
      inside.onTransportClosed();
      stream.close().catch((error) => stream.abort(error));
    });
    return inside;
  }
}

function pipe(from: Stream, to: Stream): void {
  to.maxWriteBufferLength = MAX_RELAY_BUFFER_BYTES;
  if (from.status !== "open") return to.abort(new Error("the other side of the relay is closed"));
  from.addEventListener("message", ({ data }) => {
    try {
      to.send(data);
    } catch (error) {
      from.abort(error as Error);
    }
  });
  from.addEventListener("remoteCloseWrite", () => void to.close().catch((why) => to.abort(why)));
  from.addEventListener("close", ({ error }) => {
    if (error === undefined) to.close().catch((why) => to.abort(why));
    else to.abort(error);
  });
}
