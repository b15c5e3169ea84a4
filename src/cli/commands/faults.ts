import type { Command } from "commander";
import { Option } from "commander";
import type { CrashKind, PeerView } from "../../cluster/api.ts";
import { CRASH_KINDS } from "../breaking/breaking.ts";
import type { Done } from "../breaking/verbs.ts";
import { crashPeer, crashRegistry } from "../breaking/verbs.ts";
import { lookAround, outlookOn, warningOf } from "../breaking/voters.ts";
import { crashOf, isNameServer, peerOf } from "../breaking/words.ts";
import type { RemoteCluster } from "../control/remote_cluster.ts";
import { UsageError } from "../errors.ts";
import { formatDuration } from "../text/units.ts";
import type { CliCommand } from "./command.ts";
import type { LastingOption } from "./on_cluster.ts";
import { addClusterOption, addLastingOptions, changingPeer } from "./on_cluster.ts";

interface CrashOptions extends LastingOption {
  readonly how?: CrashKind;
  readonly hold?: boolean;
}

/** `troupe crash`: crashes a peer of a running cluster. */
export const crash: CliCommand = {
  examples: [
    ["troupe crash tracker", "its supervisor starts it again"],
    ["troupe crash random hang", "a peer whose event loop blocks"],
    ["troupe crash registry", "the name server; peers go on without it"],
    ["troupe crash 2 --for 5s", "down for five seconds"],
    ["troupe crash brisk-otter/3 --hold", "stays down until troupe restart"],
  ],
  completes: ["peer"],
  configure(command: Command): void {
    const whom = command.argument(
      "<[cluster/]peer>",
      "peer-3, 3, tracker or random; registry for the name server",
    );
    const told = whom.argument(
      "[how...]",
      "the same as the options, as in the console: hang for 5s",
    );
    addLastingOptions(told, "it stays down so long, as 5s")
      .addOption(
        new Option("--how <kind>", "what happens to its thread; terminate unless given")
          .choices(CRASH_KINDS),
      )
      .addOption(new Option("--hold", "it stays down until it is restarted").conflicts("for"));
  },
  run: changingPeer<CrashOptions>(async (cluster, peer, options, more) => {
    const said = crashOf([peer, ...more], "needed");
    const how = said.how ?? options.how;
    if (options.how !== undefined && how !== options.how) {
      throw new UsageError(`Both ${how} and --how ${options.how}, expected one of them`);
    }
    const lasts = {
      hold: said.hold === true || options.hold === true,
      forMs: said.forMs ?? options.for,
    };
    if (isNameServer(said.whom.join(" "))) {
      return await crashRegistry(cluster.breaking, how, lasts);
    }
    const [whom = "", strange] = said.whom;
    if (strange !== undefined) {
      const expected = [...CRASH_KINDS, "hold or for and a time"].join(", ");
      throw new UsageError(`What is "${strange}"? Expected a peer, then ${expected}`);
    }
    const view = cluster.view();
    const id = peerOf(whom, view);
    const from = performance.now();
    const done = await crashPeer(cluster.breaking, id, view, how, lasts);
    const before = view.find((peer) => peer.id === id);
    return before?.role === "tracker" ? await withNext(cluster, done, before.epoch, from) : done;
  }),
};

/** Milliseconds that the next tracker is waited for, whose name whoever crashed one wants to know. */
const NEXT_WITHIN = 5_000;

/** The report of a crash or a restart, and who took over from the tracker of `epoch`. */
async function withNext(
  cluster: RemoteCluster,
  { text, fields }: Done,
  epoch: number,
  from: number,
): Promise<Done> {
  const next = await cluster.tracker({ above: epoch, timeout: NEXT_WITHIN }).catch(() => undefined);
  const took = formatDuration(performance.now() - from);
  const told = next === undefined
    ? ["there is no new tracker yet", ...await reasons(cluster)].join("\n")
    : `tracker is ${next.tracker}, epoch ${next.epoch}, all agree after ${took}`;
  return { text: `${text}\n${told}`, fields: { ...fields, next } };
}

/** Why there is no tracker, as far as the peers know. */
async function reasons(cluster: RemoteCluster): Promise<string[]> {
  const warning = warningOf(await outlookOn(cluster, await lookAround(cluster)));
  return warning.length > 0 ? warning : ["voters enough are up; troupe logs tells what they do"];
}

/** `troupe restart`: starts peers again. */
export const restart: CliCommand = {
  examples: [
    ["troupe restart 3", "settles when it is up"],
    ["troupe restart all", "every peer, one after the other; the tracker last, so one election"],
  ],
  completes: ["peer"],
  configure(command: Command): void {
    addClusterOption(command.argument("<[cluster/]peer|all>", "peer-3, 3, tracker, random or all"));
  },
  run: changingPeer(async (cluster, peer) => {
    const view = cluster.view();
    const all = peer.toLowerCase() === "all";
    const ids = all ? inTurn(cluster.peers, view) : [peerOf(peer, view)];
    for (const id of ids.slice(0, -1)) await cluster.restart(id);
    const last = cluster.view().find(({ id }) => id === ids.at(-1));
    const from = performance.now();
    await cluster.restart(ids.at(-1)!);
    const done = { text: `restarted ${ids.join(", ")}`, fields: { restarted: ids } };
    return all && last?.role === "tracker" ? await withNext(cluster, done, last.epoch, from) : done;
  }),
};

/** Who is down first, as its vote may be needed; the tracker last, or each would be deposed that has just taken over. */
function inTurn(peers: readonly string[], view: readonly PeerView[]): readonly string[] {
  const turn = (id: string): number => {
    const role = view.find((peer) => peer.id === id)?.role;
    return role === "down" ? 0 : role === "tracker" ? 2 : 1;
  };
  return peers.toSorted((a, b) => turn(a) - turn(b));
}
