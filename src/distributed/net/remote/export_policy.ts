// Defines which actors and methods other machines may call.

import * as z from "zod";
import { notSharedError } from "../errors.ts";
import { ANY_MACHINE, parseSingletonName, SINGLETON_PREFIX } from "../singleton_names.ts";

/** The part of a zod schema that is used here. Public types must not import the bundled zod. */
interface Schema<T = unknown> {
  safeParse(value: unknown):
    | { readonly success: true; readonly data: T }
    | { readonly success: false; readonly error: { readonly issues: readonly SchemaIssue[] } };
}

interface SchemaIssue {
  readonly path: readonly PropertyKey[];
  readonly message: string;
}

export interface RemoteMethod {
  /**
   * The schema of the arguments as they are sent over the network. Two kinds of arguments are
   * replaced before sending. An empty buffer for the reply (see `lent`) is sent as its size. A ref
   * to the calling actor (see `callerIndex`) is sent as `null`.
   */
  readonly args: Schema<unknown[]>;
  /** The schema of the reply, excluding its raw body. Default: any value. */
  readonly answer?: Schema;
  /** `true` requires `tell`, and `either` also allows `ask`. Default: only `ask`. */
  readonly tell?: true | "either";
  /**
   * Returns the name of the actor on whose behalf the call is made. Only that actor's machine may
   * send the call.
   */
  readonly actingFor?: (args: readonly unknown[]) => string;
  /** The index of the argument that is the caller's ref. The receiver gets the caller's proxy. */
  readonly callerIndex?: number;
  /**
   * The index of the argument in which the caller lends an empty buffer for the called actor to
   * fill. The caller gets the buffer back in the reply's `buffer` field. Only the filled part is
   * transmitted.
   */
  readonly lent?: number;
  /** Returns the number of bytes of the `lent` buffer that the method has filled. */
  readonly filled?: (answer: unknown) => number;
  /** The value that replaces the reply `false` while large replies arrive from the other machine. */
  readonly whileReceiving?: true | string;
  /** The entry of `meta` that is carried even if the policy is not `transparent`. */
  readonly metaKey?: string;
}

export interface ExportPolicy {
  readonly prefix: string;
  /** Returns whether `machine` may export an actor with this name. */
  owns(machine: string, name: string): boolean;
  readonly methods: Readonly<Record<string, RemoteMethod>>;
  /** The advice in the error for a method that is not listed. Default: to share the method. */
  readonly adviceIfNotShared?: string;
  /** The name prefix of cluster peers, if any. Their events are forwarded between machines. */
  readonly peers?: string;
  /**
   * Whether remote actors behave exactly like local actors. True for `connectMachines()`, and false
   * for the peers of a file-sharing cluster.
   *
   * If true, calls carry their `meta` and timeout, monitors receive exit reasons, calls by name
   * wait while an actor restarts, and singletons are shared.
   */
  readonly transparent?: boolean;
}

/** The rule for a program's own methods, whose arguments have no schema. */
const ANY_CALL: RemoteMethod = { args: z.array(z.unknown()), tell: "either" };

/** @throws NoSuchMethodError if other machines may not call `method` on the actor `target` */
export function methodOf(
  policy: ExportPolicy,
  method: string,
  target: string | undefined,
): RemoteMethod {
  // Skip the list of allowed methods in two cases. All methods of a singleton are callable. An
  // undefined `target` means that the actor has exited, so the call will fail anyway.
  const acceptsAll = target === undefined || target.startsWith(SINGLETON_PREFIX);
  if (policy.transparent && acceptsAll) return ANY_CALL;
  const rule = Object.hasOwn(policy.methods, method) ? policy.methods[method] : undefined;
  if (rule === undefined) throw notSharedError(method, policy.adviceIfNotShared);
  return rule;
}

/** Returns the entry of `meta` that the method's `metaKey` names, if there is one. */
export function pickMeta(
  { metaKey }: RemoteMethod,
  meta: Readonly<Record<string, string>> | undefined,
): { readonly meta?: Readonly<Record<string, string>> } {
  if (metaKey === undefined || meta?.[metaKey] === undefined) return {};
  return { meta: { [metaKey]: meta[metaKey] } };
}

export function exportPolicyOf({ prefix, methods }: Shared): ExportPolicy {
  return {
    prefix,
    transparent: true,
    owns(machine, name) {
      const singleton = parseSingletonName(name);
      if (singleton !== undefined) return [machine, ANY_MACHINE].includes(singleton.machine);
      return `${name}.`.startsWith(`${prefix}${machine}.`);
    },
    methods: Object.fromEntries(methods.map((method) => [method, ANY_CALL])),
  };
}

/** Selects the actors and methods that other machines may call. */
export interface Shared {
  /**
   * The prefix of the names of shared actors, such as `chat.`. In each name, the prefix must be
   * followed by the name of the actor's machine, such as `chat.north` or `chat.north.lobby`. This
   * prevents one machine from impersonating another.
   */
  readonly prefix: string;
  /** The names of the methods that other machines may call. */
  readonly methods: readonly string[];
}
