// Collects the console output of all threads, so that a terminal UI can print it above its bars.
// Deno's threads write directly to the terminal, so their streams cannot be intercepted instead.

import process from "node:process";
import {
  getEnvironmentData,
  parentPort,
  setEnvironmentData,
  type Worker,
} from "node:worker_threads";

const KEY = "troupe.console";

type Print = (text: string) => void;

/** The color depth of each stream in bits. It is 0 if the stream is not redirected. */
interface Streams {
  readonly stdout: number;
  readonly stderr: number;
}

/**
 * Passes the console output that would reach a terminal to `print`, without its last line break.
 * Applies to this thread and to the threads that start later.
 */
export function redirectConsole(print: Print): Disposable {
  const outer = getEnvironmentData(KEY) as Streams | false | undefined;
  const stdout = outer ? outer.stdout : colorDepthOf(process.stdout);
  return redirect({ stdout, stderr: colorDepthOf(process.stderr) }, print);
}

/** Like {@linkcode redirectConsole}, but moves the console's standard output to standard error. */
export function divertConsoleToStderr(): Disposable {
  return redirect({ stdout: 1, stderr: 0 }, (text) => void process.stderr.write(`${text}\n`));
}

function redirect(streams: Streams, print: Print): Disposable {
  const outer = getEnvironmentData(KEY) ?? false;
  setEnvironmentData(KEY, streams);
  const original = { ...console };
  replaceConsole(streams, print);
  return {
    [Symbol.dispose]() {
      Object.assign(console, original);
      setEnvironmentData(KEY, outer);
    },
  };
}

export function isConsoleRedirected(): boolean {
  return Boolean(getEnvironmentData(KEY));
}

/** Forwards this worker thread's console output, if {@linkcode redirectConsole} is in effect. */
export function inheritConsole(): void {
  const streams = getEnvironmentData(KEY) as Streams | false | undefined;
  if (!streams) return;
  // Unlike a BroadcastChannel on Deno, the port drops no message of a burst.
  replaceConsole(streams, (text) => parentPort?.postMessage({ [KEY]: text }));
}

/** Prints the output that `worker` forwards. Call this function as soon as the worker is created. */
export function collectConsole(worker: Worker): void {
  const streams = getEnvironmentData(KEY) as Streams | false | undefined;
  if (!streams) return;
  worker.on("message", (message: unknown) => {
    if (isConsoleOutput(message)) console[streams.stdout ? "log" : "error"]("%s", message[KEY]);
  });
}

function isConsoleOutput(message: unknown): message is { readonly [KEY]: string } {
  return typeof message === "object" && message !== null && KEY in message;
}

function colorDepthOf(stream: typeof process.stdout | typeof process.stderr): number {
  return stream.isTTY ? stream.getColorDepth?.() ?? 1 : 0;
}

function replaceConsole({ stdout, stderr }: Streams, print: Print): void {
  const { Console } = process.getBuiltinModule("node:console");
  Object.assign(
    console,
    new Console(
      stdout ? createTerminal(stdout, print) : process.stdout,
      stderr ? createTerminal(stderr, print) : process.stderr,
    ),
  );
}

/** A console colors its values only for a stream that looks like a terminal. */
function createTerminal(colorDepth: number, print: Print): NodeJS.WritableStream {
  const { Writable } = process.getBuiltinModule("node:stream");
  const stream = new Writable({
    write(chunk, _encoding, done) {
      print(String(chunk).replace(/\n$/, ""));
      done();
    },
  });
  return Object.assign(stream, { isTTY: true, getColorDepth: () => colorDepth });
}
