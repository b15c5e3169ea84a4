// Keeps the share that exited threads had in each group. A thread's own counters exit with it.

import type { LiveEvent } from "../runtime/core/events/event_map.ts";
import type { Survey } from "../runtime/core/inspect.ts";
import {
  addUsage,
  emptyUsage,
  type MeasuredGroup,
  type Measurements,
  type Usage,
} from "../runtime/core/usage.ts";

/** The members of a group on one thread, or on all threads that have exited. */
interface Share {
  running: number;
  exited: number;
  readonly usage: Usage;
}

/** The shares of the groups, by the label of a group of keys and by the key of any other group. */
type Shares = Map<string, Share>;

/**
 * Adds the members of exited threads to the groups of a survey. Keys are counted from events. Other
 * members, and all work, count as of the thread's last reply to a survey.
 */
export class DeadThreads {
  /** The keys of each worker thread, with the label of each running key by actor ID. */
  readonly #keys = new Map<
    string,
    { readonly running: Map<unknown, string>; readonly past: Shares }
  >();
  /** The last reply of each thread. A survey can miss a thread before its exit is announced. */
  readonly #latest = new Map<string, Measurements>();
  readonly #dead: Shares = new Map();

  add(event: LiveEvent): void {
    const { node, actor } = event;
    if (event.kind === "actor.started" && event.data.keyed !== undefined && node !== "main") {
      const keys = this.#keys.get(node) ?? { running: new Map(), past: new Map() };
      this.#keys.set(node, keys);
      keys.running.set(actor, `${event.data.keyed}/*`);
    } else if (event.kind === "actor.exited") {
      const keys = this.#keys.get(node);
      const label = keys?.running.get(actor);
      if (keys === undefined || label === undefined) return;
      keys.running.delete(actor);
      const share = shareOf(keys.past, label);
      share.exited++;
      if (event.data.reason?.kind === "error") share.usage.crashes++;
    } else if (event.kind === "node.down") {
      const { kind = "normal" } = event.data.reason ?? {};
      this.#bury(node, kind !== "normal" && kind !== "shutdown");
    }
  }

  #bury(node: string, hasCrashed: boolean): void {
    const { running = new Map(), past: shares = new Map() } = this.#keys.get(node) ?? {};
    this.#keys.delete(node);
    for (const label of running.values()) shareOf(shares, label).running++;
    const { groups = [], actors = [] } = this.#latest.get(node) ?? {};
    this.#latest.delete(node);
    for (const group of groups) {
      const share = shareOf(shares, identify(group));
      const members = actors.filter((actor) => actor.group === group.key);
      const crashes = Math.max(share.usage.crashes, group.usage.crashes);
      for (const { usage } of [group, ...members]) addUsage(share.usage, usage);
      share.usage.crashes = crashes;
      share.exited = Math.max(share.exited, group.exited);
      if (!group.isKeyed) share.running = group.unlisted + members.length;
    }
    for (const [id, { running, exited, usage }] of shares) {
      const dead = shareOf(this.#dead, id);
      dead.exited += running + exited;
      addUsage(dead.usage, usage).crashes += hasCrashed ? running : 0;
    }
  }

  /** Returns `survey` with the share of the exited threads added to one part of each group. */
  complete(survey: Survey): Survey {
    // A thread that has exited since its reply is already counted.
    const living = survey.threads.flatMap(({ node, state }) => state === "zombie" ? [] : node);
    const latest = new Map([...survey.measurements].filter(([node]) => living.includes(node)));
    for (const [node, thread] of latest) this.#latest.set(node, thread);
    const unplaced = new Map(this.#dead);
    const complete = (group: MeasuredGroup): MeasuredGroup => {
      const dead = unplaced.get(identify(group));
      if (dead === undefined) return group;
      unplaced.delete(identify(group));
      const usage = addUsage({ ...group.usage }, dead.usage);
      return { ...group, exited: group.exited + dead.exited, usage };
    };
    const measurements = new Map(
      [...latest].map((
        [node, thread],
      ) => [node, { ...thread, groups: thread.groups.map(complete) }]),
    );
    // A group of keys can reappear, whereas other groups come and go with their supervisors.
    for (const id of unplaced.keys()) if (!id.endsWith("/*")) this.#dead.delete(id);
    return { ...survey, measurements };
  }
}

function identify({ isKeyed, label, key }: MeasuredGroup): string {
  return isKeyed ? label : key;
}

function shareOf(shares: Shares, id: string): Share {
  return shares.getOrInsertComputed(id, () => ({ running: 0, exited: 0, usage: emptyUsage() }));
}
