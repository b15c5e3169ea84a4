// The running and the recent downloads on the live page.

import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { printable } from "../../../../actors/util/text.ts";
import { formatBytes } from "../../../../actors/util/units.ts";
import type { LiveStatus } from "../../../live/protocol.ts";
import { type EndedDownload, listEndedDownloads } from "../../live/downloads.ts";
import { Problem } from "../phrase.tsx";
import type { Player } from "../state/player.ts";
import type { LiveSource } from "./live_source.ts";

const MAX_ENDED_DOWNLOADS = 50;

/** `limit` is the number of rows. Without it, an empty list explains itself. */
export function Transfers(
  { source, player, limit }: {
    readonly source: LiveSource;
    readonly player: Player;
    readonly limit?: number;
  },
): JSX.Element {
  const loaded = player.loaded.value;
  const failures = source.failures.value;
  const ended = useMemo(
    () => listEndedDownloads([...loaded?.history.lines ?? [], ...failures]),
    [loaded, failures],
  );
  const running = source.present.value?.transfers ?? [];
  const waiting = source.requests.value.filter((one) =>
    !running.some(({ peer, fileId }) => peer === one.peer && fileId === one.fileId)
  ).map((one) => ({ ...one, tone: "dim" as const, outcome: `waiting for ${one.peer}` }));
  const isCurrent = (one: EndedDownload): boolean =>
    [...running, ...waiting].some(({ peer, name }) => peer === one.peer && name === one.name);
  const renderRow = (
    { peer, fileId, name, tone, outcome }: EndedDownload,
    canStop: boolean,
  ): JSX.Element => (
    <li key={`${peer} ${fileId} ${name}`}>
      <strong>{printable(name)}</strong> <span class="dim">to</span> {peer}{" "}
      <span class={tone}>{printable(outcome)}</span>{" "}
      {canStop && <StopButton stop={() => source.ask("withdraw", { peer, file: fileId, name })} />}
    </li>
  );
  const rows = [
    ...waiting.map((one) => renderRow(one, true)),
    ...running.map((one) => <Running key={one.peer + one.id} source={source} transfer={one} />),
    ...ended.slice(0, MAX_ENDED_DOWNLOADS).filter((one) => !isCurrent(one)).map((one) =>
      renderRow(one, false)
    ),
  ];
  if (rows.length === 0 && limit === undefined) {
    return <p class="dim">No recent downloads. Start one in the Files tab.</p>;
  }
  return <ul class="transfers">{rows.slice(0, limit)}</ul>;
}

function Running(
  { source, transfer }: {
    readonly source: LiveSource;
    readonly transfer: LiveStatus["transfers"][number];
  },
): JSX.Element {
  const { peer, id, name, done, size, rate, sources = [], note } = transfer;
  const holders = sources.map(({ holder, rate }) => `${holder} (${formatBytes(rate)}/s)`);
  return (
    <li>
      <strong>{printable(name)}</strong> <span class="dim">to</span> {peer}{" "}
      <progress value={done} max={Math.max(size, 1)} aria-label={printable(name)} />{" "}
      {formatBytes(done)} of {formatBytes(size)} at {formatBytes(rate)}/s{" "}
      <span class="dim">
        {printable(note ?? (holders.length > 0 ? `from ${holders.join(", ")}` : ""))}
      </span>{" "}
      <StopButton stop={() => source.ask("peer.cancel", { peer, transfer: id })} />
    </li>
  );
}

function StopButton({ stop }: { readonly stop: () => Promise<unknown> }): JSX.Element {
  const [problem, setProblem] = useState<string>();
  return (
    <>
      <button type="button" onClick={() => stop().catch(({ message }) => setProblem(message))}>
        Stop
      </button>
      <Problem text={problem} />
    </>
  );
}
