// Opens a window with a console for each peer, in tmux, in a desktop terminal, or on Windows.

import process from "node:process";
import { ConsoleError, UsageError } from "../errors.ts";
import { type ExecResult, type Io, isTerminal } from "../io.ts";
import { quote } from "../shell.ts";
import type { DetachedCluster } from "./detach.ts";
import type { UpOptions } from "./options.ts";

/** A function that opens one window per peer of a started cluster. */
type WindowOpener = (cluster: DetachedCluster) => Promise<void>;

/**
 * Returns the arguments that make a terminal emulator run `command` in a window with this title.
 */
type TerminalArguments = (title: string, command: readonly string[]) => string[];

/**
 * The supported terminal emulators by program name, in order of preference: Debian's configured
 * default, then the terminals of the major desktops.
 */
const TERMINALS: Readonly<Record<string, TerminalArguments>> = {
  "x-terminal-emulator": (title, command) => ["-T", title, "-e", ...command],
  "gnome-terminal": (title, command) => ["--title", title, "--", ...command],
  ptyxis: (_title, command) => ["--new-window", "--", ...command],
  konsole: (title, command) => ["-p", `tabtitle=${title}`, "-e", ...command],
  "xfce4-terminal": (title, command) => ["--title", title, "-x", ...command],
  kitty: (title, command) => ["--title", title, ...command],
  alacritty: (title, command) => ["--title", title, "-e", ...command],
  foot: (title, command) => ["--title", title, ...command],
  xterm: (title, command) => ["-T", title, "-e", ...command],
};

/** AppleScript opens Terminal.app, and receives the shell command as an argument. */
const MACOS_TERMINALS: Readonly<Record<string, TerminalArguments>> = {
  osascript: (_title, command) => [
    ...["-e", "on run argv", "-e", 'tell application "Terminal" to do script (item 1 of argv)'],
    ...["-e", "end run", posixLine(command)],
  ],
};

/**
 * A shell script that starts its arguments in the background, because some terminals do not exit
 * until their window closes. The script reports a failure that occurs within the first second.
 */
const LEAVE_RUNNING = `said=$(mktemp); trap '' HUP; "$@" >/dev/null 2>"$said" &
sleep 1; code=0; kill -0 $! 2>/dev/null || { wait $!; code=$?; }
cat "$said" >&2; rm "$said"; exit $code`;

const NO_WINDOWS_HINT = "Use troupe attach and troupe logs -f in any terminal.";

function posixLine(words: readonly string[]): string {
  return words.map((word) => quote(word, "posix")).join(" ");
}

/**
 * Returns a function that opens the requested windows, or `undefined` if none are requested. Call
 * it before starting the cluster, so that a failure leaves no cluster running.
 *
 * @throws UsageError if neither tmux nor a supported terminal is installed
 */
export async function selectWindowOpener(
  { tmux, terminals }: Pick<UpOptions, "tmux" | "terminals">,
  io: Io,
  platform: string = process.platform,
): Promise<WindowOpener | undefined> {
  if (!tmux && !terminals) return undefined;
  if (platform === "win32") return ({ name, peers }) => openOnWindows(io, name, peers);
  const { TMUX, SSH_CONNECTION, DISPLAY, WAYLAND_DISPLAY } = io.env;
  const hasDesktop = platform === "darwin" ? !SSH_CONNECTION : DISPLAY || WAYLAND_DISPLAY;
  const desktopTerminals = platform === "darwin" ? MACOS_TERMINALS : TERMINALS;
  // Inside a tmux session, use tmux instead of desktop terminals.
  const known = !tmux && !TMUX && hasDesktop ? desktopTerminals : {};
  for (const [program, words] of Object.entries(known)) {
    if (await isInstalled(io, program)) {
      return (cluster) => openOnDesktop(io, cluster, program, words);
    }
  }
  if (await isInstalled(io, "tmux")) return (cluster) => openInTmux(io, cluster);
  const tried = Object.keys(known).join(", ");
  const others = tried === "" ? "" : `, and no supported terminal was found (${tried})`;
  const install = platform === "darwin"
    ? "brew install tmux"
    : "apt install tmux or dnf install tmux";
  throw new UsageError(
    `Cannot open windows: tmux is not installed${others}. No cluster was started.`,
    {
      hint: `Install tmux with ${install}. Or start the cluster with troupe up --detach, ` +
        "then use troupe attach and troupe logs -f.",
    },
  );
}

async function isInstalled(io: Io, program: string): Promise<boolean> {
  return (await io.exec("sh", ["-c", 'command -v "$0"', program], false)).code === 0;
}

/** Opens one window of the terminal emulator `program` per peer, each running `troupe attach`. */
async function openOnDesktop(
  io: Io,
  { name, peers }: DetachedCluster,
  program: string,
  words: TerminalArguments,
): Promise<void> {
  const attach = [...forwardEnvironment(io.env), ...io.self, "attach", "--till-down"];
  const ends = await Promise.all(peers.map((peer) => {
    const window = words(`${name} ${peer}`, [...attach, `${name}/${peer}`]);
    return io.exec("sh", ["-c", LEAVE_RUNNING, "sh", program, ...window], false);
  }));
  for (const ended of ends) checkExitCode(program, ended);
}

/** @throws ConsoleError if the program is missing or exited with an error */
function checkExitCode(program: string, { code, stderr }: ExecResult): void {
  if (code === 0) return;
  const why = code === undefined ? "the program was not found" : `exit code ${code}`;
  throw new ConsoleError(`${program} failed: ${stderr.trim() || why}`, {
    hint: `The cluster is running. ${NO_WINDOWS_HINT}`,
  });
}

/** The height of the log pane as a percentage of the tmux window. */
const LOG_PERCENT = 35;

/**
 * Returns the tmux commands that create a session named after the cluster, with one window per peer
 * that shows its console above its log.
 */
export function tmuxCommands(
  name: string,
  peers: readonly string[],
  troupe: readonly string[],
): string[][] {
  const shell = (...words: readonly string[]): string => posixLine([...troupe, ...words]);
  const windows = peers.flatMap((peer, index) => {
    const console = shell("attach", "--till-down", `${name}/${peer}`);
    const log = shell("logs", "--cluster", name, "--follow", "--lines", "20", peer);
    const window = `${name}:${peer}`;
    return [
      index === 0
        ? ["new-session", "-d", "-s", name, "-n", peer, console]
        : ["new-window", "-d", "-t", `${name}:`, "-n", peer, console],
      ["split-window", "-v", "-d", "-l", `${LOG_PERCENT}%`, "-t", window, log],
      // Keep a pane open if its command fails, so that the error can be read. Panes close after a
      // normal shutdown.
      ["set-option", "-w", "-t", window, "remain-on-exit", "failed"],
    ];
  });
  return [...windows, ["set-option", "-t", `=${name}:`, SESSION_MARKER, "1"]];
}

/** Marks troupe's tmux sessions, so that a user's session of the same name is never closed. */
const SESSION_MARKER = "@troupe";

/**
 * Closes a leftover troupe session in tmux that has the name of a cluster about to start.
 *
 * @throws UsageError if a session with that name exists and troupe did not create it
 */
export async function freeSession(io: Io, name: string): Promise<void> {
  if (await closeWindows(io, name) || !await tmuxSucceeds(io, "has-session", "-t", `=${name}`)) {
    return;
  }
  throw new UsageError(
    `A tmux session named ${name} already exists, and troupe did not create it`,
    {
      hint: "Choose another cluster name with --name.",
    },
  );
}

/** Closes only a tmux session that troupe created, and returns whether there was one. */
export async function closeWindows(io: Io, name: string): Promise<boolean> {
  return await tmuxSucceeds(io, "show-options", "-t", `=${name}:`, "-v", SESSION_MARKER) &&
    await tmuxSucceeds(io, "kill-session", "-t", `=${name}`);
}

/** Also returns false if tmux is missing or Deno denies running it. */
async function tmuxSucceeds(io: Io, ...args: readonly string[]): Promise<boolean> {
  try {
    return (await io.exec("tmux", args, false)).code === 0;
  } catch {
    return false;
  }
}

/** Creates the tmux session, and attaches to it if the process runs in a terminal. */
async function openInTmux(io: Io, { name, peers }: DetachedCluster): Promise<void> {
  const tmux = async (args: readonly string[], interactive: boolean): Promise<void> =>
    checkExitCode(`tmux ${args[0]}`, await io.exec("tmux", args, interactive));
  const troupe = [...forwardEnvironment(io.env), ...io.self];
  for (const command of tmuxCommands(name, peers, troupe)) await tmux(command, false);
  if (!isTerminal(io.stdin, io.env) || !isTerminal(io.stdout, io.env)) {
    return void io.stderr.write(`To see the windows, run: tmux attach -t ${name}\n`);
  }
  const attachArgs = io.env["TMUX"]
    ? ["switch-client", "-t", name]
    : ["attach-session", "-t", name];
  await tmux(attachArgs, true);
  io.stderr.write(`The cluster may still be running. To stop it, run: ${io.called} down ${name}\n`);
}

/** Opens a console for each peer on Microsoft Windows, in Windows Terminal if it is installed. */
async function openOnWindows(
  io: Io,
  name: string,
  peers: readonly string[],
): Promise<void> {
  const hasTerminal = (await io.exec("where", ["wt"], false)).code === 0;
  for (const [program = "", ...words] of windowsCommands(name, peers, io.self, hasTerminal)) {
    checkExitCode(program, await io.exec(program, words, false));
  }
}

/**
 * Returns an `env` command prefix that forwards this process's relevant variables, because an
 * already running tmux or terminal server does not inherit them.
 */
function forwardEnvironment(env: Io["env"]): string[] {
  const assignments = [
    "XDG_RUNTIME_DIR",
    "XDG_STATE_HOME",
    "HOME",
    "NO_COLOR",
    "FORCE_COLOR",
    "DENO_DIR",
  ]
    .flatMap((key) => env[key] === undefined ? [] : [`${key}=${env[key]}`]);
  return assignments.length === 0 ? [] : ["env", ...assignments];
}

/**
 * Returns the command lines that open the consoles on Windows. Windows Terminal gets one tab per
 * peer, with the console above the log. Without it, each peer gets a console window and no log
 * pane.
 *
 * @param hasTerminal whether Windows Terminal (`wt`) is installed
 */
export function windowsCommands(
  name: string,
  peers: readonly string[],
  troupe: readonly string[],
  hasTerminal: boolean,
): string[][] {
  // Launch through cmd.exe's `start`, which also finds programs that are installed per user.
  // `start` takes its first argument as the window title only if that argument is quoted. The
  // titles below contain a space, so they get quoted.
  const start = ["cmd.exe", "/c", "start"];
  const attach = (
    peer: string,
  ): string[] => [...troupe, "attach", "--till-down", `${name}/${peer}`];
  if (!hasTerminal) return peers.map((peer) => [...start, `${name} ${peer}`, ...attach(peer)]);
  const tabs = peers.flatMap((peer, index) => [
    ...(index === 0 ? [] : [";"]),
    ...["new-tab", "--title", peer, ...attach(peer)],
    ...[";", "split-pane", "-H", "--size", "0.35", ...troupe],
    ...["logs", "--cluster", name, "--follow", "--lines", "20", peer],
  ]);
  return [[...start, "", "wt", "-w", name, ...tabs]];
}
