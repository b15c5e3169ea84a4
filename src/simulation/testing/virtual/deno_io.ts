// Patches the I/O APIs of Deno, as `io.ts` does for those that it shares with Node.js. Deno announces
// no requests or handles to `real_resources.ts`, so this file also lists the APIs that start them.

import dgram from "node:dgram";
import dns from "node:dns";
import workerThreads from "node:worker_threads";
import { AWAIT_REAL_CALL, awaitMethods } from "./awaited.ts";
import { listAsyncTwins, observeFileWrites } from "./io.ts";
import { ENVIRONMENT, functionsOf, patchEach, patchFunctions, wrapGetter } from "./patch.ts";
import { findCaller } from "./real_calls.ts";
import { report, reportCalls, reportClasses } from "./unsimulated.ts";
import { PATCHABLE_ZLIB as zlib } from "./zlib.ts";

const UNSIMULATED_FUNCTIONS: readonly string[] = [
  ...["connect", "connectTls", "startTls", "listen", "listenTls", "serve", "resolveDns"],
  ...["run", "spawn", "watchFs"],
];
const UNSIMULATED_CLASSES: readonly string[] = [
  ...["CompressionStream", "DecompressionStream", "EventSource", "WebSocket"],
  ...["FileReader", "MessageChannel", "Worker"],
];

export function patchDenoIo(): void {
  const deno = Reflect.get(globalThis, "Deno");
  observeFileWrites(deno, "Deno.");
  patchFunctions(deno, {
    async *readDir({ environment, real }) {
      yield* await environment.real(() => Array.fromAsync(real() as AsyncIterable<unknown>));
    },
  });
  const twins = listAsyncTwins(deno);
  patchEach(deno, twins, AWAIT_REAL_CALL);
  reportCalls(deno, "Deno.", [...twins.map((name) => `${name}Sync`), ...UNSIMULATED_FUNCTIONS]);
  patchOpenFiles(deno.FsFile.prototype);
  patchEach(deno.Command.prototype, ["output"], AWAIT_REAL_CALL);
  reportCalls(deno.Command.prototype, "Deno.Command.", ["outputSync", "spawn"]);

  reportClasses(globalThis, "", UNSIMULATED_CLASSES);
  reportClasses(workerThreads, "", ["MessageChannel", "Worker"]);
  reportCalls(zlib, "zlib.", functionsOf(zlib).filter((name) => name.startsWith("create")));
  reportClasses(zlib, "zlib.", Object.keys(zlib).filter((name) => `create${name}` in zlib));
  for (const target of [dns, dns.promises]) {
    const queries = functionsOf(target).filter((name) => /^(lookup|resolve|reverse)/.test(name));
    reportCalls(target, "dns.", queries);
    reportClasses(target, "dns.", ["Resolver"]);
  }
  reportCalls(dgram, "dgram.", ["createSocket"]);
}

function patchOpenFiles(prototype: object): void {
  awaitMethods(prototype, listAsyncTwins(prototype));
  for (const name of ["readable", "writable"]) {
    wrapGetter(prototype, name, function reportStream(stream) {
      const environment = ENVIRONMENT.getStore();
      if (environment) report(environment, `uses FsFile.${name}${findCaller(reportStream).at}`);
      return stream;
    });
  }
}
