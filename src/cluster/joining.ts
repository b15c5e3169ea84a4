import type { NameRef, Registry } from "../actor/mod.ts";
import { toError } from "../actor/mod.ts";
import type { Config } from "../election/mod.ts";
import { peerOf } from "../peer/voter_id.ts";
import type { SupervisorProtocol } from "../supervision/mod.ts";
import type { PeerView } from "./api.ts";
import type { ClusterNetwork } from "./network.ts";
import { missingText } from "./voter_outlook.ts";

/** How often a machine that joins asks who votes. */
const TRIES = 10;

/** The parts of a cluster that joining other machines and leaving them uses. */
export interface JoiningCluster {
  registry(): Registry;
  view(): readonly PeerView[];
  /** Those of this machine's peers that are to vote. */
  readonly voters: readonly string[];
  /** Starts this machine's peers, with the electorate of others where they join some. Gives those whose records are lost. */
  begin(electorate: Config | undefined): Promise<readonly string[]>;
  /** Ends them, and takes their records away. */
  end(): Promise<void>;
  supervisor(): NameRef<SupervisorProtocol>;
  /** The network that this machine has given way to does not let it in. */
  failed(why: Error): void;
  addVoter(peer: string): Promise<unknown>;
  removeVoter(peer: string): Promise<unknown>;
  /** Settles after a moment: what failed because of others may work then. */
  pause(): Promise<void>;
  closed(): boolean;
  /** Settles when there is a tracker; rejects if none is elected soon. */
  tracker(): Promise<unknown>;
  /** The others do not let a voter go. */
  needed(peer: string, why: unknown): void;
}

/** This machine among others: its peers join their network and become voters, and its voters leave it in order. */
export class Joining {
  readonly #cluster: JoiningCluster;
  /** Those of this machine's peers that were made voters here: the others' news of it may still be on the way. */
  readonly #added = new Set<string>();
  /** Settles when no more of them are made voters. */
  #becoming = Promise.resolve();
  #leaves = false;
  /** The peers of a founder that came back without their records. */
  #lost: readonly string[] = [];
  /** Those of this machine's peers that the others have still to take out of the voters. */
  readonly #leaving = new Set<string>();

  constructor(cluster: JoiningCluster) {
    this.#cluster = cluster;
  }

  /**
   * Settles when this machine's peers are part of the network; those that are to vote become voters afterwards.
   *
   * @param begun where its peers run already, those whose records are lost
   * @throws NetworkError
   */
  async enter(network: ClusterNetwork, begun?: readonly string[]): Promise<void> {
    const cluster = this.#cluster;
    await network.open(cluster.registry());
    // Events from before there was a gateway.
    network.tellAll(cluster.view());
    const lost = begun ?? await cluster.begin(await this.#othersElectorate(network));
    // A founder that is back without records votes again, under new ids, once the others have a tracker.
    this.#lost = network.met ? cluster.voters.filter((id) => lost.includes(id)) : [];
    const coming = network.joins ? network.votes ? cluster.voters : [] : this.#lost;
    // Its pauses end with the cluster.
    this.#becoming = this.#becomeVoters(coming).catch(() => {});
    network.remember();
  }

  /** Undefined for a founder; one that has votes goes by its records where nobody answers. */
  async #othersElectorate(network: ClusterNetwork): Promise<Config | undefined> {
    if (!network.joins) return undefined;
    if (!network.hasVotes) return await this.#electorate(network);
    return await network.electorate(this.#cluster.registry()).catch(() => undefined);
  }

  /** Gives up a network in which this machine is alone, and joins that of the machines at `others`, however long it takes. */
  async giveWay(network: ClusterNetwork, others: readonly string[]): Promise<void> {
    const cluster = this.#cluster;
    for (let told; !this.#leaves && !cluster.closed(); await cluster.pause()) {
      try {
        await cluster.end();
        this.#added.clear();
        network.giveWay(others);
        await network.reopen(cluster.supervisor());
        return await this.enter(network);
      } catch (error) {
        if (cluster.closed()) return;
        if (told !== (told = toError(error).message)) cluster.failed(toError(error));
      }
    }
  }

  /** Peers that are being started again answer a little later. */
  async #electorate(network: ClusterNetwork): Promise<Config> {
    for (let tried = 1; tried < TRIES; tried++) {
      const config = await network.electorate(this.#cluster.registry()).catch(() => undefined);
      if (config !== undefined) return config;
      await this.#cluster.pause();
    }
    return await network.electorate(this.#cluster.registry());
  }

  /** One after the other: a quorum of each electorate shares a voter with any quorum of the next. */
  async #becomeVoters(peers: readonly string[]): Promise<void> {
    for (const id of peers) {
      while (!this.#leaves && !this.#cluster.closed() && !this.#added.has(id)) {
        await this.#cluster.addVoter(id).then(
          () => this.#added.add(id),
          () => this.#cluster.pause(),
        );
      }
    }
  }

  /** Takes the voters of this machine out, so that those who stay need not count on them, and says good-bye if that is so for all. */
  async leave(network: ClusterNetwork): Promise<void> {
    this.#leaves = true;
    const free = await this.#canChange() ? await this.#becomeNone() : await this.#isFree(network);
    if (free) await network.leave();
  }

  /** The others have had time enough: what they have not agreed to by now stays as it is. */
  giveUp(): void {
    for (const id of this.#leaving) this.#stays(id, new Error("they did not agree in time"));
  }

  /** Whether there are others, and a tracker that can change who votes. */
  async #canChange(): Promise<boolean> {
    const view = this.#cluster.view();
    if (!view.some(({ machine, up }) => machine !== undefined && up)) return false;
    if (view.some(({ role }) => role === "tracker")) return true;
    // Those who are left are too few.
    if (view.every(({ machine, up }) => machine !== undefined || !up)) return false;
    return await this.#cluster.tracker().then(() => true, () => false);
  }

  /** Whether no peer of this machine is a voter any more. */
  async #becomeNone(): Promise<boolean> {
    for (const id of this.#added) this.#leaving.add(id);
    // A peer that is just being made a voter would stay one.
    await this.#becoming;
    // Of one that is down it is not known whether it votes.
    const leaving = this.#cluster.view().filter(({ id, machine, role }) =>
      machine === undefined && (role !== "learner" || this.#added.has(id))
    );
    for (const { id } of leaving) this.#leaving.add(id);
    let all = true;
    for (const { id } of leaving) {
      await this.#cluster.removeVoter(id).then(() => this.#leaving.delete(id), (why) => {
        all = false;
        this.#stays(id, why);
      });
    }
    return all;
  }

  #stays(id: string, why: unknown): void {
    if (this.#leaving.delete(id)) this.#cluster.needed(id, why);
  }

  /** Whether nobody else counts on a vote of this machine, where nobody can change who votes. Tells of each vote that stays. */
  async #isFree(network: ClusterNetwork): Promise<boolean> {
    // Who else votes was lost with the records.
    if (this.#lost.some((id) => !this.#added.has(id))) return false;
    const view = this.#cluster.view();
    const isUp = (id: string): boolean => view.some((peer) => peer.id === id && peer.up);
    const own = view.filter(({ machine }) => machine === undefined).map(({ id }) => id);
    const others = view.filter(({ id }) => !own.includes(id)).map(({ id }) => id);
    const config = await network.electorate(this.#cluster.registry()).catch(() => undefined);
    // Where nobody answers, those vote that were made voters, or founded the network.
    const voters = config?.voters.map(peerOf) ??
      [...own.filter((id) => !network.joins || this.#added.has(id)), ...others];
    const staying = voters.filter((id) => own.includes(id));
    const alone = staying.length === voters.length && !others.some(isUp);
    if (config !== undefined && (alone || staying.length === 0)) return true;
    if (alone) return false;
    const down = voters.filter((id) => !isUp(id)).map((peer) => ({ peer, why: "down" as const }));
    const why = down.length === 0 ? "there is none" : missingText(down);
    for (const id of staying) {
      this.#cluster.needed(id, new Error(`no tracker can take it out, since ${why}`));
    }
    return false;
  }
}
