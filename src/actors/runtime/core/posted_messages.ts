// Describes the messages that a thread sends and the methods of its actors, so that a run can count
// the calls of each method.

import type { Envelope, RequestEnvelope } from "../../codec/envelope.ts";
import { type ActorId, kernelId, type NodeId, nodeOf } from "../../ids.ts";
import { KEY_META } from "../../key_protocol/routing.ts";
import { ACTOR_ROLES } from "../../meter.ts";
import type { ActorNode } from "../../node/node.ts";
import { REGISTRY_NAME } from "../../registry/mod.ts";

/** The kind of the event whose data is a {@linkcode PostedMessage}. */
export const MESSAGE_POSTED = "lab.posted";

/** The kind of the event that follows `actor.started`. Its data has the actor's `methods`. */
export const METHODS_LISTED = "lab.methods";

/** An ask or a tell. */
export type PostedRequest = {
  readonly kind: "ask" | "tell";
  /** Identifies an ask within the system. */
  readonly ask: string | undefined;
  /** `undefined` for code outside actors. */
  readonly by: ActorId | undefined;
  readonly to: ActorId;
  readonly key: string | undefined;
  readonly method: string;
  /** The sender or the receiver, if it is a local actor that troupe started for a user's actor. */
  readonly helpers: readonly ActorId[];
};

/** A request, or the reply to or the cancellation of the request with the same `ask`. */
export type PostedMessage = PostedRequest | {
  readonly kind: "reply" | "cancel";
  readonly ask: string;
};

/** Returns the actor that counts as the sender of a request, or `undefined` outside actors. */
export function senderOf(
  node: ActorNode | undefined,
  request: RequestEnvelope,
  postingActor: ActorId | undefined,
): ActorId | undefined {
  // A router forwards a call on behalf of the original sender, whose message counts separately.
  if (request.kind === "tell" || node?.base.routers.has(postingActor!)) return postingActor;
  return request.from ?? request.chain?.at(-1);
}

/** Returns the methods of a running worker, and none for a supervisor. */
export function listWorkerMethods(node: ActorNode | undefined, actor: ActorId): string[] {
  const cell = node?.cell(actor);
  return cell?.kind === "worker" && cell.name !== REGISTRY_NAME ? cell.work.methods : [];
}

/** Returns `undefined` for a signal, and for a request to a kernel. */
export function describePosted(
  node: ActorNode,
  toNode: NodeId,
  envelope: Envelope,
  postingActor: ActorId | undefined,
): PostedMessage | undefined {
  if (envelope.kind === "reply") return { kind: "reply", ask: `${toNode}:${envelope.id}` };
  if (envelope.kind === "cancel") return { kind: "cancel", ask: `${node.id}:${envelope.id}` };
  if (envelope.kind !== "ask" && envelope.kind !== "tell") return undefined;
  const { kind, to, method, meta } = envelope;
  if (to === kernelId(nodeOf(to))) return undefined;
  const by = senderOf(node, envelope, postingActor);
  const helpers = [by ?? [], to].flat().filter((id) => {
    const cell = node.cell(id);
    return cell !== undefined && ACTOR_ROLES.has(cell);
  });
  const ask = envelope.kind === "ask" ? `${node.id}:${envelope.id}` : undefined;
  return { kind, ask, by, to, key: meta?.[KEY_META], method, helpers };
}
