// Replaces `Math.random` and the crypto random functions with generators that are seeded by the
// test world.

import { Buffer } from "node:buffer";
import nodeCrypto from "node:crypto";
import type { Random } from "../../../actors/mod.ts";
import type { SimulatedEnvironment } from "../../ambient.ts";
import type { Fn, VirtualImplementation } from "./patch.ts";
import { ENVIRONMENT, patchFunctions } from "./patch.ts";
import { scheduleImmediate } from "./time.ts";

/** Separate streams keep a library that refills its byte pool from changing `Math.random`. */
const streams = new WeakMap<SimulatedEnvironment, Readonly<Record<"numbers" | "bytes", Random>>>();

function streamsOf(
  environment: SimulatedEnvironment,
): Readonly<Record<"numbers" | "bytes", Random>> {
  const own = streams.getOrInsertComputed(environment, () => ({
    numbers: environment.random.stream("Math.random"),
    bytes: environment.random.stream("crypto"),
  }));
  return own;
}

type Bytes = ArrayBufferView | ArrayBuffer;

/** Fills `size` elements of `target` with seeded random bytes, starting at element `from`. */
function fillRandom<B extends Bytes>(
  environment: SimulatedEnvironment,
  target: B,
  from: number = 0,
  size?: number,
): B {
  const width = (target as { readonly BYTES_PER_ELEMENT?: number }).BYTES_PER_ELEMENT ?? 1;
  const all = ArrayBuffer.isView(target)
    ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
    : new Uint8Array(target);
  const part = all.subarray(from * width, size === undefined ? undefined : (from + size) * width);
  const { bytes } = streamsOf(environment);
  for (let i = 0, four = 0; i < part.length; i++, four >>>= 8) {
    if (i % 4 === 0) four = bytes.below(2 ** 32);
    part[i] = four;
  }
  return target;
}

/** The platform's own functions, before any mock or replacement. */
const NATIVE = {
  getRandomValues: crypto.getRandomValues.bind(crypto),
  randomBytes: nodeCrypto.randomBytes,
  randomFillSync: nodeCrypto.randomFillSync,
  randomInt: nodeCrypto.randomInt,
} as const;

/** Calls the platform's real function, which throws if `args` are invalid. */
function validate(name: keyof typeof NATIVE, args: readonly unknown[]): void {
  ENVIRONMENT.run(undefined, () => Reflect.apply(NATIVE[name], undefined, args));
}

/** The replacement passes its result to a callback if the last argument is a function. */
function withOptionalCallback(
  name: keyof typeof NATIVE,
  generate: (environment: SimulatedEnvironment, ...args: never[]) => unknown,
): VirtualImplementation {
  return ({ environment }, ...args) => {
    const done = typeof args.at(-1) === "function" ? args.pop() as Fn : undefined;
    validate(name, args);
    const result = generate(environment, ...args as never[]);
    return done === undefined ? result : void scheduleImmediate(environment, done, null, result);
  };
}

/** Sets the version and variant bits in `bytes`, and returns them as a UUID. */
function formatUuid(bytes: Buffer, version: number): string {
  bytes[6] = bytes[6]! & 0x0f | version << 4;
  bytes[8] = bytes[8]! & 0x3f | 0x80;
  return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

const WEB_CRYPTO_REPLACEMENTS: Readonly<Record<string, VirtualImplementation>> = {
  getRandomValues({ environment }, ...args) {
    validate("getRandomValues", args);
    return fillRandom(environment, args[0]);
  },
  randomUUID: ({ environment }) => formatUuid(fillRandom(environment, Buffer.alloc(16)), 4),
};

/** Patches the platform's random functions. Functions that are already patched are skipped. */
export function patchRandomness(): void {
  patchFunctions(Math, {
    random: ({ environment }) => streamsOf(environment).numbers.next(),
  });
  for (const target of [crypto, nodeCrypto.webcrypto, nodeCrypto]) {
    patchFunctions(target, WEB_CRYPTO_REPLACEMENTS);
  }
  const fillAsync = withOptionalCallback("randomFillSync", fillRandom);
  patchFunctions(nodeCrypto, {
    randomBytes: withOptionalCallback(
      "randomBytes",
      (environment, size: number) => fillRandom(environment, Buffer.alloc(size)),
    ),
    // Without a callback, delegate to the real function so that it throws its usual error.
    randomFill: (call, ...args) =>
      typeof args.at(-1) === "function" ? fillAsync(call, ...args) : call.real(),
    randomFillSync: withOptionalCallback("randomFillSync", fillRandom),
    randomUUIDv7({ environment }) {
      const bytes = fillRandom(environment, Buffer.alloc(16));
      bytes.writeUIntBE(Math.floor(environment.clock.wall()), 0, 6);
      return formatUuid(bytes, 7);
    },
    randomInt: withOptionalCallback("randomInt", (environment, one: number, other?: number) => {
      const [min, max] = other === undefined ? [0, one] : [one, other];
      return min + Math.floor(streamsOf(environment).bytes.next() * (max - min));
    }),
  });
}
