// The advanced view's editor for the scenario and seed.

import { useSignalEffect } from "@preact/signals";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { MAX_SEED, parseInteger } from "../../../../actors/util/integers.ts";
import { Phrase, Problem } from "../phrase.tsx";
import { SavedRunSource } from "../state/simulated_source.ts";
import type { PageState } from "../state/page_state.ts";
import { copyToClipboard, saveAsFile } from "../export_data.ts";

/** The time after the last keystroke at which an edited scenario is simulated. */
const EDIT_DEBOUNCE_MS = 500;

/** Returns the displayed run's trace as NDJSON, in the format that `troupe run` saves. */
function serializeTrace({ player }: PageState): string {
  const lines = [...player.loaded.value?.history.lines ?? []].sort((a, b) => a.seq - b.seq);
  return lines.map((line) => `${JSON.stringify(line)}\n`).join("");
}

export function ScenarioEditor({ stage }: { readonly stage: PageState }): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null);
  const typing = useRef<ReturnType<typeof setTimeout>>(undefined);
  /** Whether the field has text that the page has not applied yet. Nothing may replace that text. */
  const hasDraft = useRef(false);
  const apply = async (element: HTMLTextAreaElement): Promise<void> => {
    clearTimeout(typing.current);
    const { value } = element;
    await stage.editScenario(value);
    if (element.value === value) hasDraft.current = false;
  };
  useSignalEffect(() => {
    const { text } = stage.spec.value!;
    const element = field.current;
    if (element === null || hasDraft.current || element.value === text) return;
    const isLonger = text.length > element.value.length;
    element.value = text;
    if (isLonger) element.scrollTop = element.scrollHeight;
  });
  const { text, without = false } = stage.spec.value!;
  const { onlyReplay = false } = stage.source.can;
  const lesson = stage.player.loaded.value?.run.lesson;
  return (
    <section class="side-panel" aria-label="Scenario">
      {stage.source instanceof SavedRunSource && (
        <SavedRunPicker stage={stage} source={stage.source} />
      )}
      <div class="bar">
        <h2>Scenario</h2>
        {!onlyReplay && <SeedControls stage={stage} />}
        <button
          type="button"
          onClick={async () =>
            await copyToClipboard(await stage.exportScenario()) || field.current?.select()}
        >
          copy
        </button>
        <button
          type="button"
          onClick={async () => saveAsFile("scenario.yaml", await stage.exportScenario())}
        >
          save
        </button>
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
              onChange={() => stage.play({ without: !without })}
            />
            <Phrase text={`without ${lesson.rule}`} />
          </label>
        )}
      </div>
      <Problem text={stage.player.problems.value.join("\n")} />
      <textarea
        ref={field}
        aria-label="scenario source (YAML)"
        spellcheck={false}
        readOnly={onlyReplay}
        defaultValue={text}
        onInput={({ currentTarget }) => {
          hasDraft.current = true;
          clearTimeout(typing.current);
          typing.current = setTimeout(() => apply(currentTarget), EDIT_DEBOUNCE_MS);
        }}
        // Apply the edit on blur, so that the user's next action uses the edited scenario.
        onBlur={({ currentTarget }) => hasDraft.current && apply(currentTarget)}
      />
    </section>
  );
}

function SeedControls({ stage }: { readonly stage: PageState }): JSX.Element {
  const { seed } = stage.spec.value!;
  const [problem, setProblem] = useState("");
  const play = (text: string): void => {
    try {
      stage.play({ seed: String(parseInteger(text, 0, MAX_SEED)) });
      setProblem("");
    } catch (error) {
      setProblem(`Invalid seed. ${(error as RangeError).message}`);
    }
  };
  return (
    <>
      <label>
        seed{" "}
        <input
          type="number"
          min="0"
          value={seed}
          onChange={(event) => play(event.currentTarget.value)}
        />
      </label>
      <button type="button" onClick={() => play(String(Number(seed) + 1))}>next</button>
      <button type="button" onClick={() => stage.dialog.value = "seeds"}>200 seeds</button>
      <Problem text={problem} />
    </>
  );
}

function SavedRunPicker(
  { stage, source }: { readonly stage: PageState; readonly source: SavedRunSource },
): JSX.Element {
  void stage.player.loaded.value;
  const { runs, shown, can } = source;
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
      {!can.onlyReplay && (
        <button
          type="button"
          title="simulate the same scenario in this page"
          aria-pressed={shown === undefined}
          onClick={() => source.simulate()}
        >
          simulated
        </button>
      )}
      {shown !== undefined && shown.leftOut > 0 && (
        <span class="dim">
          {shown.leftOut} events are omitted.{!can.onlyReplay && " Simulate the run to see them."}
        </span>
      )}
    </div>
  );
}
