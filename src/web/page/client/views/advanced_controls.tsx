// The controls of the advanced view: the fault buttons, and the editor for the scenario and seed.

import { useSignalEffect } from "@preact/signals";
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import {
  FAULT_GROUPS,
  FAULT_ROWS,
  FAULT_VERBS,
} from "../../../../p2p/cluster/faults/fault_table.ts";
import { FAULT_OFFERS, type FaultOffer, HEAL } from "../../fault_offers.ts";
import type { ScenarioControls } from "../../source.ts";
import { Phrase } from "../phrase.tsx";
import { SavedRunSource } from "../state/simulated_source.ts";
import type { FaultDuration, PageState } from "../state/page_state.ts";
import { copyToClipboard, saveAsFile } from "../export_data.ts";

export function FaultBar({ stage }: { readonly stage: PageState }): JSX.Element {
  const { can, scenarios } = stage.source;
  // Subscribe to the loaded run, because the available faults depend on that run.
  void stage.player.loaded.value;
  const chosen = stage.selectedPeers.value;
  const button = (offer: FaultOffer, why?: string): JSX.Element => (
    <button
      key={offer.name}
      type="button"
      disabled={why !== undefined}
      title={why ?? `${offer.about}${offer.key === undefined ? "" : ` (${offer.key})`}`}
      onClick={() => stage.injectOffer(offer)}
    >
      {offer.name}
    </button>
  );
  return (
    <section class="fault-panel" aria-label="Faults">
      {FAULT_GROUPS.map((group) => (
        <div key={group}>
          <h2>{group}</h2>
          {FAULT_VERBS.filter((verb) => FAULT_ROWS[verb].group === group).flatMap((verb) =>
            FAULT_OFFERS[verb].map((offer) => button(offer, can.refusal(verb)))
          )}
        </div>
      ))}
      <p>
        <span key={chosen.join()}>
          Target: <b>{chosen.join(", ") || "default"}</b>
          {chosen.length === 0 && " (or select peers)"}. Duration:
        </span>
        <select
          aria-label="fault duration"
          value={stage.faultDuration.value}
          onChange={(event) => {
            stage.faultDuration.value = event.currentTarget.value as FaultDuration;
          }}
        >
          <option value="">until healed</option>
          <option value="200">200 ms</option>
          <option value="1000">1 s</option>
          <option value="3000">3 s</option>
        </select>
        {button(HEAL)}
        {scenarios !== undefined && (
          <>
            <button
              type="button"
              title="undo the last change (z)"
              onClick={() => stage.undo()}
            >
              undo
            </button>
            <button type="button" title="redo the last change (y)" onClick={() => stage.redo()}>
              redo
            </button>
          </>
        )}
      </p>
    </section>
  );
}

/** The time after the last keystroke at which an edited scenario is simulated. */
const EDIT_DEBOUNCE_MS = 500;

/** Returns the displayed run's trace as NDJSON, in the format that `troupe run` saves. */
function serializeTrace({ player }: PageState): string {
  const lines = [...player.loaded.value?.history.lines ?? []].sort((a, b) => a.seq - b.seq);
  return lines.map((line) => `${JSON.stringify(line)}\n`).join("");
}

export function ScenarioEditor(
  { stage, scenarios }: { readonly stage: PageState; readonly scenarios: ScenarioControls },
): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null);
  const typing = useRef<ReturnType<typeof setTimeout>>(undefined);
  useSignalEffect(() => {
    const { text } = stage.spec.value!;
    const element = field.current;
    // Assign the value only if it differs, so that the cursor does not jump while the user types.
    if (element === null || element.value === text) return;
    const isLonger = text.length > element.value.length;
    element.value = text;
    if (isLonger) element.scrollTop = element.scrollHeight;
  });
  const { text, seed, without = false } = stage.spec.value!;
  const lesson = stage.player.loaded.value?.run.lesson;
  return (
    <section class="side-panel" aria-label="Scenario">
      {stage.source instanceof SavedRunSource && (
        <SavedRunPicker stage={stage} source={stage.source} />
      )}
      <div class="bar">
        <h2>Scenario</h2>
        <label>
          seed{" "}
          <input
            type="number"
            min="0"
            value={seed}
            onChange={(event) =>
              event.currentTarget.validity.valid && event.currentTarget.value !== "" &&
              stage.play({ ...scenarios.spec, seed: event.currentTarget.value })}
          />
        </label>
        <button
          type="button"
          onClick={() => stage.play({ ...scenarios.spec, seed: String(Number(seed) + 1) })}
        >
          next
        </button>
        <button type="button" onClick={() => stage.dialog.value = "seeds"}>200 seeds</button>
        <button
          type="button"
          onClick={() =>
            void copyToClipboard(scenarios.spec.text).then((done) =>
              done || field.current?.select()
            )}
        >
          copy
        </button>
        <button type="button" onClick={() => saveAsFile("scenario.yaml", text)}>save</button>
        <button
          type="button"
          title="save the events of this run as newline-delimited JSON"
          onClick={() => saveAsFile("events.ndjson", serializeTrace(stage))}
        >
          events
        </button>
        {lesson !== undefined && (
          <label>
            <input
              type="checkbox"
              checked={without}
              onChange={() => stage.play({ text, seed, without: !without })}
            />
            <Phrase text={`without ${lesson.rule}`} />
          </label>
        )}
      </div>
      <textarea
        ref={field}
        aria-label="scenario source (YAML)"
        spellcheck={false}
        defaultValue={text}
        onInput={(event) => {
          const { value } = event.currentTarget;
          clearTimeout(typing.current);
          typing.current = setTimeout(() => stage.editScenario(value), EDIT_DEBOUNCE_MS);
        }}
        // Apply the edit on blur, so that the user's next action uses the edited scenario.
        onChange={(event) => {
          clearTimeout(typing.current);
          stage.editScenario(event.currentTarget.value);
        }}
      />
    </section>
  );
}

function SavedRunPicker(
  { stage, source }: { readonly stage: PageState; readonly source: SavedRunSource },
): JSX.Element {
  void stage.player.loaded.value;
  const { runs, shown } = source;
  return (
    <div class="bar" role="group" aria-label="displayed run">
      {runs.map((run) => (
        <button
          key={run.why}
          type="button"
          aria-pressed={run === shown}
          onClick={() => {
            source.show(run);
            stage.focusKeyEvent();
          }}
        >
          {run.why}
          {run.repeats && `, seed ${run.spec.seed}`}
        </button>
      ))}
      <button
        type="button"
        title="simulate the same scenario in this page"
        aria-pressed={shown === undefined}
        onClick={() => source.simulate()}
      >
        simulated
      </button>
      {shown !== undefined && shown.leftOut > 0 && (
        <span class="dim">{shown.leftOut} events are omitted. Simulate the run to see them.</span>
      )}
    </div>
  );
}
