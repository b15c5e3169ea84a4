// Implements the commands that a peer receives from the console and from scripts.

import { type ActorContext, type Awaitable, Refusal } from "../../actors/mod.ts";
import { Semaphore } from "../sharing/mod.ts";
import { checkLimits } from "./args.ts";
import { toListedFiles } from "./download/resolve_version.ts";
import { type Repair, verifyShared } from "./download/verify_shared.ts";
import { FailedError, NotASharedFolderError } from "./errors.ts";
import type { PeerComponents } from "./peer_components.ts";
import type { VetoProtocol } from "./policy/vetoes.ts";
import type { FindAnswer, NetworkPage, OwnerDelay, PageAnswer, PeerProtocol } from "./protocol.ts";
import { confirmUnrecordedDeletions } from "./sync/confirm_deletions.ts";

/** The commands that wait for a disk or another peer, and must not block the mailbox meanwhile. */
export const INTERLEAVING_COMMANDS = [
  "search",
  "network",
  "files",
  "refresh",
  "share",
  "unshare",
  "verify",
  "download",
  "downloadFolder",
  "unfollow",
  "campaign",
] as const;

type CommandName =
  | typeof INTERLEAVING_COMMANDS[number]
  | "status"
  | "sharedPaths"
  | "countHidden"
  | "limit"
  | "cancel"
  | "favor";

export function createCommands(
  ctx: ActorContext,
  components: PeerComponents,
): Pick<PeerProtocol & VetoProtocol, CommandName> {
  const { finder, files, transfers, uploads } = components;
  /** Serializes `verify` requests, because two repairs of the same file would conflict. */
  const verifying = new Semaphore(1);
  const search = (query: string): Promise<NetworkPage> =>
    runCommand("search", async () => {
      // Keep waiting while the search finds only downloaded copies, because the original file may
      // be newer.
      const isFound = ({ found }: FindAnswer): boolean =>
        toListedFiles(found).some(({ copy }) => copy !== true);
      const { found, missing, complete } = await finder.findAll(query, isFound);
      const page = { found: toListedFiles(found), more: false, last: "", missing };
      return complete || missing.length > 0 ? page : { ...page, truncated: true };
    }, query);
  return {
    search: async (query) => (await search(query)).found,
    network(after, query) {
      if (query !== undefined) return search(query);
      // Only the first page waits until all peers have announced their files.
      const isFinal = (answer: PageAnswer): boolean => after !== "" || answer.complete;
      return runCommand("list net", async () => {
        const { found, more, last, missing } = await finder.askUntil(
          "list net",
          (tracker) => tracker.page(after),
          isFinal,
        );
        return { found: toListedFiles(found), more, last, missing };
      });
    },
    files: async (after) => {
      await components.settled();
      return files.page(after);
    },
    status: () => components.status(),
    refresh: () => {
      const { signal } = ctx.request ?? {};
      return runCommand("refresh", () => components.refresh({ signal }));
    },
    share: (folder, confirmDeletions) => {
      const { signal } = ctx.request ?? {};
      return runCommand("share", async () => {
        const confirmed = await files.addFolder(folder, confirmDeletions);
        // `addFolder()` has checked the folder, and no other folder may fail the request.
        const change = await components.refresh({ signal, toleratesOffline: true });
        for (const part of confirmed) {
          await confirmUnrecordedDeletions({ ctx, finder, sharedFiles: files }, part);
        }
        return { ...change, paths: files.folders.sharedPaths };
      }, folder);
    },
    unshare: (folder) => {
      const { signal } = ctx.request ?? {};
      return runCommand("unshare", async () => {
        if (!await files.folders.remove(ctx.disk, folder)) {
          throw new NotASharedFolderError(folder, files.folders.explicitPaths);
        }
        const change = await components.refresh({ signal, toleratesOffline: true });
        return { ...change, paths: files.folders.sharedPaths };
      }, folder);
    },
    sharedPaths: () => files.folders.sharedPaths,
    countHidden: (folder) => components.countHidden(folder),
    verify: (repair) => {
      const signal = ctx.request?.signal ?? ctx.signal;
      const repairFile: Repair = (file, where) => transfers.files.repairs.run(file, where, signal);
      return runCommand("verify", async () => {
        await components.settled();
        using _turn = await verifying.acquire(0, signal);
        return await verifyShared(ctx, files, repair === true ? repairFile : undefined, signal);
      });
    },
    download(request) {
      const signal = ctx.request?.signal;
      return runCommand("get", () => transfers.jobs.download(request, signal), request?.file);
    },
    downloadFolder(request) {
      const signal = ctx.request?.signal;
      return runCommand(
        "get",
        () => transfers.jobs.downloadFolder(request, signal),
        request?.folder,
      );
    },
    unfollow: (folder) => runCommand("unfollow", () => transfers.jobs.unfollow(folder), folder),
    limit: (limits) =>
      runCommand("limit", () => {
        checkLimits(limits);
        uploads.setLimits(limits);
        transfers.setLimits(limits);
      }),
    cancel: (transfer) => transfers.cancel(transfer),
    favor: (candidate, ms) => components.vetoes.favor(candidate, ms),
    campaign: () => components.campaign(),
  };
}

/** Announces the latest changes for another peer's command. Returns why some may still be missing. */
export function catchUp(
  components: PeerComponents,
  name: string,
  awaitsDisk: boolean,
): Promise<OwnerDelay | undefined> {
  const { files } = components;
  return runCommand("catch up", async () => {
    // If a restore ends during this call, its files may not have been announced yet.
    const wasRestoring = files.folders.states.isRestoring;
    const delay = await components.catchUp(name, awaitsDisk);
    if (delay !== undefined) return delay;
    if (wasRestoring || files.folders.states.isRestoring) return "restore";
    return await files.differsOffline(name) ? "offline" : undefined;
  });
}

/**
 * Runs a console command and converts an unexpected error into a `FailedError`, so that the request
 * fails without crashing the peer.
 *
 * @param what the command's name, for the error message
 * @param about the command's argument, which is added to the message if it is a string
 */
async function runCommand<T>(what: string, work: () => Awaitable<T>, about?: unknown): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof Refusal) throw error;
    throw new FailedError(typeof about === "string" ? `${what} ${about}` : what, error);
  }
}
