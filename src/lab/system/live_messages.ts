// Collects the messages of a live run from the reports of its threads.

import { type ActorId, kernelId, nodeOf, type SystemEvent } from "../../actors/mod.ts";
import { REGISTRY_NAME } from "../../actors/registry/mod.ts";
import { MAIN } from "../../actors/runtime/core/kernel.ts";
import type { PostedMessage, PostedRequest } from "../../actors/runtime/core/posted_messages.ts";
import { TEST, type TraceEntry } from "../../simulation/trace/trace_recorder.ts";

/** A request or a reply, with the fields that the trace of a simulation has for it. */
export type SentMessage = Pick<TraceEntry, "kind" | "by" | "to" | "method" | "at">;

/**
 * Lists the same messages as a simulation's `TraceRecorder`. The reports of different threads
 * arrive in any order, so replies are matched with their asks only at the end.
 */
export class LiveMessages {
  readonly #requests: (PostedRequest & { readonly at: number; readonly isFromMain: boolean })[] =
    [];
  readonly #repliedAt = new Map<string, number>();
  readonly #cancelledAt = new Map<string, number>();
  readonly #names = new Map<ActorId, string>();
  readonly #helpers = new Set<ActorId>();

  /** Called with each `actor.started` event. */
  started({ actor, name }: SystemEvent): void {
    if (name !== undefined) this.#names.set(actor!, name);
  }

  /** Called with each `MESSAGE_POSTED` event. */
  posted({ at, node, data }: SystemEvent): void {
    const message = data as PostedMessage;
    if ("method" in message) {
      this.#requests.push({ ...message, at, isFromMain: node === MAIN });
      for (const helper of message.helpers) this.#helpers.add(helper);
      return;
    }
    const times = message.kind === "reply" ? this.#repliedAt : this.#cancelledAt;
    // A duplicated ask gets two replies, and only the first counts.
    if (!times.has(message.ask)) times.set(message.ask, at);
  }

  /** Returns the messages that were sent until the system time `end`, in order. */
  list(end: number): SentMessage[] {
    const messages: SentMessage[] = [];
    for (const { kind, ask, method, at, key, isFromMain, ...ids } of this.#requests) {
      const by = ids.by === undefined ? (isFromMain ? TEST : undefined) : this.#label(ids.by);
      const receiver = this.#label(ids.to);
      if (by === undefined || receiver === undefined) continue;
      const to = key === undefined ? receiver : `${receiver}/${key}`;
      messages.push({ kind, by, to, method, at });
      const repliedAt = ask === undefined ? undefined : this.#repliedAt.get(ask);
      if (repliedAt === undefined || repliedAt > (this.#cancelledAt.get(ask!) ?? end)) continue;
      messages.push({ kind: "answer", by: to, to: by, method, at: repliedAt });
    }
    return messages.filter(({ at }) => at <= end).sort((a, b) => a.at - b.at);
  }

  /** Returns `undefined` for troupe's own actors, and for unnamed actors on the main thread. */
  #label(id: ActorId): string | undefined {
    const name = this.#names.get(id);
    if (name === REGISTRY_NAME || id === kernelId(nodeOf(id))) return undefined;
    return name ?? (nodeOf(id) !== MAIN || this.#helpers.has(id) ? id : undefined);
  }
}
