// The fault buttons of the advanced view, with the target and the duration of the next fault.

import { useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { printable } from "../../../../actors/util/text.ts";
import {
  FAULT_GROUPS,
  FAULT_ROWS,
  FAULT_VERBS,
  type FaultVerb,
} from "../../../../p2p/cluster/faults/fault_table.ts";
import { FAULT_OFFERS, type FaultOffer, HEAL } from "../../fault_offers.ts";
import { listPeers, nameTarget } from "../../fault_targets.ts";
import { Phrase } from "../phrase.tsx";
import type { FaultDuration, PageState } from "../state/page_state.ts";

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
      <div class="common">
        <Target stage={stage} />
        {buttons(FAULT_VERBS, true)}
        <DurationSelect stage={stage} />
        <FaultButton stage={stage} offer={HEAL} />
        {scenarios !== undefined && (
          <>
            <button type="button" title="undo the last change (z)" onClick={() => stage.undo()}>
              undo
            </button>
            <button type="button" title="redo the last change (y)" onClick={() => stage.redo()}>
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
 * Returns the peers that a fault with the default target `who` would affect if the user injected it
 * now. The component re-renders only if the result changes, rather than on every frame.
 */
function useTargetName({ player, source }: PageState, who: string): string | undefined {
  return useComputed(() => {
    const history = player.loaded.value?.history;
    // A running cluster injects a fault in the present, even while the page shows the past.
    const t = source.can.back ? Math.max(0, player.t.value) : Infinity;
    return history && nameTarget(who, history, t);
  }).value;
}

function Target({ stage }: { readonly stage: PageState }): JSX.Element {
  const tracker = useTargetName(stage, USUAL_TARGET);
  const selected = listPeers(stage.selectedPeers.value);
  let hint = ", the tracker. Or select peers.";
  if (selected !== undefined) hint = ", as selected.";
  else if (tracker === undefined) hint = ", with no tracker. Select peers.";
  const name = printable(selected ?? tracker ?? "none");
  // The key replaces the sentence as a whole. See Phrase.
  return (
    <p key={name + hint} class="target">
      Target: <b>{name}</b>
      {hint}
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
  const name = printable(useTargetName(stage, who) ?? "no peer");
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
