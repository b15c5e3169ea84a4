// Encrypts js-libp2p connections with the runtime's TLS 1.3, which needs half the CPU time of Noise
// in JavaScript.

import { Buffer } from "node:buffer";
import { createPrivateKey, createPublicKey, sign, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { Socket } from "node:net";
import { setImmediate } from "node:timers";
import { connect, createSecureContext, TLSSocket } from "node:tls";
import type {
  ConnectionEncrypter,
  MessageStream,
  PeerId,
  SecureConnectionOptions,
} from "@libp2p/interface";

/** Small pieces that together fit into one record are passed to the socket in a single write. */
const TLS_RECORD_BYTES = 2 ** 14;

interface TlsDependencies {
  readonly utils: typeof import("@libp2p/utils");
  /** The 32 bytes of the machine's private key. */
  readonly seed: Uint8Array;
  /** Returns the libp2p peer ID for a raw 32-byte Ed25519 public key. */
  peerOf(raw: Uint8Array): PeerId;
  /** Called after an outgoing handshake, with the remote key and the connection's local address. */
  onDialed(other: string, from: string): void;
}

/**
 * The outgoing buffers that cannot be reused until a TLS socket has sent their contents. For each
 * buffer, `left` is the number of bytes not sent yet, and `free` is the callback that releases the
 * buffer.
 */
const unsentBuffers = new WeakMap<ArrayBufferLike, { left: number; readonly free: () => void }>();

/**
 * Calls `free` when a TLS socket has sent all bytes of `part`, so that the underlying buffer can be
 * reused. The caller must not send any other slice of that buffer. If the data is not sent over a
 * TLS socket, `free` is never called.
 */
export function whenWritten(part: Uint8Array, free: () => void): void {
  unsentBuffers.set(part.buffer, { left: part.length, free });
}

/** Calls the {@linkcode whenWritten} callback of each buffer that is now completely sent. */
function markWritten(pieces: Iterable<Uint8Array>): void {
  for (const { buffer, length } of pieces) {
    const wait = unsentBuffers.get(buffer);
    if (wait === undefined) continue;
    wait.left -= length;
    if (wait.left === 0) wait.free();
  }
}

/**
 * Creates a TLS encrypter whose certificate holds the machine's key, so that the TLS handshake
 * authenticates both ends.
 *
 * @returns a function that takes the fallback encrypter for connections without a socket, such as
 * relayed connections
 */
export function tlsEncrypter(
  dependencies: TlsDependencies,
): (other: ConnectionEncrypter) => ConnectionEncrypter {
  const own = { ...credentialsOf(dependencies.seed), minVersion: "TLSv1.3" } as const;
  // No certificate authority is involved: the key identifies a machine, and the passphrase admits
  // it.
  const settings = { ...own, secureContext: createSecureContext(own), rejectUnauthorized: false };
  const secure = async (
    under: MessageStream,
    socket: Socket,
    options?: SecureConnectionOptions,
  ) => {
    const { localAddress } = socket;
    // Remove libp2p's listeners, because TLS reads the socket from now on. Also disable the
    // socket's timeout, because `MachineSession` detects dead connections.
    socket.removeAllListeners("data").removeAllListeners("drain").setTimeout(0);
    const tls = under.direction === "inbound"
      ? new TLSSocket(socket, { ...settings, isServer: true, requestCert: true })
      : connect({ ...settings, socket });
    tls.on("error", (error) => under.abort(error));
    // Destroy the TLS socket in a later tick. The connection can close inside OpenSSL's handshake
    // callback, such as when the other key is rejected. Destroying the socket there would free
    // state that OpenSSL is still using, and crash Node.
    under.addEventListener("close", () => {
      setImmediate(() => tls.destroy(new Error("the connection is closed")));
    });
    await once(tls, "secure", { ...(options?.signal && { signal: options.signal }) });
    const publicKey = new X509Certificate(tls.getPeerCertificate().raw).publicKey;
    if (publicKey.asymmetricKeyType !== "ed25519") {
      throw new Error("the certificate does not have an Ed25519 key");
    }
    const remotePeer = dependencies.peerOf(
      publicKey.export({ format: "der", type: "spki" }).subarray(-32),
    );
    if (under.direction === "outbound") dependencies.onDialed(`${remotePeer}`, `${localAddress}`);
    return { remotePeer, connection: streamOf(tls, socket, under, dependencies.utils) };
  };
  return (other) => ({
    protocol: "/troupe/tls",
    secureInbound(under, options) {
      const socket = socketOf(under);
      return socket ? secure(under, socket, options) : other.secureInbound(under, options);
    },
    secureOutbound(under, options) {
      const socket = socketOf(under);
      return socket ? secure(under, socket, options) : other.secureOutbound(under, options);
    },
  });
}

/** Reads a private field of @libp2p/tcp. A test fails if an update removes the field. */
function socketOf(connection: MessageStream): Socket | undefined {
  const { socket } = connection as { readonly socket?: unknown };
  return socket instanceof Socket ? socket : undefined;
}

function streamOf(
  tls: TLSSocket,
  tcp: Socket,
  under: MessageStream,
  utils: TlsDependencies["utils"],
): MessageStream {
  type Data = Parameters<InstanceType<typeof utils.AbstractMessageStream>["sendData"]>[0];
  const stream = new class extends utils.AbstractMessageStream {
    /** Releases the buffers of `data` for reuse once they are written. */
    sendData(data: Data) {
      const pieces = [...data];
      const parts = data.byteLength <= TLS_RECORD_BYTES ? [data.subarray()] : [...pieces];
      const last = parts.pop()!;
      for (const part of parts) tls.write(part);
      const canSendMore = tls.write(last, (error) => error || markWritten(pieces));
      return { sentBytes: data.byteLength, canSendMore };
    }
    sendReset = under.abort.bind(under);
    sendPause = tls.pause.bind(tls);
    sendResume = tls.resume.bind(tls);
    /** Closes the TLS socket after its pending data has been written. */
    async close(options?: { readonly signal?: AbortSignal }): Promise<void> {
      if (tls.destroyed) return;
      tls.destroySoon();
      await once(tls, "close", options);
    }
  }({ log: under.log, direction: under.direction });
  // Make js-libp2p close the connection through the TLS socket. By default it closes the underlying
  // TCP socket, which discards any data that TLS has not written yet.
  Object.assign(under, { sendClose: stream.close.bind(stream) });
  // Never reset the TCP socket. While the TLS socket is closing, a reset fails and leaves a handle
  // that Node cannot close, so the process could not exit.
  Object.assign(under, { sendReset: () => void tcp.destroy() });
  tls.on("data", (bytes: Uint8Array) => stream.onData(bytes));
  tls.on("drain", () => stream.safeDispatchEvent("drain"));
  tls.on("close", () => {
    stream.onTransportClosed();
    under.abort(new Error("the connection is closed"));
  });
  return stream;
}

/** Encodes a DER (X.690) value whose content is shorter than 256 bytes. */
function der(tag: number, ...content: readonly (Uint8Array | string)[]): Buffer {
  const bytes = Buffer.concat(content.map((part) => Buffer.from(part)));
  const length = bytes.length < 0x80 ? [bytes.length] : [0x81, bytes.length];
  return Buffer.concat([Uint8Array.of(tag, ...length), bytes]);
}

const sequence = der.bind(undefined, 0x30);
const integer = (value: number): Buffer => der(0x02, Uint8Array.of(value));
/** The DER algorithm identifier of Ed25519. */
const ED25519 = sequence(der(0x06, Uint8Array.of(43, 101, 112)));

/** Encodes the 32 bytes of an Ed25519 private key as PKCS #8 (RFC 8410). */
function encodePkcs8(seed: Uint8Array): Buffer {
  return sequence(integer(0), ED25519, der(0x04, der(0x04, seed)));
}

/** Returns the raw 32-byte Ed25519 public key for the 32 bytes of a private key. */
export function derivePublicKey(seed: Uint8Array): Uint8Array {
  const key = createPrivateKey({ key: encodePkcs8(seed), format: "der", type: "pkcs8" });
  return createPublicKey(key).export({ format: "der", type: "spki" }).subarray(-32);
}

/**
 * Returns the private key and a self-signed certificate (RFC 5280), both as PEM. `seed` is the raw
 * 32-byte Ed25519 private key.
 *
 * The certificate is encoded by hand, because the runtimes have no API to create one. The
 * certificate of @libp2p/tls cannot be used, because it has a critical extension that Deno rejects.
 */
export function credentialsOf(seed: Uint8Array): { readonly key: string; readonly cert: string } {
  const commonName = der(0x06, Uint8Array.of(85, 4, 3));
  const name = sequence(der(0x31, sequence(commonName, der(0x0c, "troupe"))));
  const pkcs8 = encodePkcs8(seed);
  const key = createPrivateKey({ key: pkcs8, format: "der", type: "pkcs8" });
  const signed = sequence(
    der(0xa0, integer(2)),
    integer(1),
    ED25519,
    name,
    sequence(der(0x17, "700101000000Z"), der(0x18, "99991231235959Z")),
    name,
    createPublicKey(key).export({ format: "der", type: "spki" }),
  );
  const result = sequence(signed, ED25519, der(0x03, Uint8Array.of(0), sign(null, signed, key)));
  return { key: pem("PRIVATE KEY", pkcs8), cert: pem("CERTIFICATE", result) };
}

function pem(label: string, bytes: Buffer): string {
  const lines = bytes.toString("base64").replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}
