// Implements `navigator.locks` for the threads of one world. A thread loses its locks when it exits.

import type { SimulatedEnvironment } from "../../ambient.ts";
import { type Fn, patchFunctions } from "./patch.ts";
import { nextEvent } from "./time.ts";

interface LockOptions {
  readonly mode?: string;
  readonly ifAvailable?: boolean;
  readonly steal?: boolean;
  readonly signal?: AbortSignal;
}

interface LockRequest {
  readonly name: string;
  readonly mode: string;
  readonly clientId: string;
  grant(): void;
  reject(error: unknown): void;
}

class WorldLocks {
  readonly held = new Set<LockRequest>();
  /** Oldest first. */
  readonly pending = new Set<LockRequest>();

  /** Returns whether neither a held lock nor an earlier request blocks `request`. */
  isGrantable(request: LockRequest): boolean {
    const { name, mode } = request;
    const first = this.pending.values().find((other) => other.name === name) ?? request;
    const conflicts = (other: LockRequest): boolean =>
      other.name === name && (mode === "exclusive" || other.mode === "exclusive");
    return first === request && !this.held.values().some(conflicts);
  }

  add(request: LockRequest): void {
    this.pending.add(request);
    this.#grantPending();
  }

  steal(request: LockRequest): void {
    for (const holder of this.held.values().filter(({ name }) => name === request.name)) {
      this.held.delete(holder);
      holder.reject(new DOMException("The lock was stolen", "AbortError"));
    }
    this.held.add(request);
    request.grant();
  }

  /** Releases a lock, or withdraws a request. */
  remove(request: LockRequest): void {
    this.held.delete(request);
    this.pending.delete(request);
    this.#grantPending();
  }

  #grantPending(): void {
    for (const request of this.pending) {
      if (!this.isGrantable(request)) continue;
      this.pending.delete(request);
      this.held.add(request);
      request.grant();
    }
  }
}

const locksByWorld = new WeakMap<object, WorldLocks>();

function getLocks({ world }: SimulatedEnvironment): WorldLocks {
  return locksByWorld.getOrInsertComputed(world, () => new WorldLocks());
}

function requestLock(
  environment: SimulatedEnvironment,
  name: string,
  { mode = "exclusive", ifAvailable, steal, signal }: LockOptions,
  callback: Fn,
): Promise<unknown> {
  const locks = getLocks(environment);
  const { promise: outcome, resolve, reject } = Promise.withResolvers();
  const { promise: granted, resolve: grant } = Promise.withResolvers<void>();
  const request = { name, mode, clientId: environment.threadName, grant, reject };
  if (ifAvailable && !locks.isGrantable(request)) {
    return nextEvent(environment).then(() => callback(null));
  }
  const abort = (): void => {
    locks.remove(request);
    reject(signal!.reason);
  };
  async function hold(): Promise<unknown> {
    using _exit = environment.onExit(() => locks.remove(request));
    await granted;
    await nextEvent(environment);
    signal?.throwIfAborted();
    signal?.removeEventListener("abort", abort);
    try {
      return await callback(Object.freeze({ name, mode }));
    } finally {
      locks.remove(request);
    }
  }
  signal?.addEventListener("abort", abort, { once: true });
  if (steal) locks.steal(request);
  else locks.add(request);
  hold().then(resolve, reject);
  return outcome;
}

/** Returns whether the real function would accept the arguments and go on to request the lock. */
function isValid(name: string, options: LockOptions, callback: unknown): boolean {
  const { mode = "exclusive", ifAvailable, steal, signal } = options;
  const hasValidMode = mode === "exclusive" || mode === "shared" && !steal;
  const hasValidSignal = signal === undefined ||
    signal instanceof AbortSignal && !signal.aborted && !steal && !ifAvailable;
  return typeof callback === "function" && !name.startsWith("-") && hasValidMode &&
    hasValidSignal && !(steal && ifAvailable);
}

export function patchLocks(): void {
  const { locks } = Object(Reflect.get(globalThis, "navigator"));
  patchFunctions(locks && Object.getPrototypeOf(locks), {
    request({ environment, real }, name, ...rest) {
      const [options, callback] = rest.length > 1 ? [rest[0] ?? {}, rest[1]] : [{}, rest[0]];
      if (!isValid(String(name), options, callback)) return real();
      return requestLock(environment, String(name), options, callback);
    },
    async query({ environment }) {
      const { held, pending } = getLocks(environment);
      const describe = ({ name, mode, clientId }: LockRequest): object => ({
        name,
        mode,
        clientId,
      });
      const snapshot = { held: Array.from(held, describe), pending: Array.from(pending, describe) };
      await nextEvent(environment);
      return snapshot;
    },
  });
}
