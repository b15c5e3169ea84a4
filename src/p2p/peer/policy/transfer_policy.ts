// Applies a policy's `chooseChunk` and `chooseUpload` hooks to the transfers of one peer, and decides
// which built-in rules they replace.

import type { Clock } from "../../../actors/mod.ts";
import { TIMEOUT_EXTENSION_MS } from "../../sharing/download/holder_health.ts";
import type { Emit } from "../download/download_context.ts";
import type { DownloadPolicy } from "../../sharing/download/download_policy.ts";
import type { UploadPolicy } from "../../sharing/upload/upload_queue.ts";
import type { PeerDirectory } from "../directory.ts";
import type { PolicyChunk, PolicyPeer } from "./api.ts";
import { checkUploadSlots } from "./module.ts";
import type { HookRunner } from "./hook_runner.ts";
import { Refusals } from "./refusals.ts";

interface TransferPorts {
  readonly clock: Clock;
  readonly directory: PeerDirectory;
  readonly emit: Emit;
  isDownloading(): boolean;
}

export class TransferPolicy implements DownloadPolicy, UploadPolicy {
  readonly chooseChunk: DownloadPolicy["chooseChunk"];
  readonly chooseUpload: UploadPolicy["chooseUpload"];
  readonly staysInQueues: boolean;
  readonly spreadsChunks: boolean;
  readonly #policy: HookRunner;
  readonly #ports: TransferPorts;
  readonly #peers = new Map<string, PolicyPeer>();
  readonly #refusals = new Refusals();
  /** When a request to each holder last outlasted a timeout in the holder's queue. */
  readonly #overdueAt = new Map<string, number>();

  constructor(policy: HookRunner, ports: TransferPorts) {
    this.#policy = policy;
    this.#ports = ports;
    if (policy.has("chooseChunk")) this.chooseChunk = this.#chooseChunk.bind(this);
    if (policy.has("chooseUpload")) this.chooseUpload = this.#chooseUpload.bind(this);
    this.staysInQueues = policy.isUsedInCluster("chooseUpload");
    this.spreadsChunks = !policy.isUsedInCluster("chooseChunk") && !policy.has("chooseUpload");
  }

  get queueAdvice(): string | undefined {
    if (!this.#policy.isUsedInCluster("chooseUpload")) return undefined;
    return `Check whether chooseUpload() of the policy ${this.#policy.name} refuses this peer`;
  }

  /** The uploads and downloads that `chooseUpload` holds up, for the peer's status. */
  get warnings(): string[] {
    const now = this.#ports.clock.now();
    const warnings: string[] = [];
    const refused = this.#refusals.listLong(now).join(", ");
    if (refused !== "") {
      warnings.push(`chooseUpload() of the policy ${this.#policy.name} refuses ${refused}`);
    }
    const holders = [...this.#overdueAt].filter(([, at]) => now - at < 2 * TIMEOUT_EXTENSION_MS)
      .map(([holder]) => holder).join(", ");
    if (holders !== "" && this.queueAdvice !== undefined && this.#ports.isDownloading()) {
      warnings.push(`A download waits in the upload queue of ${holders}. ${this.queueAdvice}`);
    }
    return warnings;
  }

  onOverdueInQueue(holder: string): void {
    this.#overdueAt.set(holder, this.#ports.clock.now());
  }

  checkSlots(uploads: number | undefined): void {
    if (this.#policy.isUsedInCluster("chooseUpload")) checkUploadSlots(uploads, this.#policy.name);
  }

  onReceived(holder: string, bytes: number): void {
    this.#overdueAt.delete(holder);
    const peer = this.#getPeer(holder);
    this.#setPeer({ ...peer, received: peer.received + bytes });
  }

  onSent(requester: string, bytes: number): void {
    const peer = this.#findRequester(requester);
    if (peer !== undefined) this.#setPeer({ ...peer, sent: peer.sent + bytes });
  }

  #chooseChunk(holder: string, chunks: readonly PolicyChunk[]): number {
    return this.#policy.call("chooseChunk", { holder, chunks: [...chunks] }, chunks).index;
  }

  #chooseUpload(requesters: readonly string[]): string | undefined {
    const peers = requesters.map((requester) => this.#findRequester(requester));
    // An unknown requester has exited, or waits until the registry has reported it.
    const waiting = peers.filter((peer) => peer !== undefined);
    if (waiting.length === 0) return undefined;
    const choice = {
      waiting: [...waiting],
      peers: [...this.#peers.values()],
      isDownloading: this.#ports.isDownloading(),
    };
    const chosen = this.#policy.call("chooseUpload", choice, [undefined, ...waiting]);
    if (chosen === undefined) {
      for (const { id } of waiting) this.#recordRefusal(id);
      return undefined;
    }
    this.#refusals.end(chosen.id);
    return requesters[peers.indexOf(chosen)];
  }

  #recordRefusal(requester: string): void {
    const { clock, emit } = this.#ports;
    if (this.#refusals.add(requester, clock.now())) emit("policy.refused", { requester });
  }

  #findRequester(actor: string): PolicyPeer | undefined {
    for (const [id, ref] of this.#ports.directory.others()) {
      if (ref.id === actor) return this.#getPeer(id);
    }
    return undefined;
  }

  #getPeer(id: string): PolicyPeer {
    return this.#peers.get(id) ?? this.#setPeer({ id, sent: 0, received: 0 });
  }

  #setPeer(peer: PolicyPeer): PolicyPeer {
    this.#peers.set(peer.id, Object.freeze(peer));
    return peer;
  }
}
