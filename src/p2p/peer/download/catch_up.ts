// Asks an owner to announce its latest changes before a download. Waits for an owner that is busy,
// but not for an owner that is silent.

import { unlessAborted } from "../../../actors/clock.ts";
import type { Abortable, Clock } from "../../../actors/mod.ts";
import { HolderStalledError } from "../../sharing/errors.ts";
import { withExtendableTimeout } from "../../sharing/time_slicer.ts";
import { REQUEST_LABELS } from "../link/open_requests.ts";
import { SILENCE_TIMEOUT_MS } from "../link/timing.ts";
import type { OwnerDelay, PeerProtocol, PeerRef } from "../protocol.ts";
import type { Links, Send } from "../link/links.ts";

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

type CatchUpArgs = Parameters<PeerProtocol["catchUp"]>;
type Reply = OwnerDelay | undefined;

interface CatchUpOptions {
  readonly clock: Clock;
  readonly links: Links;
  readonly id: string;
  readonly ref: PeerRef;
  readonly signal: AbortSignal;
  /** Resolves with whether the download depends on this peer. Must not reject. */
  readonly isNeeded: () => Promise<boolean>;
  /** Called once if the download has to wait. */
  readonly onWait: () => void;
}

/**
 * Asks one peer to announce its changes to `name`. Returns a reason if the peer's announcement may
 * still be outdated. Never rejects.
 *
 * @param name a file's name, or a folder's prefix, which is empty or ends with a slash
 */
export async function askToCatchUp(
  name: string,
  { clock, links, id, ref, signal, isNeeded, onWait }: CatchUpOptions,
): Promise<CatchUpDelay | undefined> {
  let isWaiting = false;
  let hasEnded = false;

  function ask(args: CatchUpArgs, timeout: number, stop: Abortable): Promise<Reply> {
    const send: Send<Reply> = (peer) => peer.with({ timeout }).ask.catchUp(...args);
    return links.request(id, ref, send, stop, REQUEST_LABELS.catchUp(name));
  }

  function askWhileAlive(args: CatchUpArgs, timeout: number): Promise<Reply> {
    const startedAt = clock.now();
    return withExtendableTimeout(
      clock,
      CHECK_INTERVAL_MS,
      signal,
      () => new HolderStalledError(id, "a reply", clock.now() - startedAt),
      (stop) => ask(args, timeout, stop),
      async () => await keepWaiting(startedAt) ? CHECK_INTERVAL_MS : 0,
    );
  }

  async function keepWaiting(askedAt: number): Promise<boolean> {
    if (isWaiting) return await links.responds(id);
    // No probes accompany a request to another machine, so its silence counts from the request.
    if (links.isRemote(id)) links.to(id)?.suspect(clock.now() - askedAt);
    const isBusy = await links.responds(id) && await isNeeded();
    if (!isBusy || hasEnded) return false;
    isWaiting = true;
    onWait();
    return true;
  }

  try {
    if (links.isOverdue(id) && !await unlessAborted(links.responds(id), signal)) return "silent";
    const isFolder = name === "" || name.endsWith("/");
    if (isFolder) return await askWhileAlive([name], OWNER_HASHING_TIMEOUT_MS);
    // An owner reports a changed file early. A timeout therefore means that it scans other files.
    const reply = await ask([name], SILENCE_TIMEOUT_MS, signal);
    if (reply !== "disk") return reply;
    return await askWhileAlive([name, true], OWNER_DISK_TIMEOUT_MS);
  } catch {
    if (isWaiting) return "busy";
    return links.isOverdue(id) ? "silent" : undefined;
  } finally {
    hasEnded = true;
  }
}
