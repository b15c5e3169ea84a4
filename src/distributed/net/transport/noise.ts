// Encrypts js-libp2p connections with the Noise protocol.

import type { NoiseComponents } from "@chainsafe/libp2p-noise";
import type { ConnectionEncrypter } from "@libp2p/interface";

/** Loads Noise at the first handshake. Direct connections use TLS, so most machines never do. */
export function lazyNoiseEncrypter(components: NoiseComponents): ConnectionEncrypter {
  let encrypter: Promise<ConnectionEncrypter> | undefined;
  const load = (): Promise<ConnectionEncrypter> =>
    encrypter ??= import("./noise_packages.ts").then(({ noise }) => noise()(components));
  return {
    protocol: "/noise",
    secureInbound: async (stream, options) => await (await load()).secureInbound(stream, options),
    secureOutbound: async (stream, options) => await (await load()).secureOutbound(stream, options),
  };
}
