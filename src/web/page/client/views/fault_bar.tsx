// The fault buttons of the advanced view, with the target and the duration of the next fault.

import { useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { printable } from "../../../../actors/util/text.ts";
import { highestIn } from "../../../../p2p/cluster/events/view.ts";
import {
  FAULT_GROUPS,
  FAULT_ROWS,
  FAULT_VERBS,
  type FaultVerb,
} from "../../../../p2p/cluster/faults/fault_table.ts";
import { listPeers } from "../../../../p2p/cluster/voters/voter_outlook.ts";
import { FAULT_OFFERS, type FaultOffer, HEAL } from "../../fault_offers.ts";
import {
  listPresentTargets,
  listTargetsAt,
  nameTarget,
  type TargetPeer,
} from "../../fault_targets.ts";
import { Phrase, Problem } from "../phrase.tsx";
import type { FaultDuration, PageState } from "../state/page_state.ts";
import { ActiveFaults } from "./active_faults.tsx";

/** The default target of most buttons. A button with another default target names it. */
const USUAL_TARGET = "tracker";

/** Shows the common faults, and the other faults by group if the user asks for them. */
export function FaultBar({ stage }: { readonly stage: PageState }): JSX.Element {
  const { can, scenarios } = stage.source;
  // Subscribe to the loaded run, because the available faults depend on that run.
  void stage.player.loaded.value;
  const isExpanded = stage.showsAllFaults.value;
  const buttons = (verbs: readonly FaultVerb[], areCommon: boolean): JSX.Element[] =>
    verbs.flatMap((verb) =>
      FAULT_OFFERS[verb].filter(({ isCommon = false }) => isCommon === areCommon).map((offer) => (
        <FaultButton key={offer.name} stage={stage} offer={offer} refusal={can.refusal(verb)} />
      ))
    );
  return (
    <section class="fault-panel" aria-label="Faults">
      <ActiveFaults stage={stage} />
      <div class="common">
        <Target stage={stage} />
        {buttons(FAULT_VERBS, true)}
        <DurationSelect stage={stage} />
        <FaultButton stage={stage} offer={HEAL} />
        {scenarios !== undefined && (
          <>
            <button
              type="button"
              title="undo the last change (z)"
              disabled={stage.changes.undo.value.length === 0}
              onClick={() => stage.undo()}
            >
              undo
            </button>
            <button
              type="button"
              title="redo the last change (y)"
              disabled={stage.changes.redo.value.length === 0}
              onClick={() => stage.redo()}
            >
              redo
            </button>
          </>
        )}
        <button
          type="button"
          class="plain"
          aria-expanded={isExpanded}
          onClick={() => stage.showsAllFaults.value = !isExpanded}
        >
          <Phrase text={isExpanded ? "Fewer faults" : "More faults"} />
        </button>
        <Learners stage={stage} />
        <Problem text={stage.player.faultProblem.value} />
      </div>
      {isExpanded && FAULT_GROUPS.map((group) => (
        <div key={group}>
          <h2>{group}</h2>
          {buttons(FAULT_VERBS.filter((verb) => FAULT_ROWS[verb].group === group), false)}
        </div>
      ))}
    </section>
  );
}

/**
 * Describes the peers that a fault would meet if the user injected it now. The component re-renders
 * only if the result changes, rather than on every frame.
 */
function useTargets<T>(
  { player, source }: PageState,
  describe: (peers: readonly TargetPeer[]) => T,
): T | undefined {
  return useComputed(() => {
    // A running cluster injects a fault in the present, even while the page shows the past.
    const { present } = source;
    if (present !== undefined) return present.value && describe(listPresentTargets(present.value));
    const history = player.loaded.value?.history;
    return history && describe(listTargetsAt(history, player.t.value));
  }).value;
}

function Target({ stage }: { readonly stage: PageState }): JSX.Element {
  const tracker = useTargets(stage, (peers) => nameTarget(USUAL_TARGET, peers));
  const role = useTargets(stage, (peers) => {
    const found = highestIn(USUAL_TARGET, peers);
    if (found === undefined) return ", because there is no tracker. Select peers.";
    return `, the ${found.isPaused ? "paused " : ""}tracker. Or select peers.`;
  });
  const selected = listPeers(stage.selectedPeers.value);
  const hint = selected === "" ? role ?? "." : ", as selected.";
  const name = printable(selected || tracker || (role === undefined ? "unknown" : "none"));
  // The key replaces the sentence as a whole. See Phrase.
  return (
    <p key={name + hint} class="target">
      Target: <b>{name}</b>
      {hint}
    </p>
  );
}

/** A wipe, a torn write and the removal of a voter leave a learner, which is not an ongoing fault. */
function Learners({ stage }: { readonly stage: PageState }): JSX.Element | null {
  const ids = useTargets(
    stage,
    (peers) => peers.flatMap(({ id, role }) => role === "learner" ? id : []).join(),
  );
  if (!ids) return null;
  const learners = ids.split(",");
  const addVoters = (): void => stage.injectOffer(FAULT_OFFERS.addVoter[0]!, learners);
  return (
    <p key={ids}>
      {printable(listPeers(learners))} cannot vote, even after heal.{" "}
      <button type="button" data-fault onClick={addVoters}>add to the voters</button>
    </p>
  );
}

/** `refusal` is the reason why the fault is unavailable, if it is. */
function FaultButton(
  { stage, offer, refusal }: {
    readonly stage: PageState;
    readonly offer: FaultOffer;
    readonly refusal?: string | undefined;
  },
): JSX.Element {
  const { name, about, key, defaultTarget = USUAL_TARGET } = offer;
  const hasOwnTarget = defaultTarget !== USUAL_TARGET && stage.selectedPeers.value.length === 0;
  return (
    <button
      type="button"
      data-fault
      disabled={refusal !== undefined}
      title={refusal ?? `${about}${key === undefined ? "" : ` (${key})`}`}
      onClick={() => stage.injectOffer(offer)}
    >
      {name}
      {hasOwnTarget && <OwnTarget stage={stage} who={defaultTarget} />}
    </button>
  );
}

function OwnTarget(
  { stage, who }: { readonly stage: PageState; readonly who: string },
): JSX.Element {
  const name = printable(useTargets(stage, (peers) => nameTarget(who, peers)) || "no peer");
  return <small key={name}>{` (${name})`}</small>;
}

function DurationSelect({ stage }: { readonly stage: PageState }): JSX.Element {
  return (
    <select
      aria-label="fault duration"
      value={stage.faultDuration.value}
      onChange={(event) => stage.faultDuration.value = event.currentTarget.value as FaultDuration}
    >
      <option
        value="default"
        title="the supervisor restarts a crashed peer, and other faults last until healed"
      >
        auto-restart
      </option>
      <option value="">until healed</option>
      <option value="200">for 200 ms</option>
      <option value="1000">for 1 s</option>
      <option value="3000">for 3 s</option>
    </select>
  );
}
