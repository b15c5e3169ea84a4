// The fault buttons of the web UI, and the fault that each button creates for the selected peers.

import type { FaultButton, FaultVerb } from "../../p2p/cluster/faults/fault_table.ts";
import { FAULT_ROWS, FAULT_VERBS } from "../../p2p/cluster/faults/fault_table.ts";
import type { ManualFault } from "./source.ts";

/** A fault that the web UI offers as a button and, optionally, as a keyboard shortcut. */
export interface FaultOffer {
  readonly name: string;
  /** The tooltip, which describes the effect of the fault. */
  readonly about: string;
  readonly key?: string;
  /** Whether the button is visible before the user asks for more faults. */
  readonly isCommon?: boolean;
  /** The target if no peer is selected, such as `tracker`. Absent if the fault targets no peer. */
  readonly defaultTarget?: string | undefined;
  /** Whether the fault stays active until it is undone. */
  readonly isOngoing?: boolean;
  /**
   * Whether the fault accepts the `hold` option, which keeps the affected actor down. Without
   * `hold` or a duration, the supervisor restarts the actor, and that ends the fault.
   */
  readonly canHold?: boolean;
  /** Creates the fault for the peers `who`. An empty list selects the button's default target. */
  readonly createFault: (who: readonly string[]) => ManualFault;
}

/**
 * The buttons of the web UI for each kind of fault, such as `crash`. They are derived from the
 * fault table `FAULT_ROWS`. Each button has fixed parameters; for other values, the user edits the
 * scenario.
 */
export const FAULT_OFFERS = Object.fromEntries(
  FAULT_VERBS.map((
    verb,
  ) => [verb, FAULT_ROWS[verb].buttons.map((button) => createOffer(verb, button))]),
) as Record<FaultVerb, FaultOffer[]>;

function createOffer(
  verb: FaultVerb,
  { who: defaultTarget, with: details, ...shown }: FaultButton,
): FaultOffer {
  const fault = (who: readonly string[]): ManualFault => {
    if (defaultTarget === undefined) return { verb };
    if (verb === "partition" && who.length > 0) return { verb, with: { groups: [who, "rest"] } };
    // Write a single target as a string and several as a list, as in a handwritten scenario.
    return {
      verb,
      who: who.length > 1 ? who : who[0] ?? defaultTarget,
      ...(details && { with: details }),
    };
  };
  const row = FAULT_ROWS[verb];
  return {
    ...shown,
    defaultTarget,
    isOngoing: row.resource !== undefined,
    canHold: "hold" in (row.details ?? {}),
    createFault: fault,
  };
}

/**
 * Returns the fault of `offer` with a duration. An instantaneous fault is returned unchanged.
 *
 * @param durationMs `Infinity` keeps the fault active until it is healed
 */
export function createTimedFault(
  offer: FaultOffer,
  who: readonly string[],
  durationMs: number,
): ManualFault {
  const fault = offer.createFault(who);
  if (!offer.isOngoing && !offer.canHold) return fault;
  if (durationMs < Infinity) return { ...fault, for: durationMs };
  return offer.canHold ? { ...fault, with: { ...fault.with, hold: true } } : fault;
}

/** The button that ends all active faults. */
export const HEAL: FaultOffer = {
  name: "heal",
  about: "end the ongoing faults, and restart peers that a crash holds down",
  key: "h",
  createFault: () => ({ verb: "undo" }),
};
