// Collects the console output of all threads, so that a terminal UI can print it above its bars.
// Deno's threads write directly to the terminal, so their streams cannot be intercepted instead.

import process from "node:process";
import { BroadcastChannel, getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const KEY = "troupe.console";

type Print = (text: string) => void;

/** Whether the console's output to each stream is redirected. */
interface Streams {
  readonly stdout: boolean;
  readonly stderr: boolean;
}

/**
 * Passes the console output that would reach a terminal to `print`, without its last line break.
 * Applies to this thread and to the threads that start later, which must exit before the disposal.
 */
export function redirectConsole(print: Print): Disposable {
  const streams = { stdout: process.stdout.isTTY === true, stderr: process.stderr.isTTY === true };
  const channel = openChannel();
  channel.onmessage = (event) => print((event as { readonly data: string }).data);
  setEnvironmentData(KEY, streams);
  const original = { ...console };
  replaceConsole(streams, print);
  return {
    [Symbol.dispose]() {
      Object.assign(console, original);
      setEnvironmentData(KEY, false);
      channel.close();
    },
  };
}

/** Forwards this worker thread's console output, if {@linkcode redirectConsole} is in effect. */
export function inheritConsole(): void {
  const streams = getEnvironmentData(KEY) as Streams | false | undefined;
  if (!streams) return;
  replaceConsole(streams, (text) => {
    // A channel that stayed open would receive the output of all other threads.
    const channel = openChannel();
    channel.postMessage(text);
    channel.close();
  });
}

function openChannel(): BroadcastChannel {
  const channel = new BroadcastChannel(KEY);
  channel.unref();
  return channel;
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
