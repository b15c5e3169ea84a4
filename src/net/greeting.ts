import { NetworkError } from "./errors.ts";

/** Counts up with every change that machines of two versions would not understand each other with. */
export const PROTOCOL = 6;

const MAGIC = new TextEncoder().encode("troupe");
const PROOF_BYTES = 32;

/** Bytes of a greeting: a word, the protocol's number, a proof. Nothing longer is taken of a stranger, and nothing of it is decoded. */
export const GREETING_BYTES: number = MAGIC.length + 2 + PROOF_BYTES;

/** Makes the proof that one end of a connection knows the passphrase. It is another one for each role and each pair of keys. */
export type Prove = (text: string) => Uint8Array;

/** The first thing that an end of a connection says. */
export function greeting(proof: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(GREETING_BYTES);
  bytes.set(MAGIC);
  new DataView(bytes.buffer).setUint16(MAGIC.length, PROTOCOL);
  bytes.set(proof, MAGIC.length + 2);
  return bytes;
}

/** The answer to a wrong proof: the passphrase cannot be guessed from it. */
export function refusal(): Uint8Array {
  return greeting(new Uint8Array(PROOF_BYTES));
}

/** The text whose proof is shown by the end that made a connection, or by the one that accepted it. */
export function claimOf(role: "dialer" | "listener", dialer: string, listener: string): string {
  return `troupe ${PROTOCOL} ${role} ${dialer} ${listener}`;
}

/**
 * Checks the other end's greeting.
 *
 * @param expected the proof of one who knows the passphrase, for each that holds
 * @returns which of them it shows
 * @throws NetworkError
 */
export function checkGreeting(
  bytes: Uint8Array,
  expected: readonly Uint8Array[],
  address: string,
): number {
  if (!MAGIC.every((byte, i) => bytes[i] === byte)) {
    throw new NetworkError("protocol", `What answers at ${address} is not troupe`);
  }
  const version = new DataView(bytes.buffer, bytes.byteOffset).getUint16(MAGIC.length);
  if (version !== PROTOCOL) {
    const older = version < PROTOCOL ? "there" : "here";
    throw new NetworkError(
      "version",
      `The troupe at ${address} speaks protocol ${version}, this one ${PROTOCOL}: update troupe ${older}`,
    );
  }
  const shown = bytes.subarray(MAGIC.length + 2);
  // All of it, however early it differs: the time that it takes must not tell where.
  const which = expected.map((proof) =>
    proof.reduce((wrong, byte, i) => wrong | byte ^ shown[i]!, 0)
  )
    .indexOf(0);
  if (which >= 0) return which;
  throw new NetworkError("passphrase", `The passphrase is not that of the network at ${address}`);
}
