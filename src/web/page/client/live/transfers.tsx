// The progress of downloads on the live page.

import type { JSX } from "preact";
import { compareNatural, printable } from "../../../../actors/util/text.ts";
import { formatBytes } from "../../../../actors/util/units.ts";
import type { PeerStatus } from "../../../../p2p/peer/reports.ts";
import { type Download, downloadsAt } from "../../live/downloads.ts";
import type { Player } from "../state/player.ts";
import type { LiveSource } from "./live_source.ts";
import { usePolledResult } from "./polled_result.ts";

export function Transfers(
  { source, player }: { readonly source: LiveSource; readonly player: Player },
): JSX.Element {
  const downloads = downloadsAt(player.loaded.value?.history.lines ?? [], player.t.value);
  if (downloads.length === 0) {
    return <p class="dim">No downloads yet. Start one in the Files tab.</p>;
  }
  return <DownloadList downloads={downloads} source={source} />;
}

/** The number of downloads that appear below the list of files. */
const MAX_LATEST_DOWNLOADS = 2;

/** Shows the latest downloads, so that a click on a file has an effect in the same panel. */
export function LatestTransfers(
  { source, player }: { readonly source: LiveSource; readonly player: Player },
): JSX.Element {
  const downloads = downloadsAt(player.loaded.value?.history.lines ?? [], player.t.value);
  return (
    <div class="latest">
      <DownloadList downloads={downloads.slice(0, MAX_LATEST_DOWNLOADS)} source={source} />
    </div>
  );
}

function DownloadList(
  { downloads, source }: { readonly downloads: readonly Download[]; readonly source: LiveSource },
): JSX.Element {
  // Downloads that run at the same time must not swap places with every progress event.
  const active = downloads.filter(({ state }) => state === "under way")
    .sort((a, b) => compareNatural(keyOf(a), keyOf(b)));
  const ended = downloads.filter(({ state }) => state !== "under way");
  return (
    <ul class="transfers">
      {[...active, ...ended].map((one) => (
        <li key={keyOf(one)}>
          <strong>{printable(one.name)}</strong> <span class="dim">to</span> {one.peer}{" "}
          {one.state !== "failed" && <Progress download={one} />}{" "}
          <DownloadStatus download={one} source={source} />
        </li>
      ))}
    </ul>
  );
}

function Progress({ download }: { readonly download: Download }): JSX.Element {
  const { name, done, size } = download;
  return (
    <>
      <progress value={done} max={Math.max(size, 1)} aria-label={printable(name)} />{" "}
      {formatBytes(done)} <span class="dim">of</span> {formatBytes(size)}
    </>
  );
}

function keyOf({ peer, id }: Download): string {
  return `${peer} ${id}`;
}

function DownloadStatus(
  { download, source }: { readonly download: Download; readonly source: LiveSource },
): JSX.Element {
  const { state, why, rate, holders, peer, id } = download;
  if (state === "failed") return <span class="bad">failed: {printable(why ?? "")}</span>;
  if (state === "done") return <span class="good">done, from {holders.join(", ") || "here"}</span>;
  return (
    <>
      <span class="dim">at</span> {formatBytes(rate)}/s{" "}
      <DownloadSources source={source} peer={peer} id={id} holders={holders} />{" "}
      <button type="button" onClick={() => void source.ask("peer.cancel", { peer, transfer: id })}>
        Stop
      </button>
    </>
  );
}

/**
 * Shows the transfer rate from each source peer of a download. The event stream does not include
 * these rates, so the component polls the downloading peer for its status.
 */
function DownloadSources(
  { source, peer, id, holders }: Pick<Download, "peer" | "id" | "holders"> & {
    readonly source: LiveSource;
  },
): JSX.Element {
  const status = usePolledResult<PeerStatus>(source, "peer.status", { peer });
  const sources = status?.transfers.find((transfer) => transfer.id === id)?.sources ?? [];
  return (
    <span class="dim">
      from {sources.length === 0
        ? holders.join(", ")
        : sources.map(({ holder, rate }) => `${holder} (${formatBytes(rate)}/s)`).join(", ")}
    </span>
  );
}
