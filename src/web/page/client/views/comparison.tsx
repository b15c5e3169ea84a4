// The comparison view. It shows two runs side by side: with and without the user's last fault, or
// with and without an election rule.

import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { printable } from "../../../../actors/util/text.ts";
import type { Span } from "../../history/pace.ts";
import type { IndexedRun } from "../../history/frame.ts";
import { computeFrame, listLeadershipPeriods } from "../../history/frame.ts";
import { buildSteps, findKeyStep, listManualFaults } from "../../history/steps.ts";
import type { FaultVerb } from "../../../../p2p/cluster/mod.ts";
import type { ScenarioControls } from "../../source.ts";
import { Phrase } from "../phrase.tsx";
import { computeRingSizes } from "../diagram/geometry.ts";
import type { LoadedRun } from "../state/player.ts";
import { indexTrace } from "../state/player.ts";
import { Ring } from "../diagram/ring.tsx";
import type { PageState } from "../state/page_state.ts";
import { LeadershipStrip } from "./timeline.tsx";
import { formatSpan } from "../times.ts";

/** The faults whose names are also nouns. */
const FAULT_NOUNS: readonly FaultVerb[] = ["crash", "pause", "partition"];

/** Two runs to compare over one time range, with a headline that summarizes the difference. */
interface Comparison extends Span {
  readonly headline: string;
  readonly sides:
    readonly (readonly [name: string, run: IndexedRun, failedChecks?: readonly string[]])[];
  /** The time that best shows the difference between the runs. Defaults to the end of the range. */
  readonly best?: number | undefined;
}

/**
 * Returns the total milliseconds between `from` and `to` during which the number of trackers
 * (leaders) satisfies the given predicate. For example, `(n) => n === 0` measures the time without
 * a tracker.
 */
function sumTimeWithTrackers(
  { history }: IndexedRun,
  { from, to }: Span,
  matchesCount: (n: number) => boolean,
): number {
  return listLeadershipPeriods(history).filter(({ epochs }) => matchesCount(epochs.length))
    .reduce((sum, one) => sum + Math.max(0, Math.min(one.to, to) - Math.max(one.from, from)), 0);
}

/**
 * Simulates a variant of the displayed run and summarizes how the two runs differ. If the user has
 * injected faults, the variant omits the last one. Otherwise, the variant turns on or off the
 * election rule that the scenario demonstrates. Returns undefined if there is nothing to compare.
 */
async function buildComparison(
  loaded: LoadedRun,
  scenarios: ScenarioControls,
): Promise<Comparison | undefined> {
  const { history, run, known } = loaded;
  const fault = listManualFaults(history).at(-1);
  const electionTimeoutMs = run.rules?.electionTimeoutMs ?? 150;
  if (fault !== undefined) {
    const win = history.majorEvents.find(({ kind, t }) =>
      kind === "election.win" && t > fault.from
    );
    const from = Math.max(0, fault.from - electionTimeoutMs / 2);
    const to = Math.min(
      known,
      (win?.t ?? fault.from + 2 * electionTimeoutMs) + electionTimeoutMs / 2,
    );
    const other = indexTrace(
      await scenarios.simulateInBackground(scenarios.spec, to + electionTimeoutMs, fault.id),
    );
    const [now, before] = [loaded, other].map((one) =>
      sumTimeWithTrackers(one, { from, to }, (n) => n === 0)
    );
    const noun = FAULT_NOUNS.find((verb) => verb === fault.verb) ?? "fault";
    const cost = now! - before! < 0.05
      ? "added no time without a tracker"
      : `added ${win === undefined ? "at least " : ""}${
        formatSpan(now! - before!)
      } without a tracker`;
    const sides = [[`Without your ${noun}`, other], [`With your ${noun}`, loaded]] as const;
    return { from, to, headline: `Your ${noun} ${cost}.`, sides };
  }
  if (run.lesson === undefined) return undefined;
  const { rule, isLacking } = run.lesson;
  const to = Math.min(known, run.until ?? known);
  const other = indexTrace(
    await scenarios.simulateInBackground({ ...scenarios.spec, without: !isLacking }, to),
  );
  const [lacking, whole] = isLacking ? [loaded, other] : [other, loaded];
  const [failedWithout, failedWith] = await Promise.all(
    [true, false].map(async (without) =>
      (await scenarios.evaluate({ ...scenarios.spec, without })).failedChecks
    ),
  );
  return {
    from: 0,
    to,
    headline: `The rule: ${printable(rule)}.`,
    sides: [["Without the rule", lacking, failedWithout!], ["With the rule", whole, failedWith!]],
    best: findKeyStep(buildSteps(lacking))?.t,
  };
}

/** Renders the comparison view. It simulates the second run once the current run has ended. */
export function ComparisonView(
  { stage, scenarios }: { readonly stage: PageState; readonly scenarios: ScenarioControls },
): JSX.Element {
  const { player } = stage;
  const compared = useSignal<Comparison | undefined>(undefined);
  const loaded = player.ending.value && player.loaded.value;
  useEffect(() => {
    let isOver = false;
    if (loaded === undefined) return;
    buildComparison(loaded, scenarios).then((found) => {
      if (isOver) return;
      if (found === undefined) return stage.switchView("scene");
      compared.value = found;
      player.seek(found.best ?? found.from);
      player.playUntil(found.best ?? found.to);
    }, (error: Error) => player.reportProblems([error.message]));
    return () => void (isOver = true);
  }, [loaded]);
  const { headline = "Simulating both runs…", sides = [], ...range } = compared.value ?? {};
  return (
    <>
      <section class="words">
        <h1 class="sentence" aria-live="polite">
          <Phrase text={headline} />
        </h1>
        <button type="button" class="soft" onClick={() => stage.switchView("scene")}>Back</button>
      </section>
      <section class="pair-of" aria-label="Both runs">
        {sides.map(([name, run, failedChecks]) => (
          <ComparedRun key={name} {...{ stage, name, run, failedChecks }} range={range as Span} />
        ))}
      </section>
    </>
  );
}

/** Renders one side of the comparison: the run's diagram, its leadership timeline and a summary. */
function ComparedRun(
  { stage: { player }, name, run, range, failedChecks }: {
    readonly stage: PageState;
    readonly name: string;
    readonly run: IndexedRun;
    readonly range: Span;
    readonly failedChecks: readonly string[] | undefined;
  },
): JSX.Element {
  const t = Math.min(player.t.value, range.to);
  const [nobody, two] = [
    sumTimeWithTrackers(run, range, (n) => n === 0),
    sumTimeWithTrackers(run, range, (n) => n > 1),
  ];
  const wins =
    run.history.majorEvents.filter(({ kind, t }) =>
      kind === "election.win" && t > range.from && t <= range.to
    ).length;
  const facts = [
    ...run.history.violations.map(({ epoch, winners }) =>
      `${winners.map(({ peer }) => peer).join(" and ")} both won epoch ${epoch}`
    ),
    nobody > 0 && `${formatSpan(nobody)} without a tracker`,
    two > 0 && `${formatSpan(two)} with two trackers`,
    wins > 1 && `${wins} elections`,
  ].filter(Boolean);
  return (
    <figure>
      <div class="stage">
        <Ring
          picture={computeFrame(run, t, player.pace.value)}
          sizes={computeRingSizes(run.run.peers.length, false)}
        />
      </div>
      <LeadershipStrip history={run.history} range={range} until={range.to} t={t} />
      <figcaption>
        <b>{name}</b> {facts.join(", ") || "one tracker throughout"}
        {failedChecks !== undefined && (
          <p class={failedChecks.length > 0 ? "bad" : "good"}>
            {failedChecks.length > 0
              ? `Failed: ${printable(failedChecks.join(", "))}`
              : "No check failed"}
          </p>
        )}
      </figcaption>
    </figure>
  );
}
