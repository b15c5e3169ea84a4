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

/** Whether the console's output to each stream is redirected. */
interface Streams {
  readonly stdout: boolean;
  readonly stderr: boolean;
}

/**
 * Passes the console output that would reach a terminal to `print`, without its last line break.
 * Applies to this thread and to the threads that start later.
 */
export function redirectConsole(print: Print): Disposable {
  const streams = { stdout: process.stdout.isTTY === true, stderr: process.stderr.isTTY === true };
  setEnvironmentData(KEY, streams);
  const original = { ...console };
  replaceConsole(streams, print);
  return {
    [Symbol.dispose]() {
      Object.assign(console, original);
      setEnvironmentData(KEY, false);
    },
  };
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

/** Other listeners of a worker must ignore such a message. */
export function isConsoleOutput(message: unknown): message is { readonly [KEY]: string } {
  return typeof message === "object" && message !== null && KEY in message;
}

function replaceConsole({ stdout, stderr }: Streams, print: Print): void {
  const { Console } = process.getBuiltinModule("node:console");
  const { Writable } = process.getBuiltinModule("node:stream");
  const sink = new Writable({
    write(chunk, _encoding, done) {
      print(String(chunk).replace(/\n$/, ""));
      done();
    },
  });
  Object.assign(
    console,
    new Console(stdout ? sink : process.stdout, stderr ? sink : process.stderr),
  );
}
