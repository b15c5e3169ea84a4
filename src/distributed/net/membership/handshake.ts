// The handshake at the start of a session, in which two machines admit or reject each other.

import { type Clock, toError } from "../../../actors/mod.ts";
import { MachineSession, type Prove, type SessionListener } from "./session.ts";
import { type Link, MAX_HEAD_BYTES } from "../transport/transport.ts";
import { NetworkError, type NetworkProblem } from "../errors.ts";
import type { Introduction, Message, MessageCodec } from "../messages.ts";
import type { RefusedMachine } from "../gateway_api.ts";
import type { MemberRecord } from "./roster.ts";

const HANDSHAKE_TIMEOUT_MS = 30_000;

/** The limit before a machine is admitted. It includes the names of all its exported actors. */
const MAX_HANDSHAKE_BYTES = 8 * MAX_HEAD_BYTES;

/** Starts a session and buffers its messages until both machines have admitted each other. */
export class Handshake {
  readonly session: MachineSession;
  readonly #timer: Disposable;
  readonly #waiting: Message[] = [];
  #listener: Pick<SessionListener, "allocateBody" | "handleMessage"> | undefined;
  #authenticated = false;
  #failure: Error | undefined;
  #wake = (): void => {};

  /** `ended` is called when the session ends, even after the handshake is complete. */
  constructor(
    link: Link,
    clock: Clock,
    codec: MessageCodec,
    proves: readonly Prove[],
    ended: SessionListener["ended"],
  ) {
    this.#timer = clock.setTimeout(
      () =>
        this.session.end(
          new NetworkError("silent", `${link.address} did not respond during the handshake`),
        ),
      HANDSHAKE_TIMEOUT_MS,
    );
    this.session = new MachineSession(link, clock, codec, proves, {
      started: () => {
        this.#authenticated = true;
        this.#wake();
      },
      allocateBody: (message, bytes) => {
        if (this.#listener !== undefined) return this.#listener.allocateBody(message, bytes);
        throw new NetworkError("protocol", "A machine sent data before it was admitted");
      },
      handleMessage: (message) => {
        if (this.#listener !== undefined) return this.#listener.handleMessage(message);
        if (this.session.bytesReceived > MAX_HANDSHAKE_BYTES) {
          throw new NetworkError(
            "protocol",
            `A machine shares too many actors: their list exceeds ${
              MAX_HANDSHAKE_BYTES / 2 ** 20
            } MiB`,
          );
        }
        this.#waiting.push(message);
        this.#wake();
      },
      ended: (why) => {
        this.#timer[Symbol.dispose]();
        this.#failure = why ?? new NetworkError("silent", `${link.address} closed the connection`);
        this.#wake();
        ended(why);
      },
    });
  }

  /**
   * Resolves when both machines have proved that they know the passphrase.
   *
   * @throws NetworkError
   */
  async authenticated(): Promise<void> {
    while (!this.#authenticated) await this.#waitForProgress();
  }

  /**
   * Waits for the first message of kind `k`. A buffered message is returned even if the session has
   * ended.
   *
   * @throws NetworkError if the other machine rejects this machine or the session ends
   */
  async next<K extends Message["k"]>(k: K): Promise<Extract<Message, { readonly k: K }>> {
    const message = await this.peek(k);
    this.#waiting.splice(this.#waiting.indexOf(message), 1);
    return message;
  }

  /** Like {@linkcode next}, but accepts several kinds and leaves the message in the buffer. */
  async peek<K extends Message["k"]>(...kinds: K[]): Promise<Extract<Message, { readonly k: K }>> {
    for (let at = 0;; at++) {
      while (at === this.#waiting.length) await this.#waitForProgress();
      const message = this.#waiting[at]!;
      if (message.k === "refused") throw toRejectionError(message);
      if (kinds.includes(message.k as K)) return message as never;
    }
  }

  /** @throws the reason why the session ended, if it has ended */
  check(): void {
    if (this.#failure === undefined) return;
    const refusal = this.#waiting.find((message) => message.k === "refused");
    throw refusal === undefined ? this.#failure : toRejectionError(refusal);
  }

  /**
   * Resolves at the session's next event: the passphrase is verified, a message arrives or the
   * session ends. Throws if the session has already ended.
   */
  #waitForProgress(): Promise<void> {
    this.check();
    return new Promise((resolve) => this.#wake = resolve);
  }

  /** Sends the rejection `why` to the other machine, and returns `why` for the caller to throw. */
  refuse(why: NetworkError): NetworkError {
    this.session.send({ k: "refused", problem: why.problem, why: why.message });
    return why;
  }

  /** Passes the buffered messages and all later messages to `listener`. */
  complete(listener: Pick<SessionListener, "allocateBody" | "handleMessage">): void {
    this.#timer[Symbol.dispose]();
    this.#listener = listener;
    try {
      for (const message of this.#waiting.splice(0)) {
        if (this.#failure === undefined) listener.handleMessage(message);
      }
    } catch (error) {
      this.session.end(toError(error));
    }
  }
}

const BY_OTHER_MACHINE = new WeakSet<Error>();

/** Returns whether a rejection came from the other machine and not from this machine. */
export function isByOtherMachine(refusal: Error): boolean {
  return BY_OTHER_MACHINE.has(refusal);
}

export function toRejectionError(
  { problem, why }: Extract<Message, { k: "refused" }>,
): NetworkError {
  const refusal = new NetworkError(problem as NetworkProblem, why);
  BY_OTHER_MACHINE.add(refusal);
  return refusal;
}

// Side-effect-free rules that decide whether a machine may connect, and which of two duplicate
// connections to keep. Both machines reach the same decision.

/**
 * Returns the error with which to reject the connecting machine `remote`, or undefined to accept
 * it. A machine is rejected if it is banned, if its name is taken, or if its election settings
 * differ.
 *
 * @param memberWithSameName the existing entry in the member list that has the same name as `remote`, if any
 */
export function objectionTo(
  remote: Introduction,
  { other }: Pick<Link, "other">,
  own: Introduction,
  bans: readonly RefusedMachine[],
  memberWithSameName?: Pick<MemberRecord, "key">,
): NetworkError | undefined {
  const { name } = remote;
  const ban = bans.find((each) => each.name === name || each.key === other);
  if (ban !== undefined) return bannedError(own.name, ban.name);
  const isUsed = memberWithSameName !== undefined && memberWithSameName.key !== other;
  if (name === own.name || (isUsed && remote.requireUnusedName)) return nameTakenError(name);
  // Both machines must use the same election timers. Otherwise a follower could elect a new tracker
  // (leader) before the old tracker's lease has expired, and two trackers would serve at once.
  if (remote.terms !== own.terms) {
    const why =
      `The election settings differ: ${name} uses ${remote.terms}, but ${own.name} uses ` +
      `${own.terms}. Start both with the same --profile, --heartbeat and --timeout`;
    return new NetworkError("terms", why);
  }
  return undefined;
}

export function bannedError(by: string, name: string): NetworkError {
  const way = `To lift the ban, run "troupe net admit ${name}" on ${by}`;
  return new NetworkError("refused", `${by} has banned the machine ${name}. ${way}`);
}

export function nameTakenError(name: string): NetworkError {
  const why = `A machine named ${name} is already in the network. Choose another name`;
  return new NetworkError("name_taken", why);
}

/** Creates the error for a second process that runs with the same key as the machine `name`. */
export function duplicateMachineError(name: string): NetworkError {
  const why =
    `${name} is running twice from copies of the same .troupe folder, so the second copy ` +
    `was rejected. Start that copy with --new --name ${name.slice(0, 61)}-2`;
  return new NetworkError("copy", why);
}

/**
 * Decides which of two running machines with the same key is the original and may stay. `existing`
 * is already connected, and `incoming` is trying to connect. Returns `true` if `incoming` started
 * first and has already been accepted by some machine.
 */
export function isOriginal(incoming: Introduction, existing: Introduction): boolean {
  return incoming.settled && `${incoming.life}` < `${existing.life}`;
}

/**
 * Returns whether the new link `next` should replace the existing link `existing` to the same machine.
 * A direct link wins over a relayed link. Otherwise the link opened by the machine with the smaller
 * key wins, so that both machines keep the same link.
 */
export function shouldReplaceLink(next: Link, existing: Link): boolean {
  const isDirect = ({ through }: Link): boolean => through === undefined;
  if (isDirect(next) !== isDirect(existing)) return isDirect(next);
  const dialer = ({ dialed, self, other }: Link): string => dialed ? self : other;
  return dialer(next) <= dialer(existing);
}
