import type { Score } from "../source.ts";

/** A moment of something that is played: what an address holds behind its #. */
export interface Place {
  readonly score: Score;
  /** Ms of the run. */
  readonly t: number;
}

/** Signs that every browser leaves whole; some messengers cut a message after 4,096. */
export const LONGEST = 8_000;

/** `place` as the part of an address behind the #. */
export async function addressOf({ score, t }: Place): Promise<string> {
  const packed = await through(
    new CompressionStream("deflate-raw"),
    new TextEncoder().encode(score.text),
  );
  const text = btoa(Array.from(packed, (byte) => String.fromCharCode(byte)).join(""))
    .replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  return `#${encodeURIComponent(score.seed)}/${Math.round(t * 1_000) / 1_000}/${text}`;
}

/** Whether `hash` begins as those of {@linkcode addressOf} do. */
export function namesPlace(hash: string): boolean {
  return /^#[^/]+\/[\d.]+\//.test(hash);
}

/** The run and moment that an address names behind its #; undefined if there is none, or a broken one. */
export async function placeIn(hash: string): Promise<Place | undefined> {
  const [seed, t, text] = hash.replace(/^#/, "").split("/");
  if (!seed || !t || !text || !Number.isFinite(Number(t))) return undefined;
  try {
    const packed = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(packed, (sign) => sign.charCodeAt(0));
    const written = await through(new DecompressionStream("deflate-raw"), bytes);
    const score = { text: new TextDecoder().decode(written), seed: decodeURIComponent(seed) };
    return { score, t: Number(t) };
  } catch {
    // Cut off by whoever passed it on.
    return undefined;
  }
}

async function through(
  stream: CompressionStream | DecompressionStream,
  bytes: Uint8Array<ArrayBuffer>,
): Promise<Uint8Array> {
  return new Uint8Array(
    await new Response(new Blob([bytes]).stream().pipeThrough(stream)).arrayBuffer(),
  );
}
