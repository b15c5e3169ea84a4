// Converts a run to Chrome trace events, for viewing in chrome://tracing or Perfetto.

import { compareNatural } from "../../actors/util/text.ts";
import type { RunResult, TraceLine } from "../../lab/run/mod.ts";
import { RunHistory } from "./history/history.ts";

/** One event of the Chrome trace format; `ts` and `dur` in microseconds. */
interface ChromeEvent {
  readonly name: string;
  readonly cat: string;
  /** The event type: `X` slice, `s` flow start, `f` flow end, `i` instant, `M` metadata. */
  readonly ph: "X" | "s" | "f" | "i" | "M";
  readonly pid: number;
  readonly tid: number;
  readonly ts: number;
  readonly dur?: number;
  readonly id?: number;
  /** The binding point of a flow end. `e` binds the flow to the enclosing slice. */
  readonly bp?: "e";
  /** The scope of an instant event: `t` for one thread, `g` for global. */
  readonly s?: "t" | "g";
  readonly args?: Readonly<Record<string, unknown>>;
}

const CLUSTER_PID = 1;

/** These kinds get no instant marker: they are drawn as slices or flows, or are too frequent. */
const NON_INSTANT_KINDS =
  /^(message\.|peer\.role$|download\.progress$|election\.(lease|persist|stored))/;

/**
 * Converts a trace to the Chrome format. Each peer becomes a lane with its roles as slices.
 * Messages become flows between lanes, and other events and faults become instants.
 */
export function chromeTrace(
  { ms, fired }: Pick<RunResult, "ms" | "fired">,
  traceLines: readonly TraceLine[],
): { readonly traceEvents: readonly ChromeEvent[] } {
  // Threads report their events in batches, so the lines can be out of time order.
  const lines = traceLines.toSorted((a, b) => a.t - b.t || a.seq - b.seq);
  const peers = [...new Set(lines.flatMap(({ peer }) => peer ?? []))].sort(compareNatural);
  const history = new RunHistory(peers);
  history.add(lines, Math.max(ms, lines.at(-1)?.t ?? 0));
  const micros = (t: number): number =>
    Math.round((Math.min(t, history.known) - history.start) * 1_000);
  const at = (peer: number, t: number) => ({ pid: CLUSTER_PID, tid: peer + 1, ts: micros(t) });
  const instant = (
    name: string,
    cat: string,
    peer: number,
    t: number,
    args: Record<string, unknown>,
  ): ChromeEvent => ({ name, cat, ph: "i", s: "t", ...at(peer, t), args });

  const names = peers.map((name, peer): ChromeEvent => (
    { name: "thread_name", cat: "", ph: "M", ...at(peer, history.start), args: { name } }
  ));
  const roles = history.lanes.flatMap((lane, peer) =>
    lane.map(({ from, to, role, epoch }): ChromeEvent => ({
      name: role === "down" ? role : `${role} ${epoch}`,
      cat: "role",
      ph: "X",
      ...at(peer, from),
      dur: micros(to) - micros(from),
      args: { epoch },
    }))
  );
  const messages = history.messages.all.flatMap((message): ChromeEvent[] => {
    const { kind, from, to, sent, received, lost, epoch, seq: id } = message;
    if (received === undefined) {
      return [instant(`${kind} lost`, "message", from, sent, { to: peers[to], why: lost?.why })];
    }
    const flow = { name: kind, cat: "message", id, args: { epoch } };
    return [{ ...flow, ph: "s", ...at(from, sent) }, {
      ...flow,
      ph: "f",
      bp: "e",
      ...at(to, received),
    }];
  });
  const events = lines.flatMap(({ seq, t, kind, peer, epoch, data }) => {
    if (peer === undefined || NON_INSTANT_KINDS.test(kind)) return [];
    const args = { text: formatFields({ epoch, ...data }), says: history.event(seq)?.text, seq };
    return instant(kind, "event", peers.indexOf(peer), t, args);
  });
  const faults = fired.filter(({ failed }) => failed === undefined).flatMap((fault) => {
    const affected = peers.filter((peer) => fault.peers.includes(peer));
    const args = { id: fault.id, text: formatFields(fault.with) };
    // A fault that names no peer, such as some partitions, is shown in every lane.
    return (affected.length > 0 ? affected : peers).map((peer) =>
      instant(fault.verb, "fault", peers.indexOf(peer), fault.at, args)
    );
  });
  return { traceEvents: [...names, ...roles, ...messages, ...events, ...faults] };
}

function formatFields(data: Readonly<Record<string, unknown>>): string {
  return Object.entries(data)
    .filter(([name, value]) => name !== "peer" && value !== undefined)
    .map(([name, value]) => `${name} ${typeof value === "object" ? JSON.stringify(value) : value}`)
    .join(", ");
}
