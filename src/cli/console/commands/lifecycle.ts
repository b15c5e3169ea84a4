// The console commands that switch to another peer, stop a peer, or exit the console.

import { ConsoleError } from "../../errors.ts";
import * as operations from "../../faults/operations.ts";
import { pluralize } from "../../../actors/util/text.ts";
import type { AttachTarget, ConsoleCommand, ConsoleSession } from "../session.ts";
import { runOperation } from "./run_operation.ts";

export const use: ConsoleCommand = {
  name: "use",
  aliases: ["u"],
  usage: "<peer|tracker>",
  summary: "switch this console to another peer",
  arity: [1, 1],
  completes: ["peer"],
  run(session, [word = ""]) {
    const peer = session.resolvePeer(word);
    const machine = session.cluster.view().find(({ id }) => id === peer)?.machine;
    if (machine !== undefined) {
      throw new ConsoleError(
        `${peer} runs on ${machine}. Open a console on that machine to use it`,
      );
    }
    session.use(peer);
    // An interactive console needs no message, because its prompt shows the peer.
    if (session.ask === undefined) session.print(`using ${session.peer}`);
    return Promise.resolve();
  },
};

export const detach: ConsoleCommand = {
  name: "detach",
  aliases: ["d"],
  usage: "",
  summary: "leave an attached console without stopping its peer",
  needsNoTracker: true,
  arity: [0, 0],
  run(session) {
    if (session.guest === undefined) {
      throw new ConsoleError(
        'Cannot detach because the cluster runs in this console\'s process. Use "quit" to ' +
          "stop the cluster. To run a cluster in the background, start it with troupe up --detach",
      );
    }
    session.note(`detached; ${session.guest.cluster} keeps running`);
    session.quitting = true;
    return Promise.resolve();
  },
};

export const stop: ConsoleCommand = {
  name: "stop",
  aliases: [],
  usage: "<peer|tracker>",
  summary: "stop a peer gracefully until you restart it",
  needsNoTracker: true,
  arity: [1, 1],
  completes: ["peer"],
  run: runOperation(operations.stop),
};

export const quit: ConsoleCommand = {
  name: "quit",
  aliases: ["q", "exit"],
  usage: "",
  summary: "stop the cluster (if attached, only this peer)",
  needsNoTracker: true,
  arity: [0, 0],
  async run(session, _args, signal) {
    if (session.guest !== undefined) return await quitPeer(session, session.guest, signal);
    session.quitting = true;
    const running = session.downloads.size;
    session.print(
      `stopping the cluster, ${pluralize(session.cluster.peers.length, "peer")}` +
        (running === 0 ? "" : `; ${pluralize(running, "download")} not finished`),
    );
  },
};

/** Exits the console too. An interactive console asks for confirmation first. */
async function quitPeer(
  session: ConsoleSession,
  { cluster }: AttachTarget,
  signal: AbortSignal,
): Promise<void> {
  const { peer } = session;
  const answer = await session.ask?.(`stop ${peer}? This affects the whole cluster. [y/N] `);
  if (session.ask !== undefined && !/^y(es)?$/i.test(answer?.trim() ?? "")) {
    return session.print(`${peer} keeps running; press Ctrl-D to detach`);
  }
  await stop.run(session, [peer], signal);
  // Scripts often use `quit` only to exit the console, so point out that it stopped the peer.
  if (session.ask === undefined) {
    session.note(
      `quit stopped ${peer} of ${cluster}; to leave a peer running, use detach or end the input`,
    );
  }
  session.quitting = true;
}
