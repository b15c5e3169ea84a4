import { decodeError, encodeError } from "../actor/error_codec.ts";
import { isRef } from "../actor/make_ref.ts";
import { isNameRef } from "../actor/name_refs.ts";
import { RemoteStream } from "../actor/remote_stream.ts";
import { NetworkError } from "./errors.ts";
import type { Message } from "./messages.ts";
import { readMessage } from "./messages.ts";

/** The part that is used of the library for CBOR (RFC 8949), which is loaded only where machines are connected. */
export type Cbor = Pick<typeof import("cborg"), "encode" | "decode" | "Token" | "Type">;

/** Its part for patterns, maps and sets. */
export type CborTags = Pick<
  typeof import("cborg/taglib"),
  "regExpEncoder" | "regExpDecoder" | "mapEncoder" | "mapDecoder" | "setEncoder" | "setDecoder"
>;

/** Numbers of their tags, as registered. */
const [SET_TAG, MAP_TAG, REGEXP_TAG] = [258, 259, 21_066];

/** Of our own, from those that nobody has registered. */
const [ERROR_TAG, BIGINT_TAG, DATE_TAG, BUFFER_TAG] = [7_411, 7_412, 7_413, 7_414];

/** Digits of a bigint: to read one takes the square of their number. */
const MOST_DIGITS = 10_000;
/** Levels of values in values: the other machine must have the stack to read what this one could write. */
const DEEPEST = 200;
/** Half of a pair of UTF-16, which UTF-8 has no bytes for. */
const HALF_SIGN = /\p{Surrogate}/u;

/** Views of numbers, which would arrive as bytes. */
const NUMBERS: readonly string[] = [
  ...["Int8Array", "Uint8ClampedArray", "Int16Array", "Uint16Array", "Int32Array", "Uint32Array"],
  ...["Float32Array", "Float64Array", "BigInt64Array", "BigUint64Array", "DataView"],
];

/** The values that one lies in, as the library keeps them. */
interface Around {
  readonly parent: Around | undefined;
}

/** Lets the library go on with a value that holds others. @throws TypeError */
function checkDepth(_value: unknown, _type: string, _options: unknown, around?: Around): null {
  for (let depth = 1; around !== undefined; around = around.parent) {
    if (++depth > DEEPEST) throw new TypeError(`it is nested more than ${DEEPEST} levels deep`);
  }
  return null;
}

/** Refuses what would arrive as a plain object, and be none between threads. @throws TypeError */
function checkObject(value: object, type: string, options: unknown, around?: Around): null {
  if (isRef(value) || isNameRef(value)) throw new TypeError("a ref stays on its machine");
  if (value instanceof RemoteStream) throw new TypeError("a stream stays on its machine");
  const kind = Object.prototype.toString.call(value).slice(8, -1);
  if (kind !== "Object") throw new TypeError(`a ${kind} stays on its machine`);
  return checkDepth(value, type, options, around);
}

/** @throws TypeError */
function checkText(text: string): null {
  if (HALF_SIGN.test(text)) throw new TypeError("a text has half of a surrogate pair");
  return null;
}

/** Messages as bytes: CBOR, which every runtime reads alike and which runs no code. */
export class Packing {
  readonly #cbor: Cbor;
  readonly #encodings: Parameters<Cbor["encode"]>[1];
  readonly #decodings: Parameters<Cbor["decode"]>[1];

  constructor(cbor: Cbor, tags: CborTags) {
    this.#cbor = cbor;
    const { Token, Type } = cbor;
    const tagged = <T>(tag: number, content: T) => [new Token(Type.tag, tag), content];
    this.#encodings = {
      // The library would sort the entries of maps and objects.
      mapSorter: undefined as never,
      typeEncoders: {
        Object: checkObject,
        Array: checkDepth,
        string: checkText,
        ...Object.fromEntries(NUMBERS.map((kind) => [kind, () => {
          throw new TypeError(`a ${kind} stays on its machine: send a list, or a Uint8Array`);
        }])),
        number: (value: number) => Object.is(value, -0) ? new Token(Type.float, value) : null,
        // As text: a small one would come back as a number.
        bigint: (value: bigint) => {
          const digits = String(value);
          if (digits.length <= MOST_DIGITS) {
            return tagged(BIGINT_TAG, new Token(Type.string, digits));
          }
          throw new TypeError(`a bigint has more than ${MOST_DIGITS} digits`);
        },
        // In milliseconds: the registered tag has seconds, by which some dates come back a millisecond early.
        Date: (date: Date) => tagged(DATE_TAG, new Token(Type.float, date.getTime())),
        ArrayBuffer: (buffer: ArrayBuffer) =>
          tagged(BUFFER_TAG, new Token(Type.bytes, new Uint8Array(buffer))),
        RegExp: (pattern: RegExp) => checkText(pattern.source) ?? tags.regExpEncoder(pattern),
        Map: (...all) => checkDepth(...all) ?? tags.mapEncoder(...all),
        Set: (...all) => checkDepth(...all) ?? tags.setEncoder(...all),
        Error: (error: Error) => tagged(ERROR_TAG, new Token(Type.bytes, this.#error(error))),
      },
    };
    this.#decodings = {
      rejectDuplicateMapKeys: true,
      tags: {
        [DATE_TAG]: (content) => new Date(Number(content())),
        [BUFFER_TAG]: (content) => this.#readBuffer(content()),
        [REGEXP_TAG]: tags.regExpDecoder,
        [MAP_TAG]: tags.mapDecoder,
        [SET_TAG]: tags.setDecoder,
        [BIGINT_TAG]: (content) => this.#readBigInt(content()),
        [ERROR_TAG]: (content) => this.#readError(content()),
      },
    };
  }

  /** @throws if there is anything in it that does not cross, as a function */
  pack(message: Message): Uint8Array {
    return this.#cbor.encode(message, this.#encodings);
  }

  /** @throws NetworkError if `bytes` are no message */
  unpack(bytes: Uint8Array): Message {
    return readMessage(this.#decode(bytes));
  }

  #decode(bytes: Uint8Array): unknown {
    try {
      return this.#cbor.decode(bytes, this.#decodings);
    } catch (cause) {
      throw new NetworkError("protocol", "A message came that cannot be read", { cause });
    }
  }

  /** An error without its stack, which tells of this machine, and without fields that cannot be packed. */
  #error(error: Error): Uint8Array {
    const encoded = encodeError(error, (read) => {
      try {
        const value = read();
        this.#cbor.encode(value, this.#encodings);
        return { value };
      } catch {
        return undefined;
      }
    });
    return this.#cbor.encode({ ...encoded, stack: "" }, this.#encodings);
  }

  #readBigInt(content: unknown): bigint {
    if (typeof content === "string" && content.length <= MOST_DIGITS) return BigInt(content);
    throw new NetworkError("protocol", "A number came that is none");
  }

  #readBuffer(content: unknown): ArrayBuffer {
    if (content instanceof Uint8Array) return new Uint8Array(content).buffer;
    throw new NetworkError("protocol", "A buffer came that is none");
  }

  #readError(content: unknown): Error {
    const read = content instanceof Uint8Array ? this.#decode(content) : undefined;
    const { classes, name, message, fields } = (read ?? {}) as Readonly<Record<string, unknown>>;
    const isText = (value: unknown): boolean => typeof value === "string";
    if (
      !Array.isArray(classes) || !classes.every(isText) || !isText(name) || !isText(message) ||
      typeof fields !== "object" || fields === null
    ) throw new NetworkError("protocol", "An error came that is none");
    const tagged = { classes, name, message, stack: `${name}: ${message}`, fields };
    return decodeError(tagged, (made) => made, (part) => part);
  }
}
