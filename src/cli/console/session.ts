// The state of a console session, and the interface of console commands.

import type { FoundFile, PeerHandle, PeerView } from "../../p2p/cluster/api.ts";
import type { FaultCommands } from "../faults/fault_commands.ts";
import { resolvePeerArgument } from "../faults/arguments.ts";
import type { CliCluster } from "../control/cli_cluster.ts";
import { ConsoleError, errorText } from "../errors.ts";
import type { Style } from "../io.ts";
import type { LiveRegion } from "../terminal/live_region.ts";
import type { NoticeLevel } from "./notices.ts";
import type { TypedWord } from "./words.ts";
import { codeOf, isError } from "../../actors/util/is_error.ts";

/** A numbered result of the last search: one version of a file at one of its holders. */
export interface SearchChoice {
  readonly file: FoundFile;
  readonly holder: string;
}

/** Identifies the cluster and peer to which a console in another process is attached. */
export interface AttachTarget {
  readonly cluster: string;
  /** The ID of the peer at which the console starts. */
  readonly peer: string;
}

export interface SessionOptions {
  readonly cluster: CliCluster;
  readonly faultCommands: FaultCommands;
  /** Set by `troupe attach`. Undefined for the console that started the cluster. */
  readonly guest?: AttachTarget | undefined;
  readonly style: Style;
  /** The folder against which relative paths are resolved. */
  readonly cwd: string;
  /** The region that shows notices and progress bars. */
  readonly region: LiveRegion;
  /** Prints a result. */
  print(text: string): void;
  printError(text: string): void;
  /** Prints an informational message that is neither a result nor an error. */
  note(text: string): void;
  /** Waits until a tracker has indexed all files. Interactive consoles omit this. */
  ready?(): Promise<unknown>;
  /** Receives the structured result of a command for JSON output. */
  setResult?(result: object): void;
  /** Whether downloads run in the background while further commands are typed. */
  readonly background: boolean;
  /** The command history. Omitted for scripts. */
  readonly history?: LineHistory;
}

/** A running download of a file or folder, recorded to detect duplicate requests. */
interface ActiveDownload {
  readonly peer: string;
  readonly key: string;
  readonly holder: string | undefined;
  /** The file ID, if the file was selected from search results. */
  readonly fileId: string | undefined;
}

/** The command history, oldest line first. */
interface LineHistory {
  readonly lines: readonly string[];
  add(line: string): void;
}

/** The state of one console: its current peer, last search results and running downloads. */
export class ConsoleSession {
  readonly cluster: CliCluster;
  readonly faultCommands: FaultCommands;
  readonly guest: AttachTarget | undefined;
  readonly style: Style;
  readonly cwd: string;
  readonly region: LiveRegion;
  readonly print: (text: string) => void;
  readonly printError: (text: string) => void;
  readonly note: (text: string) => void;
  readonly setResult: (result: object) => void;
  readonly ready: () => Promise<unknown>;
  /** Resolves with `undefined` if the user cancels. Not set for scripts. */
  ask: ((question: string) => Promise<string | undefined>) | undefined;
  readonly background: boolean;
  /** The results of the last search, which the user sees numbered from 1. */
  choices: readonly SearchChoice[] = [];
  /** Names seen in lists and searches, for completion. */
  readonly fileNames: Set<string> = new Set();
  /** The abort controllers of the running `get` commands. */
  readonly downloads: Set<AbortController> = new Set();
  /** The files and folders that are being downloaded, used to detect duplicate requests. */
  readonly activeDownloads: Set<ActiveDownload> = new Set();
  readonly history: LineHistory;
  noticeLevel: NoticeLevel = "headline";
  /** Whether the console is currently executing a command that the user entered. */
  acting = false;
  /** Set by a command that has printed an incomplete result, so that a script counts it as failed. */
  isIncomplete = false;
  /** Set to make the console exit after the current command. */
  quitting = false;
  #peer: string;

  constructor(options: SessionOptions) {
    this.cluster = options.cluster;
    this.faultCommands = options.faultCommands;
    this.guest = options.guest;
    this.style = options.style;
    this.cwd = options.cwd;
    this.region = options.region;
    this.print = options.print;
    this.printError = options.printError;
    this.note = options.note;
    this.setResult = options.setResult ?? (() => {});
    this.ready = options.ready ?? (() => Promise.resolve());
    this.background = options.background;
    this.history = options.history ?? { lines: [], add: () => {} };
    this.#peer = options.guest?.peer ?? options.cluster.peers[0] ?? "peer-1";
  }

  /** The ID of the current peer, on which commands act. */
  get peer(): string {
    return this.#peer;
  }

  get handle(): PeerHandle {
    return this.cluster.peer(this.#peer);
  }

  /** The last known state of the current peer. */
  get view(): PeerView | undefined {
    return this.cluster.view().find(({ id }) => id === this.#peer);
  }

  /** Switches to another peer and discards the search results. */
  use(peer: string): void {
    this.#peer = peer;
    this.choices = [];
  }

  /**
   * Resolves `peer-3`, `3`, `tracker` or `random` to a peer ID. Throws a ConsoleError if no peer
   * matches.
   */
  resolvePeer(word: string): string {
    const name = word.toLowerCase();
    const peers = this.cluster.view();
    const known = /^\d+$/.test(name) ? this.cluster.peers[Number(name) - 1] ?? name : name;
    if (name === "tracker" && !peers.some(({ up, role }) => up && role === "tracker")) {
      throw new ConsoleError("There is no tracker now");
    }
    if (!["tracker", "random", ...peers.map(({ id }) => id)].includes(known)) {
      const [first, last] = [this.cluster.peers[0], this.cluster.peers.at(-1)];
      throw new ConsoleError(
        `There is no peer "${word}"; expected ${first} to ${last}, a number, tracker or random`,
      );
    }
    return resolvePeerArgument(known, peers);
  }

  /** Adds the names of `files` to the candidates for tab completion. */
  rememberFileNames(files: readonly { readonly name: string }[]): void {
    for (const { name } of files) this.fileNames.add(name);
  }

  /** Returns console-specific advice for `error`, or `undefined` if there is none. */
  hintFor(error: unknown): string | undefined {
    if (this.view?.up === false && codeOf(error) === "noproc") {
      return `${this.peer} is down. Run "restart" to start it, or "use <peer>" to switch to ` +
        "another peer";
    }
    if (codeOf(error) === "no_tracker") return this.#stoppedPeersHint();
    return codeOf(error) === "ambiguous"
      ? "Search for the file and get it by result number, or use its file ID"
      : undefined;
  }

  #stoppedPeersHint(): string | undefined {
    const stopped = this.cluster.view().filter(({ up }) => !up);
    if (stopped.length === 0) return undefined;
    const local = stopped.find(({ machine }) => machine === undefined);
    const remedy = local === undefined ? "" : `. Run "restart ${local.id}"`;
    return `Not running: ${stopped.map(({ id }) => id).join(", ")}${remedy}`;
  }
}

export function printCommandError(session: ConsoleSession, error: unknown): void {
  const hint = session.hintFor(error);
  // A `noproc` error means that the peer is down. The hint already says so more clearly than the
  // error's own message ("no such actor"), so print only the hint.
  const message = codeOf(error) === "noproc" && hint !== undefined ? [] : [errorText(error)];
  session.printError([...message, ...(hint === undefined ? [] : [hint])].join("\n  "));
  // An error without a code is unexpected, so print its stack trace.
  if (isError(error) && codeOf(error) === undefined) session.printError(error.stack ?? "");
}

/** How tab completion fills in an argument: with a kind of name, or from a fixed list of words. */
export type ArgumentKind = "peer" | "crash target" | "file" | "command" | readonly string[];

export interface ConsoleCommand {
  /** The lower-case name, which may have two words, such as `list my`. */
  readonly name: string;
  readonly aliases: readonly string[];
  /** The syntax of the arguments, such as `<name> [from <peer>]`. Empty if there are none. */
  readonly usage: string;
  readonly summary: string;
  /** A longer description for `help <command>`. */
  readonly more?: string;
  readonly arity: readonly [min: number, max: number];
  /** Set if a script may run the command without first waiting for a tracker and its file index. */
  readonly needsNoTracker?: true;
  /** The kind of completion for each argument, in order. */
  readonly completes?: readonly ArgumentKind[];
  /** The flags that the command accepts, such as `--follow`. Any other flag is an error. */
  readonly flags?: readonly string[];
  /**
   * Runs the command and prints its result. Rejects with the error to show.
   *
   * @param typed `args` with their quotes and the whitespace between them
   */
  run(
    session: ConsoleSession,
    args: readonly string[],
    signal: AbortSignal,
    typed?: readonly TypedWord[],
  ): Promise<void>;
}

export function formatCommandUsage({ name, usage }: ConsoleCommand): string {
  return usage === "" ? name : `${name} ${usage}`;
}
