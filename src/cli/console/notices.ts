// Selects and formats the events that a console prints as they happen.

import type { SystemEvent } from "../../actors/mod.ts";
import { FaultDescriptions, narrate } from "../../p2p/cluster/events/narrate.ts";
import { colorByTone, type Style } from "../io.ts";
import type { PeerView } from "../../p2p/cluster/api.ts";
import { clockTime, timeOf } from "../../actors/observer/time_of_day.ts";
import { adviseOnOverload, type TimerSettings } from "../../p2p/cluster/capacity.ts";
import { OverloadDetector } from "../../p2p/cluster/events/overload.ts";
import { TakeoverExplainer } from "../event_analysis.ts";

/**
 * Selects the events that a console prints. `headline` prints major events and details about the
 * console's own peer, `detail` adds details about all peers, and `off` prints none.
 */
export type NoticeLevel = "headline" | "detail" | "off";
export const NOTICE_LEVELS: readonly NoticeLevel[] = ["headline", "detail", "off"];

export interface NoticeFilter {
  readonly peer: string;
  readonly noticeLevel: NoticeLevel;
  /**
   * Whether the console is executing a command. Events about injected faults are hidden during that
   * time, because the command prints its own report.
   */
  readonly acting?: boolean;
}

/**
 * Formats `event` as a timestamped line, or returns `undefined` if the console should not print it.
 *
 * @param fault the description of the fault, if the event reports the end of a fault
 */
export function formatNotice(
  event: SystemEvent,
  { peer, noticeLevel, acting = false }: NoticeFilter,
  style: Style,
  fault?: string,
): string | undefined {
  if (noticeLevel === "off") return undefined;
  const narration = narrate(event, fault);
  // Skip the events that commands already report: download results, and faults that a running
  // command injects or removes.
  const isOwn = event.kind.startsWith("download.") || (acting && isOwnFault(event));
  if (narration?.level === undefined || isOwn) return undefined;
  const wanted = narration.level === "headline" || noticeLevel === "detail" ||
    narration.peer === peer;
  return wanted
    ? `${style.dim(clockTime(timeOf(event)))} ${colorByTone(narration, style)}`
    : undefined;
}

/**
 * Returns whether the event reports a fault that was injected from this machine. The console hides
 * such events while a command runs. Returns false for crashes, so that the user still sees the
 * exact time of a crash.
 */
function isOwnFault({ kind, data }: SystemEvent): boolean {
  return /^fault\.(?!crash|registry|supervisor)/.test(kind) && data["by"] === undefined;
}

/** Converts the event stream of a cluster to the notices that a console prints. */
export class NoticeFormatter {
  readonly #getFilter: () => NoticeFilter;
  readonly #style: Style;
  readonly #overloadAdvice: string;
  readonly #takeovers: TakeoverExplainer;
  readonly #faults = new FaultDescriptions();
  readonly #overloadDetector = new OverloadDetector();
  /** Each peer's last printed role, so that "no tracker" is not repeated at every election. */
  readonly #roles = new Map<unknown, string | undefined>();

  /** @param peers returns the state of every peer, in the order of the voter set */
  constructor(
    peers: () => readonly PeerView[],
    getFilter: () => NoticeFilter,
    style: Style,
    timerSettings: TimerSettings,
  ) {
    this.#overloadAdvice = adviseOnOverload(timerSettings, "command");
    this.#takeovers = new TakeoverExplainer(peers);
    this.#getFilter = getFilter;
    this.#style = style;
  }

  /** Returns the lines to print for `event`, which may be none. */
  format(event: SystemEvent): string[] {
    const filter = this.#getFilter();
    const why = this.#takeovers.add(event);
    this.#overloadDetector.add(event);
    const lines: string[] = [];
    const line = formatNotice(event, filter, this.#style, this.#faults.add(event));
    if (line !== undefined && !this.#isRepeated(event)) {
      lines.push(why === undefined ? line : `${line}, ${why}`);
    }
    const busy = filter.noticeLevel === "off"
      ? undefined
      : this.#overloadDetector.takeWarning(this.#overloadAdvice);
    if (busy !== undefined) lines.push(this.#style.yellow(busy));
    return lines;
  }

  /** Compares a `peer.role` event with that peer's previous one, and remembers its text. */
  #isRepeated(event: SystemEvent): boolean {
    if (event.kind !== "peer.role") return false;
    const { peer } = event.data;
    const [before, text] = [this.#roles.get(peer), narrate(event)?.text];
    this.#roles.set(peer, text);
    return before === text;
  }
}
