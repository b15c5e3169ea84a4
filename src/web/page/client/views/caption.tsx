// The caption next to the cluster diagram, and the action buttons below the caption.

import { untracked, useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { printable } from "../../../../actors/util/text.ts";
import { listPeers } from "../../../../p2p/cluster/voters/voter_outlook.ts";
import { FAULT_OFFERS } from "../../fault_offers.ts";
import { listActiveFaults } from "../../history/active_faults.ts";
import { isQuorumLost, leadersAt } from "../../history/frame.ts";
import { describeQuorum, describeState } from "../../history/state_caption.ts";
import type { CaptionText, Step } from "../../history/steps.ts";
import { describePaused, isGuess, listManualFaults, SENTENCE_END } from "../../history/steps.ts";
import type { RunInfo } from "../../source.ts";
import { Phrase, Problem } from "../phrase.tsx";
import type { LoadedRun } from "../state/player.ts";
import { epochColor } from "../diagram/ring.tsx";
import type { PageState } from "../state/page_state.ts";
import { findSequel, isAtStoryEnd } from "../state/story_end.ts";

/** A caption with more characters than this uses a smaller font. */
const LONG_CAPTION_LENGTH = 70;
const PEER_AT_SENTENCE_START = new RegExp(`(?<=^|${SENTENCE_END}\\s+)p(?=eer-\\d)`, "g");

/** Re-renders only when the caption changes, rather than on every frame. */
export function Caption({ stage }: { readonly stage: PageState }): JSX.Element {
  const { player } = stage;
  const key = useComputed(() => {
    const loaded = player.loaded.value;
    const t = player.t.value;
    return loaded && JSON.stringify([
      chooseCaption(stage, loaded),
      player.step.value,
      leadersAt(loaded.history, player.step.value?.t ?? t),
      explainLostQuorum(loaded, t),
      listActiveFaults(loaded.history, t).map(({ ids, targets }) => [ids, targets]),
      player.steps.value.length,
      loaded.run.lesson,
      stage.story.value?.name,
    ]);
  });
  void key.value;
  const current = player.loaded.peek();
  const step = player.step.peek();
  const t = player.t.peek();
  const { headline: title, below }: CaptionText = current === undefined
    ? { headline: "Starting the peers…" }
    : untracked(() => chooseCaption(stage, current));
  const isAdvanced = stage.view.value === "desk";
  const headline = isAdvanced && current ? describeLeaders(current, t) : title;
  const detail = isAdvanced && current ? explainLostQuorum(current, t) : below;
  const Heading = stage.isReport ? "h2" : "h1";
  const named = (text: string): (JSX.Element | string)[] =>
    text.split(/(\b[Pp]eer-\d+)/).map((part, i) => {
      const peer = current?.run.peers.indexOf(part.toLowerCase()) ?? -1;
      if (i % 2 === 0) return part;
      const { role = "down", epoch = 0 } = current?.history.at(peer, step?.t ?? t) ?? {};
      return <em key={i} style={{ "--c": epochColor(role === "down" ? 0 : epoch) }}>{part}</em>;
    });
  return (
    <section class="words" aria-label="Caption">
      {current !== undefined && step?.isNote && (
        <StoryProgress {...{ stage, loaded: current, step }} />
      )}
      {current !== undefined && stage.returnToPresent && <Tense stage={stage} />}
      {/* The keys replace each caption as a whole. See Phrase. */}
      <div aria-live="polite">
        <Heading
          key={headline}
          class={`sentence ${title.length > LONG_CAPTION_LENGTH ? "long" : ""}`}
        >
          {capitalizePeers(headline).split("\n").map((line, i) => (
            <span key={i}>{named(`${line} `)}</span>
          ))}
        </Heading>
        {detail !== undefined && (
          <p key={`below ${detail}`} class="below">{named(capitalizePeers(detail))}</p>
        )}
      </div>
      {!isAdvanced && <Problem text={player.faultProblem.value} />}
      {current !== undefined && !isAdvanced && !stage.isPast && (
        <div class="acts">
          {step === undefined
            ? <SuggestedFaults {...{ stage, loaded: current, t }} />
            : <StepButtons {...{ stage, loaded: current, step }} />}
        </div>
      )}
    </section>
  );
}

function chooseCaption({ player, guess }: PageState, run: LoadedRun): CaptionText {
  const [step, t] = [player.step.value, player.t.value];
  if (step === undefined) return describeState(run, t, guess.value);
  return player.isMoving.value ? step : describePaused(run.history, step, t);
}

/** Capitalizes a peer's name that begins a sentence, and escapes control characters in each line. */
function capitalizePeers(text: string): string {
  return text.split("\n").map(printable).join("\n").replace(PEER_AT_SENTENCE_START, "P");
}

/** Says whether the page shows the present of a running cluster, and offers the way back to it. */
function Tense({ stage }: { readonly stage: PageState }): JSX.Element {
  if (stage.isPast) {
    return (
      <p key="past" class="kicker tense">
        <b>○ This is the past.</b>
        <button type="button" class="soft" onClick={stage.returnToPresent}>Back to live</button>
      </p>
    );
  }
  return stage.source.present?.value === undefined
    ? <p key="silent" class="kicker tense">○ no answer</p>
    : (
      <p key="live" class="kicker tense">
        <b class="good">● live</b>
      </p>
    );
}

/** Returns the terse caption of the advanced view, which names each tracker and its epoch. */
function describeLeaders({ history }: LoadedRun, t: number): string {
  const leaders = leadersAt(history, t);
  return leaders.map(({ peer, epoch }) => `${history.peers[peer]} leads in epoch ${epoch}.`)
    .join(" ") || "There is no tracker.";
}

function explainLostQuorum(run: LoadedRun, t: number): string | undefined {
  const { history } = run;
  // Before the first epoch, the peers are still starting.
  const hasBegun = history.peers.some((_, peer) => (history.at(peer, t)?.epoch ?? 0) > 0);
  if (!hasBegun || !isQuorumLost(run, t)) return undefined;
  return `No election can succeed. ${describeQuorum(run, t)}`;
}

interface StepProps {
  readonly stage: PageState;
  readonly loaded: LoadedRun;
  readonly step: Step;
}

/** Renders the line above a caption: the story's name and a progress indicator for its steps. */
function StoryProgress({ stage, loaded: { run }, step }: StepProps): JSX.Element {
  const notes = stage.player.steps.peek().filter(({ isNote }) => isNote);
  const at = notes.findIndex(({ t }) => t === step.t);
  const { lesson } = run;
  const variant = lesson
    ? `, ${lesson.isLacking ? "without" : "with"} ${printable(lesson.rule)}`
    : "";
  return (
    <p class="kicker">
      <span class="steps" role="img" aria-label={`step ${at + 1} of ${notes.length}`}>
        {notes.slice(0, 12).map((_, i) => (
          <i key={i} class={i === at ? "on" : i < at ? "past" : ""} />
        ))}
      </span>
      <Phrase text={printable(run.name) + variant} />
    </p>
  );
}

/** Links to the real incident behind a scenario, and says how the scenario differs from it. */
export function SourceCitation(
  { after, isBrief = false }: {
    readonly after: NonNullable<RunInfo["after"]>;
    readonly isBrief?: boolean;
  },
): JSX.Element {
  return (
    <p key={after.what} class="source">
      Loosely based on{" "}
      <a href={after.report} target="_blank" rel="noreferrer">{printable(after.what)}</a>.
      {!isBrief && after.differs !== undefined && <span>{` ${printable(after.differs)}`}</span>}
    </p>
  );
}

/** Renders the buttons that continue from a step, or that offer the next story at the end. */
function StepButtons({ stage, loaded: { run }, step }: StepProps): JSX.Element {
  const source = run.after && <SourceCitation after={run.after} isBrief={step.isCaveat === true} />;
  const onward = (): void => stage.nextStep();
  if (isGuess(step)) {
    return (
      <>
        <b>Select a peer.</b>
        <button key="main" type="button" class="plain" onClick={onward}>
          <Phrase text="Show the answer" />
        </button>
      </>
    );
  }
  if (!isAtStoryEnd(stage)) {
    return (
      <>
        <button key="main" type="button" class="big" onClick={onward}>
          <Phrase text="Continue" /> <kbd aria-hidden="true">space</kbd>
        </button>
        {source && <div class="more">{source}</div>}
      </>
    );
  }
  const { lesson } = run;
  const [label, action] = findSequel(stage);
  return (
    <>
      <button key="main" type="button" class="big" onClick={action}>
        <Phrase text={label} />
      </button>
      <div key="end" class="more">
        {lesson?.isLacking === false && (
          <button
            type="button"
            class="soft"
            onClick={() => stage.switchView("pair")}
          >
            Side by side
          </button>
        )}
        {!lesson?.isLacking && (
          <button type="button" class="soft" onClick={onward}>Break it yourself</button>
        )}
        {source}
      </div>
    </>
  );
}

/**
 * Renders buttons that suggest faults to inject, for times when no caption is displayed. It shows
 * one button at first, and three more once a fault has occurred.
 */
function SuggestedFaults(
  { stage, loaded, t }: {
    readonly stage: PageState;
    readonly loaded: LoadedRun;
    readonly t: number;
  },
): JSX.Element {
  const [{ can }, { history }] = [stage.source, loaded];
  const refusal = can.refusal("crash");
  if (refusal !== undefined) return <p class="dim">{refusal}.</p>;
  const [leader] = leadersAt(history, t);
  const tracker = history.peers[leader?.peer ?? -1];
  // A scenario names the role, so that the fault also hits the tracker with other seeds.
  const target = can.back ? "tracker" : tracker!;
  const active = listActiveFaults(history, t);
  const walls = active.filter(({ blocked }) => blocked.length > 0);
  const pause = active.find(({ verb }) => verb === "pause");
  const chooseAction = (): [name: string, act: () => void] => {
    if (walls.length > 0) return ["Heal the network", () => stage.endFaults(walls)];
    if (pause) return [`Resume ${listPeers(pause.targets)}`, () => stage.endFaults([pause])];
    if (tracker !== undefined) {
      return [`Crash ${tracker}`, () => stage.injectOffer(FAULT_OFFERS.crash[0]!, [target])];
    }
    if (active.length > 0) {
      const areCrashes = active.every(({ verb }) => verb === "crash");
      return [areCrashes ? "Restart the peers" : "Heal all faults", () => stage.endFaults(active)];
    }
    return ["Continue", () => stage.player.seekToEvent(1)];
  };
  const [name, act] = chooseAction();
  const soft = (name: string, act: () => void): JSX.Element => (
    <button type="button" class="soft" data-fault onClick={act}>{name}</button>
  );
  const count = history.peers.length;
  // Returns the largest possible minority of peers that includes the tracker. The
  // group consists of the tracker and the peers just before it in the list.
  const listMinorityWithTracker = (): (number | string)[] =>
    Array.from(
      { length: Math.max(1, (count - 1) >> 1) },
      (_, i) => i === 0 ? target : (leader!.peer + count - i) % count,
    );
  return (
    <>
      <button key="main" type="button" class="big" data-fault onClick={act}>
        <Phrase text={printable(name)} />
      </button>
      {history.faults.all.some(({ from }) => from <= t) && (
        <div key="faults" class="more">
          {tracker !== undefined && walls.length === 0 && (
            <>
              {soft("Pause", () => stage.injectOffer(FAULT_OFFERS.pause[0]!, [target]))}
              {count > 1 && soft("Partition", () => stage.partition(listMinorityWithTracker()))}
              {soft("Drop messages", () => stage.injectOffer(FAULT_OFFERS.link[0]!, [target]))}
            </>
          )}
          {listManualFaults(history).length > 0 && (
            <p class="secondary-actions">
              <button type="button" class="plain" onClick={() => stage.switchView("pair")}>
                Before and after
              </button>
              {stage.changes.undo.value.length > 0 && (
                <button
                  type="button"
                  class="plain"
                  onClick={() => stage.undo()}
                >
                  Undo
                </button>
              )}
            </p>
          )}
        </div>
      )}
    </>
  );
}
