// The state of the web UI, and the actions that the user triggers by pointer or keyboard.

import { batch, computed, effect, type ReadonlySignal, type Signal, signal } from "@preact/signals";
import { compareNatural } from "../../../../actors/util/text.ts";
import type { TraceLine } from "../../../../lab/run/mod.ts";
import { createTimedFault, FAULT_OFFERS, type FaultOffer } from "../../fault_offers.ts";
import type { ActiveFault } from "../../history/active_faults.ts";
import { findKeyEvent, getCausalChain } from "../../history/causes.ts";
import type { Message } from "../../history/messages.ts";
import { isGuess } from "../../history/steps.ts";
import type { ManualFault, RunSpec, Source, Story } from "../../source.ts";
import { Player } from "./player.ts";
import { isSameRun, type PageLocation, UndoHistory, type View } from "./page_location.ts";

/**
 * The duration of the next injected fault in milliseconds. Empty means until it is healed. With
 * `default`, the supervisor ends a crash, and other faults last until they are healed.
 */
export type FaultDuration = "default" | "" | "200" | "1000" | "3000";

interface PageStateOptions {
  /** The page's home (default) run, which plays if the URL does not specify a run. */
  readonly home?: RunSpec;
  readonly stories?: readonly Story[];
  /** Whether the UI is embedded in a report. */
  readonly isReport?: boolean;
  /** The playback position and view that the page shows first. */
  readonly first?: Omit<PageLocation, "spec"> | undefined;
}

/**
 * To drop or delay one message, the page injects a very short fault on that message's link. The
 * fault starts `before` milliseconds before the message is sent, and stays active for `lasts`
 * milliseconds. These values allow for fault times being rounded up to 1/8 ms.
 */
const MESSAGE_FAULT_TIMING_MS = { before: 0.14, lasts: 0.25 };

/**
 * Holds the state of the web UI. Changes to the scenario are queued and applied in order, so that
 * rapid user actions are not lost.
 */
export class PageState {
  readonly player: Player;
  readonly source: Source;
  readonly home: RunSpec | undefined;
  readonly stories: readonly Story[];
  readonly isReport: boolean;
  /** The scenario and seed being played. Undefined for a live cluster. */
  readonly spec: Signal<RunSpec | undefined>;
  /** The built-in demo scenario (story) that matches the current scenario and seed, if any. */
  readonly story: ReadonlySignal<Story | undefined> = computed(() => {
    const { text, seed } = this.spec.value ?? {};
    return this.stories.find((story) => story.text === text && story.seed === seed);
  });
  readonly view: Signal<View>;
  readonly isPresenting: Signal<boolean> = signal(false);
  /** The IDs of the selected peers, which are the targets of the next fault. */
  readonly selectedPeers: Signal<readonly string[]> = signal([]);
  readonly faultDuration: Signal<FaultDuration> = signal("");
  /** Whether the advanced view shows every fault button, instead of only the common faults. */
  readonly showsAllFaults: Signal<boolean> = signal(false);
  /** The peer index or the message whose details card is open. */
  readonly card: Signal<number | Message | undefined> = signal(undefined);
  /** The index of the peer that the user predicts as the next tracker, and when the page asked. */
  readonly #guess = signal<{ readonly peer: number; readonly t: number } | undefined>(undefined);
  /** The predicted peer, from the question until the election after the one that it concerns. */
  readonly guess: ReadonlySignal<number | undefined> = computed(() => {
    const [guess, now] = [this.#guess.value, this.player.t.value];
    if (guess === undefined || now < guess.t) return undefined;
    const wins = this.player.loaded.value!.history.majorEvents.filter(({ kind, t }) =>
      kind === "election.win" && t > guess.t && t <= now
    );
    return wins.length > 1 ? undefined : guess.peer;
  });
  /** The line that the user last drew across the diagram, by dragging, to create a partition. */
  readonly drawn: Signal<PageLocation["drawn"]> = signal(undefined);
  /** The zoom factor of the timeline chart: 1 shows the whole run, and 2 shows half of the run. */
  readonly zoom: Signal<number> = signal(1);
  /** The sequence number of the event whose causes the page displays. */
  readonly picked: Signal<number | undefined> = signal(undefined);
  /** The selected event and its chain of causes, newest first. */
  readonly chain: ReadonlySignal<readonly TraceLine[]> = computed(() => {
    const { history } = this.player.loaded.value ?? {};
    const seq = this.picked.value;
    return history === undefined || seq === undefined ? [] : getCausalChain(history, seq);
  });
  readonly dialog: Signal<"help" | "seeds" | "share" | undefined> = signal(undefined);
  /** A warning about the link that opened the page. */
  readonly notice: Signal<string | undefined> = signal(undefined);
  /**
   * Called after each change that the browser's Back button should undo. `before` is the page state
   * before the change.
   */
  onNavigate: (before: PageLocation) => void = () => {};
  /** Makes the view follow a running cluster. Undefined for a simulation. */
  returnToPresent: (() => void) | undefined;
  readonly changes: UndoHistory = new UndoHistory();
  #queue: Promise<void> = Promise.resolve();
  /**
   * Whether playback was running before it was paused automatically. Opening a details popover or
   * the gallery of built-in scenarios pauses playback.
   */
  #wasPlaying = false;

  constructor(
    source: Source,
    { home, stories = [], isReport = false, first }: PageStateOptions = {},
  ) {
    this.source = source;
    this.home = home;
    this.stories = stories;
    this.isReport = isReport;
    this.spec = signal(source.scenarios?.spec);
    source.scenarios?.onChange((spec) => this.spec.value = spec);
    this.view = signal(isReport || source.scenarios === undefined ? "desk" : "scene");
    this.player = new Player(source, first?.t);
    this.player.prefersReducedMotion = matchMedia("(prefers-reduced-motion: reduce)").matches;
    if (first !== undefined) {
      this.#applyLocation(first);
      this.player.setPlaying(first.isRunning && this.view.value !== "stories");
    }
    effect(() => {
      this.player.guided.value = this.view.value !== "desk";
      if (this.view.value !== "pair") this.player.playUntil(undefined);
    });
  }

  // ------------------------------------------------------------ views and selection

  /** Whether the page shows the past of a running cluster. */
  get isPast(): boolean {
    return this.returnToPresent !== undefined && !this.player.following.value;
  }

  /** The current state, for the URL and for undo. Not available for a live cluster. */
  get location(): PageLocation {
    return {
      spec: this.spec.value!,
      t: this.player.targetPosition,
      isRunning: this.player.isMoving.value,
      view: this.view.value,
      zoom: this.zoom.value,
      picked: this.picked.value,
      drawn: this.drawn.value,
    };
  }

  /**
   * Restores the view, zoom, selected event and drawn partition line, and closes any card or
   * dialog. Does not change the run or the playback position.
   */
  #applyLocation({ view, zoom = 1, picked, drawn }: Omit<PageLocation, "spec">): void {
    batch(() => {
      this.view.value = view ?? (this.isReport ? "desk" : "scene");
      this.zoom.value = zoom;
      this.picked.value = picked;
      this.drawn.value = drawn;
      this.dialog.value = undefined;
      this.#guess.value = undefined;
      this.card.value = undefined;
    });
  }

  /** Switches to another view. Playback pauses while the story gallery is open. */
  switchView(view: View): void {
    const before = this.view.value;
    if (view === before || this.source.can.onlyReplay) return;
    this.closeCard();
    const location = this.source.scenarios && this.location;
    if (view === "stories") this.#pause();
    // Playback may be waiting for the user to read a caption. The advanced view (`desk`) never
    // waits at captions, so pause explicitly. Otherwise, switching views would resume playback.
    if (view === "desk" && this.player.isHeld.value) this.player.setPlaying(false);
    this.view.value = view;
    if (before === "stories") this.player.setPlaying(this.#wasPlaying);
    if (before === "pair") this.player.setPlaying(true);
    if (location && (view === "stories" || view === "pair")) this.onNavigate(location);
  }

  /** Turns presentation mode, which uses fullscreen and large text, on or off. */
  setPresenting(isOn: boolean): void {
    if (this.source.can.onlyReplay) return;
    this.isPresenting.value = isOn;
    if (isOn && this.view.value === "desk") this.switchView("scene");
    // If the browser denies fullscreen, presentation mode still works in the window.
    if (isOn) document.documentElement.requestFullscreen?.().catch(() => {});
    else if (document.fullscreenElement) document.exitFullscreen().catch(() => {});
  }

  /** Remembers whether playback was running, so that it can be resumed later. */
  #pause(): void {
    this.#wasPlaying = this.player.playing.value;
    if (this.#wasPlaying) this.player.setPlaying(false);
  }

  /** Opens the details card of a peer (by index) or of a message, and pauses playback. */
  openCard(what: number | Message): void {
    if (this.card.value === undefined) this.#pause();
    this.card.value = what;
  }

  /** Closes the open details card, and resumes playback if opening the card paused it. */
  closeCard(): void {
    if (this.card.value === undefined) return;
    this.card.value = undefined;
    if (this.#wasPlaying) this.player.setPlaying(true);
  }

  /**
   * Handles a click on a peer. Depending on the state, the click records the user's guess, selects
   * the peer in the advanced view, or toggles the peer's card.
   */
  clickPeer(peer: number): void {
    const step = this.player.step.value;
    if (step !== undefined && isGuess(step)) {
      this.#guess.value = { peer, t: step.t };
      this.player.nextStep();
    } else if (this.view.value === "desk") this.togglePeerSelection(peer);
    else if (this.card.value === peer) this.closeCard();
    else this.openCard(peer);
  }

  /** Closes the open details popover, or else continues playback from the current caption. */
  clickBackground(): void {
    const step = this.player.step.value;
    if (this.card.value !== undefined) this.closeCard();
    else if (step !== undefined && !isGuess(step)) this.nextStep();
  }

  nextStep(): void {
    this.closeCard();
    this.player.nextStep();
  }

  toggle(): void {
    this.card.value = undefined;
    this.player.toggle();
  }

  /** Adds the peer with the index `peer` to the targets of the next fault, or removes it. */
  togglePeerSelection(peer: number): void {
    // The user can select a peer with a number key before the list of peers has loaded. In that
    // case, assume the default IDs `peer-1`, `peer-2` and so on.
    const id = (this.player.loaded.value?.run.peers ?? { [peer]: `peer-${peer + 1}` })[peer];
    if (id === undefined) return;
    const { value } = this.selectedPeers;
    this.selectedPeers.value = value.includes(id)
      ? value.filter((other) => other !== id)
      : [...value, id].sort(compareNatural);
  }

  /** Opens the advanced view with all faults, and selects the peer `id` as their target. */
  openAdvancedFor(id: string): void {
    this.#wasPlaying = false;
    this.selectedPeers.value = [id];
    this.showsAllFaults.value = true;
    this.switchView("desk");
  }

  /** Seeks to the event `seq` and shows its causes. Calling it again deselects the event. */
  selectEvent(seq: number): void {
    const line = this.player.loaded.value?.history.line(seq);
    if (line === undefined) return;
    this.player.seek(line.t);
    this.picked.value = this.picked.value === seq ? undefined : seq;
  }

  /**
   * Waits until the run has ended. Then selects its most important event, such as the evidence of a
   * failed check, and zooms the timeline to that event.
   */
  focusKeyEvent(): void {
    const stop = this.player.ending.subscribe((ending) => {
      const loaded = this.player.loaded.peek();
      if (loaded === undefined || ending === undefined) return;
      const { history, known } = loaded;
      const keyEvent = findKeyEvent(
        history,
        ending.checks.flatMap(({ evidence = [] }) => evidence),
        ending.longestFailover,
      );
      queueMicrotask(() => {
        stop();
        if (keyEvent === undefined) return;
        this.zoom.value = Math.max(1, (known - history.start) / (2 * keyEvent.around));
        this.selectEvent(keyEvent.seq);
      });
    });
  }

  // ------------------------------------------------------------ fault injection

  /** `who` lists the target peers, and defaults to the peers that the user has selected. */
  injectOffer(offer: FaultOffer, who: readonly string[] = this.selectedPeers.value): void {
    const duration = this.view.value === "desk" ? this.faultDuration.value : "default";
    if (duration === "default") return this.#inject(offer.createFault(who));
    this.#inject(createTimedFault(offer, who, Number(duration) || Infinity));
  }

  /** Partitions the peers in `group`, given by index or keyword, from all other peers. */
  partition(group: readonly (number | string)[], drawn?: PageLocation["drawn"]): void {
    const peers = this.player.loaded.value?.run.peers ?? [];
    if (group.length === 0) return;
    this.drawn.value = drawn;
    this.injectOffer(
      FAULT_OFFERS.partition[0]!,
      group.map((peer) => peers[Number(peer)] ?? String(peer)).sort(compareNatural),
    );
  }

  /** Ends the faults in `faults`, and no others. */
  endFaults(faults: readonly ActiveFault[]): void {
    const ids = faults.flatMap(({ ids }) => ids);
    const down = faults.flatMap(({ ids, targets }) => ids.length === 0 ? targets : []);
    if (ids.length > 0) this.#inject({ verb: "undo", with: { faults: ids } });
    if (down.length > 0) this.#inject(FAULT_OFFERS.restart[0]!.createFault(down));
  }

  /** Drops or delays a single message by injecting a very short link fault when it is sent. */
  disruptMessage({ from, to, sent }: Message, how: "lose" | "delay"): void {
    const { peers, rules } = this.player.loaded.value!.run;
    const harm = how === "lose" ? { blocked: true } : { delay: 0.8 * (rules?.heartbeat ?? 50) };
    this.player.seek(sent - MESSAGE_FAULT_TIMING_MS.before);
    this.#inject({
      verb: "link",
      who: peers[from]!,
      for: MESSAGE_FAULT_TIMING_MS.lasts,
      with: { to: peers[to], ...harm },
    });
  }

  /** Injects a fault at the playback position, then positions playback to show the effect. */
  #inject(fault: ManualFault): void {
    const { player, source } = this;
    if (source.can.onlyReplay) return;
    if (this.view.value === "stories" || this.view.value === "pair") return;
    this.returnToPresent?.();
    const at = player.targetPosition ?? 0;
    const isOver = player.ending.value !== undefined && at >= player.loaded.value!.known;
    const ran = this.card.value !== undefined && this.#wasPlaying;
    batch(() => {
      this.selectedPeers.value = [];
      this.notice.value = undefined;
      this.#guess.value = undefined;
      this.card.value = undefined;
    });
    let before: PageLocation | undefined;
    const earlierChanges = this.#queue.then(() => {
      before = source.scenarios && { ...this.location, t: at };
    });
    this.#queue = player.injectFault(fault, at, earlierChanges).then(() => {
      if (before === undefined || isSameRun(before.spec, this.spec.value!)) return;
      const runs = isOver || ran || player.guided.value || player.playing.value;
      // If playback is paused, stop slightly after the fault so that its effect is visible.
      const seen = at + 1 + 5 * (player.loaded.value?.history.messages.medianLatency ?? 0);
      // No caption leads playback past an undo, whose time is rounded up to 1/8 ms.
      const captioned = at + (fault.verb === "undo" ? 0.127 : 0.002);
      player.restart(
        player.guided.value ? captioned : runs && !player.prefersReducedMotion ? at : seen,
        runs,
      );
      this.#recordChange(before);
    });
  }

  // ------------------------------------------------------------ switching scenarios

  #recordChange(before: PageLocation): void {
    this.changes.record(before);
    this.onNavigate(before);
  }

  /** Runs `change` after all earlier changes to the scenario. Does nothing for a live cluster. */
  #enqueue(change: () => void | Promise<void>): void {
    if (this.source.scenarios !== undefined) this.#queue = this.#queue.then(change);
  }

  /** Plays the scenario and seed of `location`, with its playback position and view. */
  #navigate(location: PageLocation): void {
    batch(() => {
      this.#applyLocation(location);
      this.player.restart(location.t, location.isRunning && location.view !== "stories");
      this.source.scenarios!.play(location.spec);
    });
  }

  /**
   * Plays another scenario or seed from the beginning, and records the change for undo. The parts
   * that `change` omits stay as the earlier changes leave them. A new text has all election rules.
   */
  play(change: Partial<RunSpec>): void {
    this.#enqueue(() => {
      const before = this.location;
      this.notice.value = undefined;
      const view = before.view === "desk" ? "desk" : "scene";
      const { text, seed, without = false } = {
        ...before.spec,
        ...change.text !== undefined && { without: false },
        ...change,
      };
      this.#navigate({ spec: { text, seed, without }, isRunning: true, view });
      this.#recordChange(before);
    });
  }

  /**
   * Shows the run and view that a URL describes. If the run is on top of the undo or redo stack, as
   * after the browser's Back or Forward button, the navigation counts as an undo or redo.
   */
  open(location: PageLocation): void {
    this.#enqueue(() => {
      const now = this.location;
      if (!isSameRun(now.spec, location.spec)) this.changes.follow(now, location.spec);
      this.#navigate(location);
    });
  }

  /** Simulates the edited scenario `text`, keeping the playback position. */
  editScenario(text: string): Promise<void> {
    this.#enqueue(async () => {
      const before = this.location;
      if (text === before.spec.text) return;
      this.player.faultProblem.value = undefined;
      await this.source.scenarios!.edit(text);
      this.#recordChange(before);
    });
    return this.#queue;
  }

  /** Returns a scenario that reproduces the run, including the changes that are still queued. */
  exportScenario(): Promise<string> {
    return this.#queue.then(() => this.source.scenarios!.export());
  }

  undo(): void {
    this.#restoreFrom("undo");
  }

  redo(): void {
    this.#restoreFrom("redo");
  }

  #restoreFrom(stack: "undo" | "redo"): void {
    this.#enqueue(() => {
      const now = this.location;
      const next = this.changes.take(stack, now);
      if (next === undefined) return;
      const view = now.view === "desk" ? "desk" : "scene";
      this.#navigate({
        ...next,
        view,
        zoom: now.zoom,
        isRunning: view === "scene" || now.isRunning,
      });
      this.onNavigate(now);
    });
  }
}
