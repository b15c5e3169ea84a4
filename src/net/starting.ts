// What a machine does that has started and not met anybody yet. Pure.
import { isRefusal, NetworkError } from "./errors.ts";

/** Milliseconds for which those are asked who may know the network, before a machine goes on without them. */
const ASKING = 10_000;
/** Milliseconds in which machines of the local network have answered, and after which one that does not wait gives up on them. */
const LOOK_AROUND = { least: 3_000, most: 15_000 };

/** Why the last try failed; undefined while the first is under way. */
type Tried = NetworkError | undefined;

/** How far a start has come. */
export interface Search {
  /** Milliseconds since it began. */
  readonly elapsed: number;
  /** What the machine does where nobody answers. */
  readonly otherwise: "go on" | "found" | "wait" | "fail";
  /** Of each address that a person has named. */
  readonly named: readonly Tried[];
  /** Of each machine that this one remembers. */
  readonly remembered: readonly Tried[];
  /** The network's name on the local one, where it is looked for there. */
  readonly net: string | undefined;
  /** Why the last that was found there did not let this one in. */
  readonly around: Tried;
}

/** The next step: undefined while answers may still come. @throws NetworkError where the start fails */
export function nextStep(search: Search): "go on" | "found" | "wait" | undefined {
  const { elapsed, otherwise, named, remembered, net, around } = search;
  const alone = otherwise === "go on" || otherwise === "found";
  if (alone && named.length + remembered.length === 0) return otherwise;
  const answered = ![...named, ...remembered].includes(undefined) &&
    (net === undefined || elapsed >= LOOK_AROUND.least);
  if (!answered && elapsed < ASKING) return undefined;
  // Who has votes is needed where it was, and a founder is no guest of those around it.
  const asked = [...named, ...otherwise === "go on" ? [] : remembered, ...alone ? [] : [around]];
  const hasOwn = otherwise === "go on" && remembered.length > 0;
  const refusal = asked.find((why) =>
    isRefusal(why) && !(hasOwn && why.problem === "other_network")
  );
  if (refusal !== undefined) throw refusal;
  if (otherwise !== "fail") return otherwise;
  if (named.includes(undefined)) return undefined;
  if (named.length === 0 && elapsed < LOOK_AROUND.most) return undefined;
  throw whyAlone(search);
}

/** @throws NetworkError if anybody has said that the machine is a copy, whatever the others say */
export function checkNoCopy(
  { named, remembered, around }: Pick<Search, "named" | "remembered" | "around">,
): void {
  const copy = [...named, ...remembered, around].find((why) => why?.problem === "copy");
  if (copy !== undefined) throw copy;
}

/** Why nobody was met so far: what one said that answered, else the last that was named. */
export function whyAlone({ named, net }: Pick<Search, "named" | "net">): NetworkError {
  const answer = named.find((why) => why !== undefined && why.problem !== "unreachable");
  const why = named.length > 0 || net === undefined
    ? "Nobody answers yet"
    : `No machine of "${net}" was found on the local network: one founds it with ` +
      "--net and --listen; where there is no multicast, --join takes its address";
  return answer ?? named.findLast(Boolean) ?? new NetworkError("unreachable", why);
}
