// The keyboard shortcuts of the web UI.

import { FAULT_OFFERS, HEAL } from "../../fault_offers.ts";
import { isGuess } from "../../history/steps.ts";
import type { PageState } from "./page_state.ts";
import { findSequel, isAtStoryEnd } from "./story_end.ts";

/** Returns the action for each keyboard shortcut, by `KeyboardEvent.key`. */
export function createShortcuts(state: PageState): Readonly<Record<string, () => void>> {
  const { player } = state;
  const onArrowKey = (direction: 1 | -1): void => {
    if (player.steps.value.length === 0) player.seekToEvent(direction);
    else if (direction === 1) state.nextStep();
    else player.previousStep();
  };
  return {
    " ": () => player.step.value === undefined ? state.toggle() : state.nextStep(),
    ArrowRight: () => onArrowKey(1),
    ArrowLeft: () => onArrowKey(-1),
    // A presentation remote sends only PageUp and PageDown. At the end of a scenario, PageDown
    // therefore also triggers the main button, such as "Next story".
    PageDown: () => isAtStoryEnd(state) ? findSequel(state)[1]() : onArrowKey(1),
    PageUp: () => onArrowKey(-1),
    Home: () => player.seek(player.guided.value ? player.beginning : -Infinity),
    End: () => player.seek(Infinity),
    "[": () => player.changeSpeed(-1),
    "]": () => player.changeSpeed(1),
    "+": () => state.zoom.value = Math.min(state.zoom.value * 2, 4096),
    "=": () => state.zoom.value = Math.min(state.zoom.value * 2, 4096),
    "-": () => state.zoom.value = Math.max(state.zoom.value / 2, 1),
    "0": () => state.zoom.value = 1,
    z: () => state.undo(),
    y: () => state.redo(),
    m: () => state.switchView(state.view.value === "desk" ? "scene" : "desk"),
    l: () => state.setPresenting(!state.isPresenting.value),
    "?": () => state.dialog.value = "help",
    Escape: () => {
      state.closeCard();
      state.selectedPeers.value = [];
      state.picked.value = undefined;
      if (state.isPresenting.value) state.setPresenting(false);
      if (state.view.value === "stories" || state.view.value === "pair") state.switchView("scene");
    },
    ...Object.fromEntries(Array.from({ length: 9 }, (_, i) => [String(i + 1), () => {
      const step = player.step.value;
      if (step !== undefined && isGuess(step)) state.clickPeer(i);
      else state.togglePeerSelection(i);
    }])),
    ...Object.fromEntries(
      [HEAL, ...Object.values(FAULT_OFFERS).flat()].flatMap((offer) =>
        offer.key === undefined ? [] : [[offer.key, () => state.injectOffer(offer)]]
      ),
    ),
  };
}
