// The interactive console: its prompt, keyboard shortcuts and exit confirmation.

import { highestIn } from "../../p2p/cluster/events/view.ts";
import type { Io, Style } from "../io.ts";
import { pluralize } from "../../actors/util/text.ts";
import { unlessAborted } from "../waiting.ts";
import { complete, type Completion, type CompletionCandidates, LineEditor } from "./line_editor.ts";
import { runLine } from "./run_line.ts";
import type { ConsoleSession } from "./session.ts";
import type { PeerView } from "../../p2p/cluster/api.ts";

/** How long tab completion waits for the network's file names before it uses the cached names. */
const COMPLETION_TIMEOUT_MS = 300;

type ConsoleExitReason = "quit" | "input" | "interrupt" | "signal";

export async function runInteractive(
  session: ConsoleSession,
  io: Io,
  signal: AbortSignal,
): Promise<ConsoleExitReason> {
  const { region, cluster } = session;

  const queue: string[] = [];
  let running: AbortController | undefined;
  let [hasWarned, isConfirming] = [false, false];
  let leave: (end: ConsoleExitReason) => void = () => {};
  const left = new Promise<ConsoleExitReason>((resolve) => leave = resolve);

  const show = (): void =>
    editor.prompt(
      running === undefined ? promptText(session.peer, session.view, session.style) : "",
    );
  const runQueue = async (): Promise<void> => {
    if (running !== undefined) return;
    for (let line = queue.shift(); line !== undefined; line = queue.shift()) {
      running = new AbortController();
      editor.prompt("");
      await runLine(session, line, running.signal);
      running = undefined;
      if (session.quitting) return leave("quit");
    }
    show();
    region.redraw();
  };
  // Confirm Ctrl-D in the console that owns the cluster, because a stray key would stop the
  // cluster. A second Ctrl-D at the question counts as confirmation.
  const confirmEnd = async (): Promise<void> => {
    if (isConfirming || session.guest !== undefined || isInputClosed(io) || session.quitting) {
      return leave("input");
    }
    editor[Symbol.dispose]();
    editor = makeEditor();
    isConfirming = true;
    const answer = await editor.ask(`${formatStopWarning(session)}. Stop? [y/N] `);
    isConfirming = false;
    if (/^y(es)?$/i.test(answer?.trim() ?? "")) return leave("input");
    show();
    region.redraw();
  };
  const makeEditor = (): LineEditor =>
    new LineEditor(
      io.stdin,
      io.stdout,
      region,
      {
        line(line) {
          hasWarned = false;
          session.history.add(line);
          queue.push(line);
          void runQueue();
        },
        interrupt() {
          if (running !== undefined) {
            queue.length = 0;
            return running.abort();
          }
          if (hasWarned) return leave("interrupt");
          hasWarned = true;
          region.log(
            session.guest === undefined
              ? `${formatStopWarning(session)}; press Ctrl-C again to stop`
              : "press Ctrl-C again to detach",
          );
        },
        end: () => void confirmEnd(),
        complete: (line) => completeWithNetworkNames(line, session),
        key(name, alt) {
          if (name !== "g" || alt) return handleShortcut(session, name, alt, show);
          queue.push("1");
          void runQueue();
        },
      },
      session.history.lines,
    );
  let editor = makeEditor();
  using _last = { [Symbol.dispose]: () => editor[Symbol.dispose]() };
  session.ask = (question) => editor.ask(question);
  using _changes = cluster.on("*", show);
  signal.addEventListener("abort", () => leave("signal"), { once: true });
  if (signal.aborted) leave("signal");
  show();
  const end = await left;
  session.quitting = true;
  running?.abort();
  for (const download of session.downloads) download.abort(new Error("the console was closed"));
  return end;
}

/** Returns whether stdin is closed, in which case a question could not be answered. */
function isInputClosed({ stdin }: Io): boolean {
  const { readableEnded, destroyed } = stdin as { readableEnded?: boolean; destroyed?: boolean };
  return readableEnded === true || destroyed === true;
}

/** Ctrl-O toggles notices, Ctrl-T prints a status line, and Alt+digit switches peers. */
function handleShortcut(
  session: ConsoleSession,
  name: string,
  alt: boolean,
  show: () => void,
): void {
  const { region, cluster } = session;
  if (alt) {
    const peer = cluster.peers[Number(name) - 1];
    if (peer === undefined || !/^[1-9]$/.test(name)) return;
    session.use(peer);
    show();
  } else if (name === "o") {
    session.noticeLevel = session.noticeLevel === "off" ? "headline" : "off";
    region.log(session.noticeLevel === "off" ? "notices are off" : "notices are on");
  } else if (name === "t") region.log(stateLine(session));
}

/**
 * Returns a status line such as `peer-2 is tracker of epoch 3, 4 of 5 peers are up, 1 download`.
 */
function stateLine({ cluster, downloads }: ConsoleSession): string {
  const view = cluster.view();
  const up = view.filter((peer) => peer.up);
  const tracker = highestIn("tracker", view);
  const trackerText = tracker === undefined
    ? "there is no tracker"
    : `${tracker.id} is tracker of epoch ${tracker.epoch}`;
  return `${trackerText}, ${up.length} of ${pluralize(view.length, "peer")} are up, ${
    pluralize(downloads.size, "download")
  }`;
}

function formatStopWarning({ cluster, downloads }: ConsoleSession): string {
  const running = downloads.size === 0 ? "" : ` and ${pluralize(downloads.size, "download")}`;
  return `This would stop ${pluralize(cluster.peers.length, "peer")}${running}`;
}

/**
 * Completes a console line. If a `search` or `get` line has no match among the cached file names,
 * fetches the network's names and tries again.
 */
function completeWithNetworkNames(
  line: string,
  session: ConsoleSession,
): Completion | Promise<Completion> {
  const known = (): CompletionCandidates => ({
    peers: session.cluster.peers,
    files: [...session.fileNames],
  });
  const [candidates, replaces] = complete(line, known());
  if (candidates.length > 0 || !/^\s*(s|search|g|get)\s/i.test(line)) return [candidates, replaces];
  return cacheFileNames(session).then(() => complete(line, known()));
}

/** Gives up silently after an error or a short timeout. */
async function cacheFileNames(session: ConsoleSession): Promise<void> {
  try {
    const network = session.handle.network();
    session.rememberFileNames(
      await unlessAborted(network, AbortSignal.timeout(COMPLETION_TIMEOUT_MS)),
    );
  } catch {
    // Completion ignores errors, such as a missing tracker, and uses the cached names.
  }
}

/**
 * Returns the prompt, which shows the peer, its epoch and its role: `peer-3 e7 follower> `, `peer-3
 * e7 TRACKER> `, `peer-3 e7 candidate 2/3> ` (two of three required votes), `peer-3 no tracker> `
 * or `peer-3 DOWN> `.
 */
export function promptText(peer: string, view: PeerView | undefined, style: Style): string {
  return `${style.bold(peer)} ${formatPromptState(view, style)}> `;
}

function formatPromptState(view: PeerView | undefined, style: Style): string {
  if (view === undefined || !view.up || view.role === "down") return style.red("DOWN");
  const { role, epoch, tracker, candidacy } = view;
  if (role === "tracker") return `e${epoch} ${style.green("TRACKER")}`;
  if (role === "candidate" || role === "precandidate") {
    const votes = candidacy === undefined ? "" : ` ${candidacy.votes}/${candidacy.needed}`;
    return `e${epoch} ${style.yellow(role)}${votes}`;
  }
  if (tracker === undefined) return style.yellow("no tracker");
  return `e${epoch} ${role}`;
}
