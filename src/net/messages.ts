import * as z from "zod";
import { NetworkError } from "./errors.ts";
import type { Known } from "./roster.ts";
import { MOST_MACHINES } from "./roster.ts";

/** An actor that a machine lets others call: the id of this life of it, and its name. */
export interface Offered {
  readonly id: string;
  readonly name: string;
}

/** An event of an actor on the other machine. */
export interface News {
  readonly kind: string;
  readonly data: Readonly<Record<string, unknown>>;
}

/** How a machine introduces itself, before anything else. */
export interface Introduction {
  readonly k: "machine";
  /** Small letters, digits and dashes, 63 at most. */
  readonly name: string;
  /** Drawn when the network was founded; absent where a machine has yet to learn it. */
  readonly network?: string | undefined;
  /** Another text at each start of it; a later start has one that sorts later. */
  readonly life?: string | undefined;
  /** The settings that it must have in common with all others, in words. */
  readonly terms: string;
  /** Where it can be reached, as `host:port`. */
  readonly addresses: readonly string[];
  /** Whether another machine has let it in since it was started. */
  readonly settled: boolean;
  /** Whether it would give up its network for another. */
  readonly yields: boolean;
  /** It has just joined, and was left alone before it had peers. */
  readonly empty?: boolean | undefined;
  /** The machines that it has been with. */
  readonly knows: readonly string[];
  /** How many machines its network has ever had. */
  readonly had: number;
  readonly offers: readonly Offered[];
  /** The last news of its actors. */
  readonly news: readonly News[];
}

/** A call of a method. */
export interface Call {
  readonly k: "tell" | "ask";
  /** The number of the question; 0 for what nobody answers. */
  readonly n: number;
  /** The id of whom it is for. */
  readonly to: string;
  /** The name of the actor that it is from; absent where nobody of that machine's actors asked. */
  readonly from?: string | undefined;
  readonly method: string;
  readonly args: readonly unknown[];
}

/** All that machines say to each other once they have shown that they may. */
export type Message =
  | Introduction
  | Call
  | ({ readonly k: "here" } & Offered)
  | ({ readonly k: "news" } & News)
  | { readonly k: "refused"; readonly problem: string; readonly why: string }
  | { readonly k: "gone"; readonly id: string }
  /** Much was sent to the actor `id`: `room` is the answer, once it has some. */
  | { readonly k: "crowded" | "room"; readonly id: string }
  | { readonly k: "answer"; readonly n: number; readonly value?: unknown }
  | { readonly k: "failed"; readonly n: number; readonly error: Error }
  | { readonly k: "cancel"; readonly n: number }
  /** Signs of life: one that nobody has asked for, the question, and its answer. */
  | { readonly k: "alive" }
  | { readonly k: "ping" }
  | { readonly k: "pong" }
  /** The other one may join, as far as this one is concerned; with all of the roster. */
  | { readonly k: "welcome"; readonly known: Known }
  /** What has changed in the roster. */
  | { readonly k: "known"; readonly known: Known }
  /** The machines that the sender has a direct connection to. */
  | { readonly k: "sees"; readonly names: readonly string[] }
  /** Another connection takes the place of this one. */
  | { readonly k: "replaced" }
  /** The machine ends; `done`: nobody needs to wait for it. */
  | { readonly k: "bye"; readonly done: boolean };

/** Characters of a name or an id that crosses. */
export const LONGEST_NAME = 512;

const text = z.string().min(1).max(LONGEST_NAME);
const count = z.number().int().nonnegative();
const offered = { id: text, name: text };
const epoch = count.max(2 ** 32);
/** The fields of events that machines tell each other. All others are left out: threads and causes mean nothing elsewhere. */
const NEWS = {
  "peer.up": z.object({ peer: text }),
  "peer.down": z.object({ peer: text }),
  "peer.role": z.object({
    peer: text,
    role: z.string().regex(/^[a-z_]{1,32}$/),
    epoch,
    tracker: text.nullish(),
  }),
  "election.win": z.object({ peer: text, epoch, tally: z.array(text).max(10_000), quorum: count }),
};
/** An object with one of them, and `more`. */
const newsWith = <M extends z.ZodRawShape>(more: M) =>
  z.discriminatedUnion("kind", [
    z.strictObject({ ...more, kind: z.literal("peer.up"), data: NEWS["peer.up"] }),
    z.strictObject({ ...more, kind: z.literal("peer.down"), data: NEWS["peer.down"] }),
    z.strictObject({ ...more, kind: z.literal("peer.role"), data: NEWS["peer.role"] }),
    z.strictObject({ ...more, kind: z.literal("election.win"), data: NEWS["election.win"] }),
  ]);
const call = {
  n: count,
  to: text,
  from: text.optional(),
  // What is wrong with these ends the call, not the connection.
  method: z.string(),
  args: z.array(z.unknown()),
};
const name = z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/);
const names = z.array(name).max(MOST_MACHINES);
const addresses = z.array(text).max(16);
const version = count.max(2 ** 48);

/** The form of a roster, as it travels and as it is kept. */
export const KNOWN: z.ZodType<Known> = z.object({
  cards: z.array(
    z.object({ name, key: text, network: text, addresses, version, left: z.boolean() }),
  )
    .max(MOST_MACHINES),
  bans: z.array(z.object({ name, key: text.optional(), version })).max(2 * MOST_MACHINES),
});

const MESSAGE: z.ZodType<Message> = z.discriminatedUnion("k", [
  z.strictObject({
    k: z.literal("machine"),
    name,
    network: text.optional(),
    life: text.optional(),
    terms: text,
    addresses,
    settled: z.boolean(),
    yields: z.boolean(),
    empty: z.boolean().optional(),
    knows: names,
    had: count,
    offers: z.array(z.strictObject(offered)).max(10_000),
    news: z.array(newsWith({})).max(100_000),
  }),
  z.strictObject({ k: z.literal("refused"), problem: text, why: z.string().max(2_000) }),
  z.strictObject({ k: z.literal("here"), ...offered }),
  z.strictObject({ k: z.literal("gone"), id: text }),
  z.strictObject({ k: z.literal("crowded"), id: text }),
  z.strictObject({ k: z.literal("room"), id: text }),
  z.strictObject({ k: z.literal("tell"), ...call }),
  z.strictObject({ k: z.literal("ask"), ...call }),
  z.strictObject({ k: z.literal("answer"), n: count, value: z.unknown() }),
  z.strictObject({ k: z.literal("failed"), n: count, error: z.instanceof(Error) }),
  z.strictObject({ k: z.literal("cancel"), n: count }),
  newsWith({ k: z.literal("news") }),
  z.strictObject({ k: z.literal("alive") }),
  z.strictObject({ k: z.literal("ping") }),
  z.strictObject({ k: z.literal("pong") }),
  z.strictObject({ k: z.literal("welcome"), known: KNOWN }),
  z.strictObject({ k: z.literal("known"), known: KNOWN }),
  z.strictObject({ k: z.literal("sees"), names }),
  z.strictObject({ k: z.literal("replaced") }),
  z.strictObject({ k: z.literal("bye"), done: z.boolean() }),
]);

const isText = (value: unknown): boolean =>
  typeof value === "string" && value.length > 0 && value.length <= LONGEST_NAME;

/**
 * Whether `value` is one of those that most messages are: calls and answers. Takes a tenth of the time of {@linkcode MESSAGE}, which decides
 * whatever this does not know.
 */
function isFrequent(value: unknown): value is Message {
  if (typeof value !== "object" || value === null) return false;
  // What is read here is its own, then, and no more than what is read is there.
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  const { k, n, to, from, method, args } = value as Partial<Call>;
  if (!Number.isSafeInteger(n) || (n as number) < 0) return false;
  const keys = Object.keys(value).length;
  if (k as string === "answer") return keys === 3 && Object.hasOwn(value, "value");
  return (k === "ask" || k === "tell") && keys === (from === undefined ? 5 : 6) &&
    isText(to) && isText(method) && (from === undefined || isText(from)) &&
    Array.isArray(args);
}

/** @throws NetworkError if `value` is no message */
export function readMessage(value: unknown): Message {
  if (isFrequent(value)) return value;
  return readBySchema(value);
}

/** The same for messages of all kinds. @throws NetworkError */
export function readBySchema(value: unknown): Message {
  const read = MESSAGE.safeParse(value);
  if (read.success) return read.data;
  const [issue] = read.error.issues;
  const where = issue?.path.join(".") || "it";
  throw new NetworkError("protocol", `A message makes no sense: ${where}: ${issue?.message}`);
}
