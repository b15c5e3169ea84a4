// The list of shared files on the live page, with buttons that start downloads.

import { Fragment, type JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { compareNatural, printable } from "../../../../actors/util/text.ts";
import { formatBytes } from "../../../../actors/util/units.ts";
import type { FoundFile } from "../../../../p2p/peer/reports.ts";
import { BIG_SAMPLE_NAME } from "../../../live/protocol.ts";
import { leadersAt } from "../../history/frame.ts";
import { listRunning, rankReceivers } from "../../live/receivers.ts";
import { Problem } from "../phrase.tsx";
import type { Player } from "../state/player.ts";
import type { LiveSource } from "./live_source.ts";
import { usePolledResult } from "./polled_result.ts";
import { Transfers } from "./transfers.tsx";

/** The maximum number of files to list. The user can find further files by searching. */
const MAX_LISTED_FILES = 200;
/** The number of downloads below the list, where they show the effect of a click. */
const MAX_LATEST_DOWNLOADS = 2;
/** How long a slow download takes. At full speed, most downloads end before the next frame. */
const SLOW_DOWNLOAD_SECONDS = 6;
/** A smaller file has too few chunks to show progress. */
const MIN_SLOW_DOWNLOAD_BYTES = 4 * 1024 * 1024;

export function Files(
  { source, player }: { readonly source: LiveSource; readonly player: Player },
): JSX.Element | null {
  const [query, setQuery] = useState("");
  const [chosen, choose] = useState("");
  const history = player.loaded.value?.history;
  const [method, params] = query.trim() === ""
    ? ["peer.network", { peer: "tracker" }] as const
    : ["peer.search", { peer: "tracker", query }] as const;
  const since = history?.files ?? 0;
  const { result, problem } = usePolledResult<FoundFile[]>(
    source,
    method,
    params,
    since,
  );
  if (history === undefined) return null;

  const files = result ?? [];
  const peers = listRunning(history, source.own);
  // The cluster can lose its tracker before the page has received that event.
  const hasTracker = leadersAt(history, history.known).length > 0 &&
    !problem?.includes("no tracker");
  const to = peers.includes(chosen) ? chosen : "";
  const receivers = to === "" ? rankReceivers(history, peers) : [to];
  const get: StartDownload = async ({ fileId, name, size }, peer, speed) => {
    const { requests, failures } = source;
    const request = { peer, name, fileId };
    // A second request would keep the download running after the user has stopped the first.
    if (requests.value.some((one) => JSON.stringify(one) === JSON.stringify(request))) return;
    requests.value = [request, ...requests.value];
    try {
      if (speed === "slow") await slowDownLine(source, peer, size);
      await source.ask("peer.download", { peer, file: fileId, name, resume: true });
    } catch (error) {
      const [t, data] = [player.loaded.peek()!.known, { name, fileId, error }];
      failures.value = [...failures.value, {
        v: 1,
        seq: -1,
        t,
        kind: "download.failed",
        peer,
        data,
      }];
      throw error;
    } finally {
      requests.value = requests.value.filter((one) => one !== request);
    }
  };
  return (
    <>
      <p class="ask">
        <input
          type="search"
          placeholder="name"
          aria-label="filter files"
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
        />{" "}
        <label>
          download to{" "}
          <select value={to} onChange={(event) => choose(event.currentTarget.value)}>
            <option value="">any peer</option>
            {peers.map((peer) => <option key={peer}>{peer}</option>)}
          </select>
        </label>
      </p>
      {hasTracker
        ? <Problem text={problem} />
        : <p class="dim">Without a tracker, this list may be outdated, and searches fail.</p>}
      <table class="files">
        <thead>
          <tr>
            <th scope="col">file</th>
            <th scope="col">size</th>
            <th scope="col">available on</th>
            <td />
          </tr>
        </thead>
        <tbody>
          {withBigSampleFirst(files).slice(0, MAX_LISTED_FILES).map((file) => (
            <FileRow
              key={`${file.name} ${file.fileId}`}
              file={{ ...file, holders: listRunning(history, file.holders).sort(compareNatural) }}
              receivers={receivers}
              get={get}
            />
          ))}
        </tbody>
      </table>
      {result?.length === 0 && method === "peer.search" && (
        <p class="dim">No file matches the search.</p>
      )}
      {files.length > MAX_LISTED_FILES && (
        <p class="dim">{files.length - MAX_LISTED_FILES} more: search for a name.</p>
      )}
      <div class="latest">
        <Transfers source={source} player={player} limit={MAX_LATEST_DOWNLOADS} />
      </div>
    </>
  );
}

/** The big sample sorts last by name, where a first visitor would have to scroll to find it. */
function withBigSampleFirst(files: readonly FoundFile[]): FoundFile[] {
  const rank = ({ name }: FoundFile): number => name === BIG_SAMPLE_NAME ? 0 : 1;
  return files.toSorted((a, b) => rank(a) - rank(b));
}

/** Replaces the messages that name an actor's address or a file ID, which the list does not show. */
function describeFailure(error: Error & { code?: string }, peer: string): string {
  if (error.code === "aborted") return "";
  if (error.code === "noproc") return `${peer} exited. A download that has begun resumes with it.`;
  if (error.code === "no_tracker") return `No tracker responded. Try again when ${peer} has one.`;
  return error.message;
}

/** Injects a bandwidth fault that ends when `peer` has had time to receive `bytes`. */
function slowDownLine(source: LiveSource, peer: string, bytes: number): Promise<void> {
  return source.inject({
    verb: "bandwidth",
    who: peer,
    for: SLOW_DOWNLOAD_SECONDS * 1_000,
    with: { down: Math.ceil(bytes / SLOW_DOWNLOAD_SECONDS) },
  });
}

type StartDownload = (file: FoundFile, peer: string, speed: "slow" | "full") => Promise<void>;

interface FileProps {
  readonly file: FoundFile;
  /** The peers that may download the file, in order of preference. */
  readonly receivers: readonly string[];
  readonly get: StartDownload;
}

function FileRow(props: FileProps): JSX.Element {
  const { name, size, holders } = props.file;
  const [problem, setProblem] = useState("");
  useEffect(() => setProblem(""), [holders.length]);
  const get: StartDownload = (file, peer, speed) => {
    setProblem("");
    return props.get(file, peer, speed).catch((error) => setProblem(describeFailure(error, peer)));
  };
  return (
    <tr>
      <td>
        {printable(name)}
        <Problem text={problem} />
      </td>
      <td class="number">{formatBytes(size)}</td>
      <td class="holders">
        {holders.length === 0 && <span class="bad">no peer</span>}
        {holders.map((id, i) => (
          <Fragment key={id}>
            {i > 0 && ", "}
            <span>{printable(id)}</span>
          </Fragment>
        ))}
      </td>
      <td>{holders.length > 0 && <GetButtons {...props} get={get} />}</td>
    </tr>
  );
}

function GetButtons({ file, receivers, get }: FileProps): JSX.Element | null {
  if (receivers.length === 0) return null;
  const peer = receivers.find((id) => !file.holders.includes(id));
  if (peer === undefined) return <span class="dim">already there</span>;
  const name = printable(file.name);
  return (
    <>
      {file.size >= MIN_SLOW_DOWNLOAD_BYTES && (
        <button
          type="button"
          data-fault
          aria-label={`get slowly ${name}`}
          title={`download to ${peer}, with a slow line for ${SLOW_DOWNLOAD_SECONDS} s`}
          onClick={() => void get(file, peer, "slow")}
        >
          Get slowly
        </button>
      )}{" "}
      <button
        type="button"
        data-fault
        aria-label={`get ${name}`}
        title={`download to ${peer}`}
        onClick={() => void get(file, peer, "full")}
      >
        Get
      </button>
    </>
  );
}
