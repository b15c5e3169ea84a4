// Applies a policy's `chooseChunk` and `chooseUpload` hooks to the transfers of one peer, and decides
// which built-in rules they replace.

import type { DownloadPolicy } from "../../sharing/download/download_policy.ts";
import type { UploadPolicy } from "../../sharing/upload/upload_queue.ts";
import type { PeerDirectory } from "../directory.ts";
import type { PolicyChunk, PolicyPeer } from "./api.ts";
import { checkUploadSlots } from "./module.ts";
import type { PeerPolicy } from "./peer_policy.ts";

export class TransferPolicy implements DownloadPolicy, UploadPolicy {
  readonly chooseChunk: DownloadPolicy["chooseChunk"];
  readonly chooseRequester: UploadPolicy["chooseRequester"];
  readonly staysInQueues: boolean;
  readonly spreadsChunks: boolean;
  readonly #policy: PeerPolicy;
  readonly #directory: PeerDirectory;
  readonly #isDownloading: () => boolean;
  readonly #peers = new Map<string, PolicyPeer>();

  constructor(policy: PeerPolicy, directory: PeerDirectory, isDownloading: () => boolean) {
    this.#policy = policy;
    this.#directory = directory;
    this.#isDownloading = isDownloading;
    if (policy.has("chooseChunk")) this.chooseChunk = this.#chooseChunk.bind(this);
    if (policy.has("chooseUpload")) this.chooseRequester = this.#chooseRequester.bind(this);
    this.staysInQueues = policy.isUsedInCluster("chooseUpload");
    this.spreadsChunks = !policy.isUsedInCluster("chooseChunk") && !policy.has("chooseUpload");
  }

  checkSlots(uploads: number | undefined): void {
    if (this.#policy.has("chooseUpload")) checkUploadSlots(uploads, this.#policy.name);
  }

  onReceived(holder: string, bytes: number): void {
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

  #chooseRequester(requesters: readonly string[]): string | undefined {
    const peers = requesters.map((requester) => this.#findRequester(requester));
    // An unknown requester has exited, or waits until the registry has reported it.
    const waiting = peers.filter((peer) => peer !== undefined);
    if (waiting.length === 0) return undefined;
    const choice = {
      waiting,
      peers: [...this.#peers.values()],
      isDownloading: this.#isDownloading(),
    };
    const chosen = this.#policy.call("chooseUpload", choice, [undefined, ...waiting]);
    return chosen && requesters[peers.indexOf(chosen)];
  }

  #findRequester(actor: string): PolicyPeer | undefined {
    for (const [id, ref] of this.#directory.others()) {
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
