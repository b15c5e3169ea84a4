// The types that derive `ask` and `tell` from an actor's methods, and describe which values a
// message can carry.

import type { AnyRef } from "./ref.ts";

// deno-lint-ignore no-explicit-any
type AnyFunction = (...args: any[]) => unknown;

/** A generic type for an actor's methods. Use it if the specific methods are not known. */
// deno-lint-ignore no-explicit-any
export type Protocol = { [method: string]: (...args: any[]) => unknown };

/**
 * A type constraint that requires every property of the actor type `P` to be a method. For a class
 * that has public fields or getters, use {@linkcode MethodsOf}.
 */
// deno-lint-ignore no-explicit-any
export type Methods<P> = { [M in keyof P]: (...args: any[]) => unknown };

/**
 * The methods of `T`, without its fields and getters. Use it to type a ref to an actor that is a
 * class instance, such as `ActorRef<MethodsOf<Cart>>`.
 */
export type MethodsOf<T> = { [M in MethodName<T>]: Extract<T[M], AnyFunction> };

type MethodName<T> = { [K in keyof T]-?: T[K] extends AnyFunction ? K : never }[keyof T];

/** Built-in objects that keep their type in a message. */
type Native =
  | Date
  | RegExp
  | Error
  | ArrayBuffer
  | SharedArrayBuffer
  | ArrayBufferView;

/** Matches Node's `Buffer` without depending on `@types/node`. */
type NodeBuffer = Uint8Array & { readBigUInt64BE(offset?: number): bigint };

/** Primitives, including branded ones. */
type Plain = string | number | bigint | boolean | null | undefined;

/**
 * Data whose type stays the same when it is sent in a message. `Wire` checks for this type first,
 * so that TypeScript does not have to expand recursive data types.
 */
type PlainData = Plain | readonly PlainData[] | { readonly [key: string]: PlainData };

/** Values that a message cannot carry. */
type Unsendable =
  | ((...args: never[]) => unknown)
  | symbol
  | WeakMap<object, unknown>
  | WeakSet<object>
  | Promise<unknown>
  | AbortSignal;

declare const unsendable: unique symbol;

/**
 * Appears in a type error if a method's argument or result cannot be sent in a message. Functions,
 * symbols, promises, abort signals and weak collections cannot be sent. Send plain data or an actor
 * ref instead.
 */
export interface CannotBeSentInAMessage {
  /** Exists only at compile time, so that no value has this type. */
  readonly [unsendable]: true;
}

/**
 * The type of `T` after it has been sent in a message. Functions, symbols, promises, abort signals
 * and weak collections cannot be sent, so their types are replaced with the `Invalid` type
 * parameter.
 *
 * A class instance arrives as a plain object with its own public fields. TypeScript cannot
 * distinguish a getter from a field, so a getter remains in the type although its value is
 * `undefined` in the received object.
 */
export type Wire<T, Invalid = never> = T extends AnyRef | PlainData ? T
  : T extends NodeBuffer ? T
  // Any other subclass arrives as a plain `Uint8Array`.
  : T extends Uint8Array<infer B extends ArrayBufferLike> ? Uint8Array<B>
  : T extends Native ? T
  : T extends Map<infer K, infer V> ? Map<Wire<K, Invalid>, Wire<V, Invalid>>
  : T extends ReadonlyMap<infer K, infer V> ? ReadonlyMap<Wire<K, Invalid>, Wire<V, Invalid>>
  : T extends Set<infer V> ? Set<Wire<V, Invalid>>
  : T extends ReadonlySet<infer V> ? ReadonlySet<Wire<V, Invalid>>
  : T extends Unsendable ? Invalid
  : T extends readonly unknown[] ? WireArray<T, Invalid>
  : T extends object ? WireFields<T, Invalid>
  : T;

/**
 * The type of an array or tuple after it has been sent in a message: applies {@linkcode Wire} to
 * each item. Only tuples use a mapped type, because TypeScript expands mapped types eagerly. Plain
 * arrays use the `X[]` syntax, which TypeScript expands lazily.
 */
type WireArray<T extends readonly unknown[], Invalid> = "0" extends keyof T ? WireFields<T, Invalid>
  : T[number][] extends T ? T extends unknown[] ? Wire<T[number], Invalid>[]
    : readonly Wire<T[number], Invalid>[]
  : WireFields<T, Invalid>;

type WireFields<T, Invalid> = { [K in keyof T]: Wire<T[K], Invalid> };

type WireArgs<A extends readonly unknown[]> = {
  [I in keyof A]: Wire<A[I], CannotBeSentInAMessage>;
};

/** The type that the caller receives for a method's result or a streamed item of type `R`. */
type WireResult<R> = [R] extends [never] ? never
  : [Wire<R>] extends [never] ? CannotBeSentInAMessage
  : Wire<R>;

/**
 * The type that a caller receives if a method returns `R`. An async iterable arrives as an async
 * generator of its items.
 */
export type Answer<R> = [R] extends [never] ? never
  : [Wire<R>] extends [never] ? CannotBeSentInAMessage
  : R extends AsyncIterable<infer T> ? AsyncGenerator<WireResult<T>, void, void>
  : Wire<R>;

declare const asked: unique symbol;

/**
 * Overrides the signature that a method has on `ref.ask` with `F`. To keep the type parameters of a
 * generic method on `ref.ask`, declare the method's type as an intersection with `AskedAs<F>`.
 */
export type AskedAs<F> = { readonly [asked]: F };

/** The type of `ref.ask`: each method of `P` returns a promise for its result. */
export type Ask<P extends Methods<P>> = {
  readonly [M in keyof P]: P[M] extends AskedAs<infer F> ? F : Question<P[M]>;
};

type Question<F extends AnyFunction> = (
  ...args: WireArgs<Parameters<F>>
) => Promise<Answer<Awaited<ReturnType<F>>>>;

/** The type of `ref.tell`: each method of `P` sends a message and returns nothing. */
export type Tell<P extends Methods<P>> = {
  readonly [M in keyof P]: (...args: WireArgs<Parameters<P[M]>>) => void;
};

/**
 * The type of `ref.send`: each method of `P` stores a message for a durable key. The arguments must
 * be JSON of at most 4 MiB.
 *
 * In a transaction, the message is saved with the other changes, so no `await` is needed. A target
 * outside the sender's database fails the transaction with a `TransactionError`. So does a ref that
 * is not from the key's `ctx`, and a key's own ref throws that error outside the key's transactions.
 * In other code, the promise resolves when the message is stored, and rejects like an ask.
 *
 * The receiver's changes take effect exactly once, and in the order of one sender's messages. After
 * a crash or an error, its method can run again, so call other services in a job.
 */
export type Send<P extends Methods<P>> = {
  readonly [M in keyof P]: (...args: WireArgs<Parameters<P[M]>>) => Promise<void>;
};
