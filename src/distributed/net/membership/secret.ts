// Derives a network's secret from its passphrase, and computes proofs of knowing the secret.

import { createHmac, scryptSync } from "node:crypto";
import { InvalidOptionError } from "../../../actors/mod.ts";
import type { Prove } from "./session.ts";

/** Shorter passphrases are easy to brute-force. */
export const MIN_PASSPHRASE_LENGTH = 8;

/**
 * Derives the network's secret from a passphrase with scrypt, which is deliberately slow to hinder
 * guessing.
 *
 * @throws InvalidOptionError if the passphrase is too short
 */
export function secretOf(passphrase: string): Uint8Array {
  if (passphrase.length < MIN_PASSPHRASE_LENGTH) {
    // Hide the value, because it may be a part of the real passphrase.
    throw new InvalidOptionError(
      "passphrase",
      "(hidden)",
      `at least ${MIN_PASSPHRASE_LENGTH} characters`,
    );
  }
  const secret = scryptSync(passphrase.normalize("NFC"), "troupe network", 32, {
    N: 2 ** 15,
    maxmem: 2 ** 26,
  });
  return new Uint8Array(secret);
}

/** The proof shows knowledge of `secret` without revealing it. */
export function proverOf(secret: Uint8Array): Prove {
  return (text) => new Uint8Array(createHmac("sha256", secret).update(text).digest());
}
