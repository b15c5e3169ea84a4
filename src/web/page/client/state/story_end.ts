// Decides when a story has ended, and what the web UI offers next.

import type { PageState } from "./page_state.ts";

/**
 * Whether playback is at the last caption that the scenario's author wrote. False if the user has
 * injected a fault.
 */
export function isAtStoryEnd({ player }: PageState): boolean {
  const { run, history } = player.loaded.peek() ?? {};
  const step = player.step.peek();
  return step?.isNote === true && run?.touched === undefined &&
    history!.notes.length >= run!.notes!.length && step.t === player.steps.peek().at(-1)?.t;
}

/** Returns the main button that appears when a story ends, such as "Next story". */
export function findSequel(state: PageState): readonly [label: string, action: () => void] {
  if (state.player.loaded.peek()?.run.lesson?.isLacking) {
    return ["Replay with the rule", () => state.play({ without: false })];
  }
  const at = state.stories.indexOf(state.story.peek()!);
  const next = at < 0 ? undefined : state.stories[at + 1];
  return next === undefined
    ? ["More stories", () => state.switchView("stories")]
    : ["Next story", () => state.play(next)];
}
