// Asks an owner to announce its latest changes before a download. Waits for an owner that is busy,
// but not for an owner that is silent.

import { unlessAborted } from "../../../actors/clock.ts";
import type { Clock } from "../../../actors/mod.ts";
import { HolderStalledError } from "../../sharing/errors.ts";
import { withExtendableTimeout } from "../../sharing/time_slicer.ts";
import { REQUEST_LABELS } from "../open_requests.ts";
import { SILENCE_TIMEOUT_MS } from "../probes.ts";
import type { OwnerDelay, PeerProtocol, PeerRef } from "../protocol.ts";
import type { Send, SlowLinks } from "../slow_links.ts";

/** How long a download waits for the owner to finish scanning or hashing. */
export const OWNER_HASHING_TIMEOUT_MS = 120_000;
/** How long a download waits for the owner's disk to return the metadata of one file. */
const OWNER_DISK_TIMEOUT_MS = 30_000;
const CHECK_INTERVAL_MS = SILENCE_TIMEOUT_MS / 2;

/**
 * Why an owner's announcement may be outdated. `busy`: the owner was alive, but the wait ended
 * without its reply. `silent`: the owner did not even answer a probe.
 */
export type CatchUpDelay = OwnerDelay | "busy" | "silent";

interface CatchUpOptions {
  readonly clock: Clock;
  readonly links: SlowLinks;
  readonly id: string;
  readonly ref: PeerRef;
  readonly signal: AbortSignal;
  /** Resolves with whether the download depends on this peer. Must not reject. */
  readonly isNeeded: () => Promise<boolean>;
  /** Called once if the download has to wait. */
  readonly onWait: () => void;
}

/** The requests of one download to one peer. */
export class CatchUp {
  readonly #options: CatchUpOptions;
  #state: "asking" | "waiting" | "ended" = "asking";

  constructor(options: CatchUpOptions) {
    this.#options = options;
  }

  /** @param name a file's name, or a folder's prefix, which is empty or ends with a slash */
  async run(name: string): Promise<CatchUpDelay | undefined> {
    const { links: { probes }, id, signal } = this.#options;
    try {
      if (probes.isOverdue(id) && !await unlessAborted(probes.responds(id), signal)) {
        return "silent";
      }
      const isFolder = name === "" || name.endsWith("/");
      return await (isFolder
        ? this.#askWhileAlive([name], OWNER_HASHING_TIMEOUT_MS)
        : this.#askAboutFile(name));
    } catch {
      if (this.#state === "waiting") return "busy";
      return probes.isOverdue(id) ? "silent" : undefined;
    } finally {
      this.#state = "ended";
    }
  }

  /** An owner reports a changed file early. A timeout therefore means that it scans other files. */
  async #askAboutFile(name: string): Promise<OwnerDelay | undefined> {
    const reply = await this.#ask([name], SILENCE_TIMEOUT_MS, this.#options.signal);
    if (reply !== "disk") return reply;
    return await this.#askWhileAlive([name, true], OWNER_DISK_TIMEOUT_MS);
  }

  #askWhileAlive(
    args: Parameters<PeerProtocol["catchUp"]>,
    timeout: number,
  ): Promise<OwnerDelay | undefined> {
    const { clock, id, signal } = this.#options;
    const startedAt = clock.now();
    return withExtendableTimeout(
      clock,
      CHECK_INTERVAL_MS,
      signal,
      () => new HolderStalledError(id, "a reply", clock.now() - startedAt),
      (stop) => this.#ask(args, timeout, stop),
      async () => await this.#keepWaiting(startedAt) ? CHECK_INTERVAL_MS : 0,
    );
  }

  async #keepWaiting(askedAt: number): Promise<boolean> {
    const { links, id, isNeeded, onWait } = this.#options;
    if (this.#state === "waiting") return await links.probes.responds(id);
    // No probes accompany a request to another machine, so its silence counts from the request.
    if (links.isRemote(id)) links.probes.suspect(id, askedAt);
    const isBusy = await links.probes.responds(id) && await isNeeded();
    if (!isBusy || this.#state === "ended") return false;
    this.#state = "waiting";
    onWait();
    return true;
  }

  #ask(
    args: Parameters<PeerProtocol["catchUp"]>,
    timeout: number,
    signal: AbortSignal,
  ): Promise<OwnerDelay | undefined> {
    const { links, id, ref } = this.#options;
    const send: Send<OwnerDelay | undefined> = (peer) =>
      peer.with({ timeout }).ask.catchUp(...args);
    return links.request(id, ref, send, signal, REQUEST_LABELS.catchUp(args[0]));
  }
}
