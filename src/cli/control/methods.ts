// The table of control socket methods, with the name, parameters and implementing member of each.
// The server, the client and the table in docs/reference/control_socket.md are derived from it.

import type { Machines, PeerHandle, PeerView } from "../../p2p/cluster/api.ts";
import {
  PEER_REQUESTS,
  type PeerRequestName,
  type Signature,
} from "../../p2p/cluster/peers/peer_requests.ts";
import type { FaultCommands } from "../faults/fault_commands.ts";
import { unlessAborted } from "../waiting.ts";
import {
  type CallOptions,
  NoMethod,
  type Params,
  type RpcCallContext,
} from "../../actors/control/connection.ts";
import type { EventFilter, WireEvent } from "../../actors/control/event_wire.ts";
import { checkParams, type ParamTypes } from "../../actors/control/params.ts";
import type { CliCluster, ClusterInfo, RegistryReader } from "./cli_cluster.ts";

/** The control socket's own methods: the handshake, event subscriptions and shutdown. */
export interface SocketMembers {
  hello(): ClusterInfo;
  subscribe(options: EventFilter & { readonly subscription?: number; readonly last: number }): {
    readonly subscription: number;
    readonly past: readonly WireEvent[];
    readonly view: readonly PeerView[];
  };
  unsubscribe(subscription: number): boolean;
  down(): void;
}

/** The objects, such as the cluster, whose methods a client can call through the control socket. */
interface MethodOwners {
  readonly socket: SocketMembers;
  readonly cluster: Pick<
    CliCluster,
    "view" | "inspect" | "tracker" | "restart" | "addVoter" | "removeVoter" | "forceVoters"
  >;
  readonly registry: RegistryReader;
  readonly machines: Machines;
  readonly faultCommands: FaultCommands;
  readonly peer: Pick<PeerHandle, PeerRequestName>;
}

/** The objects to which the server dispatches requests. */
export interface DispatchTargets {
  readonly socket: SocketMembers;
  readonly cluster: CliCluster;
  readonly faultCommands: FaultCommands;
}

/**
 * One method of the control socket. Its named JSON-RPC parameters map to the arguments and options
 * of the function that implements it.
 */
interface Method extends Signature {
  readonly name: string;
  /** The parameters are passed to the implementation as one object, without validation. */
  readonly skipsValidation?: true;
  /** If present, receives the validated parameters instead of the cluster's own function. */
  serve?(served: DispatchTargets, params: Params, call: RpcCallContext): unknown;
}

const PEER: ParamTypes = { peer: "text" };
const LASTING: ParamTypes = { forMs: "number?" };
const CRASHING: ParamTypes = { hold: "flag", ...LASTING };

const PEER_METHODS = Object.fromEntries(
  Object.entries(PEER_REQUESTS).map((
    [member, row],
  ) => [member, { ...row, name: `peer.${member}`, description: asSentence(row.description) }]),
) as Record<keyof MethodOwners["peer"], Method>;

/** The mapped type causes a compile error if a method of `MethodOwners` has no entry here. */
const TABLE: {
  readonly [O in keyof MethodOwners]: Readonly<Record<keyof MethodOwners[O], Method>>;
} = {
  socket: {
    hello: {
      name: "hello",
      description: "Returns the cluster's name, process ID, seed, folders and peers.",
    },
    subscribe: {
      name: "subscribe",
      description:
        "Subscribes to the events that match `kinds` and `peers`. The reply contains the most recent matching events, up to the number in `last`. Each later event arrives as an `event` notification. Set `subscription` to choose the subscription's ID.",
      options: { subscription: "number?", kinds: "texts", peers: "texts", last: "number" },
    },
    unsubscribe: {
      name: "unsubscribe",
      description: "Cancels an event subscription.",
      args: { subscription: "number" },
    },
    down: { name: "down", description: "Shuts down the cluster." },
  },
  cluster: {
    view: { name: "view", description: "Returns every peer with its role, epoch and tracker." },
    inspect: { name: "inspect", description: "Returns the supervision tree and the threads." },
    tracker: {
      name: "tracker",
      description:
        "Waits until the running peers agree on a tracker. Peers that an injected fault cuts off count only if `all` is set. If `above` is set, also waits until the tracker's epoch is greater than `above`.",
      options: { above: "number?", all: "flag", timeoutMs: "number?" },
      serve: ({ cluster }, { timeoutMs, ...rest }, { signal }) =>
        cluster.tracker({
          ...rest,
          signal,
          ...typeof timeoutMs === "number" && { timeout: timeoutMs },
        }),
    },
    restart: { name: "restart", description: "Restarts a peer.", args: PEER },
    addVoter: { name: "voters.add", description: "Adds a peer to the voter set.", args: PEER },
    removeVoter: {
      name: "voters.remove",
      description: "Removes a peer from the voter set.",
      args: PEER,
    },
    forceVoters: {
      name: "voters.force",
      description: "Forces a new voter set after the quorum is lost. `unsafe` must be `true`.",
      options: { unsafe: "flag" },
    },
  },
  registry: {
    list: {
      name: "names",
      description: "Lists the names in the registry.",
      options: { prefix: "text?" },
      async serve({ cluster }, { prefix = "" }) {
        const names = await cluster.registry.list({ prefix: String(prefix) });
        return names.map(({ name, ref, meta }) => ({ name, ref: { id: ref.id }, meta }));
      },
    },
  },
  machines: {
    list: { name: "machines", description: "Lists the machines in the network." },
    forget: {
      name: "machines.forget",
      description: "Bans a machine from the network.",
      args: { machine: "text" },
    },
    admit: {
      name: "machines.admit",
      description: "Allows a banned machine to rejoin.",
      args: { machine: "text" },
    },
  },
  faultCommands: {
    carryOut: {
      name: "fault",
      description:
        "Injects any fault immediately. Describe the fault with the same keys as in a [scenario file](scenarios.md), such as `do`, `who` and `for`. Omit the `at` key.",
      skipsValidation: true,
    },
    crash: {
      name: "crash",
      description: "Crashes a peer.",
      args: { ...PEER, how: "text?" },
      options: CRASHING,
    },
    crashRegistry: {
      name: "crash.registry",
      description: "Crashes the registry.",
      options: CRASHING,
    },
    stop: {
      name: "stop",
      description: "Stops a peer gracefully. Stopping the last peer shuts down the cluster.",
      args: PEER,
      async serve({ faultCommands, socket }, { peer }) {
        const isEmpty = await faultCommands.stop(String(peer));
        // Defer the shutdown, so that the caller receives the reply before the connection closes.
        if (isEmpty) setTimeout(() => socket.down(), 0);
        return isEmpty;
      },
    },
    partition: {
      name: "fault.partition",
      description: "Creates a network partition between groups of peers.",
      args: { groups: "groups" },
      options: { oneWay: "flag", ...LASTING },
    },
    link: {
      name: "fault.link",
      description:
        "Delays, drops, duplicates, reorders or blocks messages from one peer to another.",
      args: { from: "text", to: "text", fault: "object" },
      options: LASTING,
    },
    pause: { name: "fault.pause", description: "Pauses a peer.", args: PEER, options: LASTING },
    slow: {
      name: "fault.slow",
      description: "Slows down a peer by adding `ms` milliseconds to everything it does.",
      args: { ...PEER, ms: "number" },
      options: LASTING,
    },
    timers: {
      name: "fault.timers",
      description:
        "Makes election timers expire together (`how` is `align`) or far apart (`spread`).",
      args: { how: "text", peers: "texts" },
    },
    end: {
      name: "fault.end",
      description: "Removes the active faults with these IDs from `fault.active`.",
      args: { ids: "texts" },
    },
    heal: { name: "fault.heal", description: "Removes all active faults." },
    active: { name: "fault.active", description: "Lists the active faults." },
  },
  peer: {
    ...PEER_METHODS,
    election: {
      ...PEER_METHODS.election,
      serve: ({ cluster }, { peer, win }, { signal }) =>
        cluster.peer(String(peer)).election({ win: win === true, signal }),
    },
    limit: {
      ...PEER_METHODS.limit,
      description: `${PEER_METHODS.limit.description} The value \`null\` removes a limit.`,
      serve: ({ cluster }, { peer, limits }) =>
        cluster.peer(String(peer)).limit(Object.fromEntries(
          // JSON has no `Infinity`, and writes it as `null`.
          Object.entries(limits as object).map(([name, value]) => [name, value ?? Infinity]),
        )),
    },
  },
};

function asSentence(text: string): string {
  return text.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, ".");
}

/** A method with its complete parameter list, and the object and member that implement it. */
interface ListedMethod extends Method {
  readonly owner: keyof MethodOwners;
  readonly member: string;
  readonly params: ParamTypes;
}

/** All methods of the control socket, by name. */
export const METHODS: ReadonlyMap<string, ListedMethod> = new Map(
  (Object.keys(TABLE) as (keyof MethodOwners)[]).flatMap((owner) =>
    Object.entries<Method>(TABLE[owner]).map(([member, method]) => {
      const params = { ...owner === "peer" && PEER, ...method.args, ...method.options };
      return [method.name, { ...method, owner, member, params }] as const;
    })
  ),
);

/**
 * Handles a request on the server: validates the parameters of the method `name` and calls its
 * implementation. Rejects early if the caller cancels.
 *
 * @throws NoMethod if the method is unknown, or InvalidOptionError if a parameter is invalid
 */
export function dispatchRequest(
  name: string,
  served: DispatchTargets,
  given: Params,
  call: RpcCallContext,
): unknown {
  const method = METHODS.get(name);
  if (method === undefined) throw new NoMethod(name);
  const params = method.skipsValidation ? given : checkParams(method.params, given);
  const result = method.serve === undefined
    ? callMember(method, served, params, call)
    : method.serve(served, params, call);
  return result instanceof Promise ? unlessAborted(result, call.signal) : result;
}

/** Converts the named parameters to positional arguments and an options object. */
function callMember(
  method: ListedMethod,
  served: DispatchTargets,
  params: Params,
  call: RpcCallContext,
): unknown {
  const {
    owner,
    member,
    args = {},
    options,
    skipsValidation,
    reportsProgress,
  } = method;
  let object: object;
  if (owner === "peer") object = served.cluster.peer(String(params["peer"]));
  else if (owner === "machines" || owner === "registry") object = served.cluster[owner];
  else object = served[owner];
  const values = skipsValidation ? [params] : Object.keys(args).map((name) => params[name]);
  if (options !== undefined) {
    values.push({
      ...Object.fromEntries(Object.entries(params).filter(([name]) => name in options)),
      ...reportsProgress && { signal: call.signal, onProgress: call.progress },
    });
  }
  return Reflect.apply(Reflect.get(object, member), object, values);
}

export type SocketCall = (
  method: string,
  params?: Params,
  options?: CallOptions,
) => Promise<unknown>;

/** The methods of an object that the control socket exposes, each returning a promise. */
export type Remote<O extends keyof MethodOwners> = {
  readonly [M in keyof MethodOwners[O]]: MethodOwners[O][M] extends (...args: infer A) => infer R
    ? (...args: A) => Promise<Awaited<R>>
    : never;
};

/** Each method of the proxy sends a request over the socket. */
export function createRemoteProxy<O extends keyof MethodOwners>(
  owner: O,
  sendRequest: SocketCall,
): Remote<O> {
  const members = Object.entries<Method>(TABLE[owner]).map((
    [member, method],
  ) => [member, async (...values: unknown[]) => {
    const args = Object.entries(method.args ?? {});
    const { signal, onProgress, ...options } = (values[args.length] ?? {}) as CallOptions & Params;
    const params: Record<string, unknown> = { ...options };
    for (const [name, value] of Object.entries(method.defaults ?? {})) params[name] ??= value;
    // Callers may identify a peer by number, but the protocol requires a string.
    args.forEach(([name], at) => params[name] = name === "peer" ? String(values[at]) : values[at]);
    return await sendRequest(method.name, params, { signal, onProgress }) ?? undefined;
  }]);
  return Object.fromEntries(members);
}
