// The event log of the advanced view, and the list of failed checks.

import { useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { printable } from "../../../../actors/util/text.ts";
import type { CheckResult } from "../../../../lab/run/mod.ts";
import { describeCauses } from "../../history/causes.ts";
import type { RunHistory } from "../../history/history.ts";
import { fillNote } from "../../history/notes.ts";
import { Phrase } from "../phrase.tsx";
import type { PageState } from "../state/page_state.ts";
import { formatRunTime } from "../times.ts";

const MAX_LOG_ROWS = 60;

/** Lists the events up to the playback position, newest first. */
export function EventLog({ stage }: { readonly stage: PageState }): JSX.Element {
  const { player, picked } = stage;
  // Re-render only when the visible events change, rather than on every frame.
  const last = useComputed(() => {
    const history = player.loaded.value?.history;
    const t = player.t.value;
    return `${history?.latest(t, 1)[0]?.seq} ${history?.noteAt(t)?.t} ${history?.known}`;
  });
  void last.value;
  const history = player.loaded.peek()?.history;
  const t = player.t.peek();
  const note = history?.noteAt(t);
  return (
    <section class="log" aria-label="Events">
      <h2>
        Events <span>newest first</span>
      </h2>
      {note !== undefined && (
        <p class="said">
          <Phrase text={fillNote(history!, note)} />
        </p>
      )}
      <ol>
        {history?.latest(t, MAX_LOG_ROWS).map(({ seq, t, text, tone }) => (
          <li key={seq} class={tone === "plain" ? "" : tone}>
            <button
              type="button"
              title="go to this event and show its causes"
              aria-expanded={picked.value === seq}
              onClick={() => stage.selectEvent(seq)}
            >
              {formatRunTime(t, player.source)}
            </button>
            <span>{keepNamesWhole(printable(text))}</span>
            {picked.value === seq && <Causes stage={stage} seq={seq} />}
          </li>
        ))}
      </ol>
    </section>
  );
}

/** Browsers may break a line after any hyphen, also within a name such as `peer-2`. */
function keepNamesWhole(text: string): (JSX.Element | string)[] {
  return text.split(/(\b[\w.]{1,20}-\d+\b)/).map((part, i) =>
    i % 2 === 0 ? part : <span key={i} class="name-whole">{part}</span>
  );
}

function Causes({ stage, seq }: { readonly stage: PageState; readonly seq: number }): JSX.Element {
  const causes = describeCauses(stage.player.loaded.value!.history, seq);
  return (
    <ol class="causes" aria-label="causes">
      {causes.length === 0 && <li class="dim">The trace records no cause for this event.</li>}
      {causes.map(({ seq, t, text }) => (
        <li key={seq}>
          <span class="dim">{formatRunTime(t, stage.player.source)}</span>{" "}
          {keepNamesWhole(printable(text))}
        </li>
      ))}
    </ol>
  );
}

/**
 * Lists the failed checks with buttons that jump to the evidence. Until the run has ended, it lists
 * only epochs that had two winners.
 */
export function FailedChecks({ stage }: { readonly stage: PageState }): JSX.Element | null {
  const { player } = stage;
  const loaded = player.loaded.value;
  if (loaded === undefined) return null;
  const checks = player.ending.value?.checks ?? [];
  const failed = checks.length > 0
    ? checks.filter(({ verdict }) => verdict === "fail")
    : describeViolations(loaded.history);
  if (failed.length === 0) return null;
  const timeOf = (seq: number): string =>
    formatRunTime(loaded.history.line(seq)?.t ?? NaN, player.source);
  return (
    <div class="broken" role="alert" tabindex={0}>
      {failed.map(({ check, message, evidence = [] }) => (
        <p key={`${check} ${message}`}>
          <strong>{check}</strong> failed: {message}
          {evidence.filter((seq, i) =>
            evidence.findIndex((one) => timeOf(one) === timeOf(seq)) === i
          ).slice(-6).map((seq) => {
            const line = loaded.history.line(seq);
            return line === undefined
              ? null
              : (
                <button key={seq} type="button" onClick={() => stage.selectEvent(seq)}>
                  {formatRunTime(line.t, stage.player.source)}
                </button>
              );
          })}
        </p>
      ))}
    </div>
  );
}

function describeViolations(
  { violations }: RunHistory,
): readonly Pick<CheckResult, "check" | "message" | "evidence">[] {
  return violations.map(({ epoch, winners }) => ({
    check: "one-winner-per-epoch",
    message: `${winners.map(({ peer }) => peer).join(" and ")} both won epoch ${epoch}`,
    evidence: winners.map(({ seq }) => seq),
  }));
}
