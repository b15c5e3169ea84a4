// Locates and probes control sockets, and generates the cluster names that identify them.

import { chmodSync, lstatSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { printable } from "../util/text.ts";
import { makeFolder } from "../runtime/threads/disk/make_folder.ts";
import { ConsoleError, NoAnswerError, UsageError } from "./errors.ts";
import { codeOf } from "../util/is_error.ts";

/**
 * The longest portable socket path. macOS allows 104 bytes including the terminating zero and Linux
 * allows 108.
 */
const MAX_SOCKET_PATH_BYTES = 103;

/**
 * Returns the folder for this user's control sockets, normally `/tmp/troupe-<uid>`. If
 * `XDG_RUNTIME_DIR` has a custom value, returns `$XDG_RUNTIME_DIR/troupe` instead.
 *
 * The variable's usual value, `/run/user/<uid>`, is ignored. That folder is deleted at logout, even
 * if a background cluster is still running.
 */
export function controlFolder(env: Readonly<Record<string, string | undefined>>): string {
  const runtime = env["XDG_RUNTIME_DIR"];
  const uid = userId();
  if (runtime && runtime !== `/run/user/${uid}`) return join(runtime, "troupe");
  return join(tmpdir(), `troupe-${uid ?? userInfo().username}`);
}

/** Undefined on Windows. Folders use the ID because a container's user may have no name. */
function userId(): number | undefined {
  return process.getuid?.();
}

/**
 * Creates `folder` if necessary and restricts access to the current user.
 *
 * @throws ConsoleError if the path is not a folder that the current user owns
 */
export function ensurePrivateFolder(folder: string): void {
  makeFolder(folder, 0o700);
  const uid = userId();
  const is = lstatSync(folder);
  const own = is.isDirectory() && (uid === undefined || is.uid === uid);
  if (!own) {
    throw new ConsoleError(
      `Cannot create a control socket in ${printable(folder)}: it is not a folder that you own`,
      { hint: "Set XDG_RUNTIME_DIR to a folder that you own." },
    );
  }
  if ((is.mode & 0o077) !== 0) chmodSync(folder, 0o700);
}

/** @throws UsageError if the name is invalid or the path is too long for a socket */
export function socketPath(folder: string, name: string): string {
  if (!isClusterName(name)) {
    throw new UsageError(
      `The cluster name is "${
        printable(name)
      }", expected up to 63 letters, digits and dashes, such as brisk-otter`,
    );
  }
  const path = join(folder, `${name}.sock`);
  const bytes = Buffer.byteLength(path);
  if (bytes <= MAX_SOCKET_PATH_BYTES || process.platform === "win32") return path;
  throw new UsageError(
    `The control socket path ${
      printable(path)
    } is ${bytes} bytes long, but the limit is ${MAX_SOCKET_PATH_BYTES}`,
    { hint: "Use a shorter --name, or set XDG_RUNTIME_DIR to a shorter path." },
  );
}

/**
 * Returns the address to listen at or connect to for the socket at `path`. On Windows this is a
 * named pipe, and the file at `path` serves only for discovery.
 *
 * @example
 * ```ts
 * toSocketAddress("C:\\temp\\troupe-ana\\brisk-otter.sock", "win32"); // \\.\pipe\troupe-1f0c9a52-brisk-otter
 * ```
 */
export function toSocketAddress(path: string, platform: string = process.platform): string {
  if (platform !== "win32") return path;
  const [, folder = "", name = ""] = /^(.*)[\\/]([^\\/]*)\.sock$/.exec(path) ?? [];
  // Loaded lazily, to keep the startup of short commands fast.
  const { createHash } = process.getBuiltinModule("node:crypto");
  const folderHash = createHash("sha256").update(folder.toLowerCase()).digest("hex").slice(0, 8);
  return `\\\\.\\pipe\\troupe-${folderHash}-${name}`;
}

function isClusterName(text: string): boolean {
  return /^[a-z0-9][a-z0-9-]{0,62}$/i.test(text);
}

/** Returns whether the connection error `error` means that no process listens at the socket. */
export function isStaleSocketError(error: unknown): boolean {
  return codeOf(error) === "ECONNREFUSED" || codeOf(error) === "ENOENT" ||
    codeOf(error) === "ENOTSOCK";
}

const ADJECTIVES =
  `able amber ample apt arid bold brave brief brisk broad calm civil clear clever cosy crisp curly deep dry
eager early easy even fair fast fine firm fleet fond frank free fresh full gentle glad grand great green happy hardy
humble jolly keen kind large late light lively loyal lucid lucky mellow merry mild neat nimble noble open plain polite
proud pure quick quiet rapid rare ready red ripe robust round royal rugged sharp silent sleek slim small smart smooth
snug sober soft solid spry stable steady stout strong sunny swift tall tame tidy tiny vivid warm wild wise witty young`
    .split(/\s+/);
const ANIMALS =
  `adder alpaca ant badger bat bear beaver bee bison boar bobcat camel carp cat civet cobra cod coot coyote
crab crane cricket crow cub deer dingo dog dove duck eagle eel egret elk emu falcon ferret finch flea fox frog gecko
goat goose grouse gull hare hawk heron hornet horse ibex ibis jackal jay kite koala lark lemur lion llama loon lynx
magpie marten mink mole moose moth mouse mule newt ocelot okapi orca otter owl panda perch pike plover pony puffin puma
quail rabbit ram raven robin rook salmon seal shark shrew shrike skunk sloth snail snipe sparrow squid stoat stork swan
tapir tern tiger toad trout viper vole weasel whale wolf wombat wren yak zebra`.split(/\s+/);

/** Derives a cluster name, such as `brisk-otter`, deterministically from `seed`. */
export function generateClusterName(seed: string): string {
  const hash = fnv1a(seed);
  const first = ADJECTIVES[hash % ADJECTIVES.length] ?? "plain";
  const second = ANIMALS[Math.floor(hash / ADJECTIVES.length) % ANIMALS.length] ?? "otter";
  return `${first}-${second}`;
}

/** Appends the lowest free number if `name` is taken, such as `name-2`. */
export function findFreeName(name: string, taken: ReadonlySet<string>): string {
  if (!taken.has(name)) return name;
  let number = 2;
  while (taken.has(`${name}-${number}`)) number++;
  return `${name}-${number}`;
}

function fnv1a(text: string): number {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(text)) {
    hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  }
  return hash;
}

/** How long a cluster may take to accept a connection. */
const CONNECT_TIMEOUT_MS = 2_000;

/** Rejects with the system's error, or with a NoAnswerError after a timeout. */
export function openSocket(path: string): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(toSocketAddress(path));
    const timer = setTimeout(() => {
      socket.destroy();
      reject(
        new NoAnswerError(`Connecting to ${path} timed out after ${CONNECT_TIMEOUT_MS} ms`),
      );
    }, CONNECT_TIMEOUT_MS);
    const settled = (settle: () => void): void => {
      clearTimeout(timer);
      socket.off("error", failed);
      settle();
    };
    const failed = (error: Error): void => settled(() => reject(error));
    socket.once("error", failed);
    socket.once("connect", () => settled(() => resolve(socket)));
  });
}

/** `stale` means that the socket is missing or its process has exited. */
export async function probeSocket(path: string): Promise<"alive" | "stale" | "unknown"> {
  try {
    (await openSocket(path)).destroy();
    return "alive";
  } catch (error) {
    return isStaleSocketError(error) ? "stale" : "unknown";
  }
}
