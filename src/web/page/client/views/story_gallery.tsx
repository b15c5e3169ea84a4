// The gallery of built-in demo scenarios, called stories. Each tile shows a thumbnail of the
// story's key moment.

import { signal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { Pace } from "../../history/pace.ts";
import { computeFrame, type Frame } from "../../history/frame.ts";
import { buildSteps, findKeyStep, isGuess } from "../../history/steps.ts";
import type { ScenarioControls, Story } from "../../source.ts";
import { computeRingSizes } from "../diagram/geometry.ts";
import { indexTrace } from "../state/player.ts";
import { Ring } from "../diagram/ring.tsx";
import type { PageState } from "../state/page_state.ts";

/** How much of each story is simulated to find the frame for its thumbnail. */
const THUMBNAIL_SIMULATION_MS = 3_100;

/** The thumbnails that have been computed so far, by story name. */
const tiles = signal<Readonly<Record<string, { picture: Frame; isAsking: boolean }>>>({});

/**
 * Simulates the start of each story, and stores the diagram of its key moment in `tiles`. Skips
 * stories that already have a thumbnail.
 */
async function computeThumbnails(
  stories: readonly Story[],
  scenarios: ScenarioControls,
  stop: AbortSignal,
): Promise<void> {
  for (const story of stories) {
    if (stop.aborted) return;
    if (story.name in tiles.peek()) continue;
    const run = indexTrace(await scenarios.simulateInBackground(story, THUMBNAIL_SIMULATION_MS));
    const step = findKeyStep(buildSteps(run).filter(({ t }) => t < THUMBNAIL_SIMULATION_MS));
    const picture = computeFrame(run, step?.t ?? 0, new Pace([], 0.025, 0.025));
    const isAsking = step !== undefined && isGuess(step);
    tiles.value = { ...tiles.peek(), [story.name]: { picture, isAsking } };
  }
}

const GALLERY_SECTIONS = [
  ["experiment", "Stories about leader election"],
  ["outage", "Stories inspired by outages and Jepsen tests"],
] as const;

export function StoryGallery(
  { stage, scenarios }: { readonly stage: PageState; readonly scenarios: ScenarioControls },
): JSX.Element {
  useEffect(() => {
    const stop = new AbortController();
    computeThumbnails(stage.stories, scenarios, stop.signal).catch((error: Error) =>
      stage.player.reportProblems([error.message])
    );
    return () => stop.abort();
  }, []);
  return (
    <div class="stories">
      <h1 class="unseen">Stories</h1>
      {GALLERY_SECTIONS.map(([kind, heading]) => (
        <section key={kind} aria-label={heading}>
          <h2>{heading}</h2>
          <ul class="tiles">
            {stage.stories.filter((story) => story.kind === kind).map((story) => {
              const tile = tiles.value[story.name];
              return (
                <li key={story.name}>
                  <button type="button" title={story.teaches} onClick={() => stage.play(story)}>
                    {tile === undefined ? <div class="ring blank" /> : (
                      <Ring
                        {...tile}
                        sizes={computeRingSizes(tile.picture.peers.length, true)}
                        isMute
                      />
                    )}
                    <b>{story.title}</b>
                    {story.after !== undefined && <span>{story.after}</span>}
                  </button>
                </li>
              );
            })}
            {kind === "experiment" && (
              <li>
                <button type="button" onClick={() => stage.play(stage.home!)}>
                  <div class="ring blank own" aria-hidden="true">+</div>
                  <b>Inject your own faults</b>
                </button>
              </li>
            )}
          </ul>
        </section>
      ))}
    </div>
  );
}
