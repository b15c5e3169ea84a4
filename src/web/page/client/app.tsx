// The root component of the web UI: header, current view, dialogs and keyboard shortcuts.

import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { SharingOptions } from "../write_page.ts";
import { ActiveFaults } from "./views/active_faults.tsx";
import { FaultBar } from "./views/fault_bar.tsx";
import { ScenarioEditor } from "./views/scenario_editor.tsx";
import { HelpDialog, ShareDialog } from "./views/dialog.tsx";
import { resolveShortcut } from "../keyboard.ts";
import { EventLog, FailedChecks } from "./views/event_log.tsx";
import { ComparisonView } from "./views/comparison.tsx";
import { Phrase, Problem } from "./phrase.tsx";
import { SeedsDialog } from "./views/seeds.tsx";
import type { PageState } from "./state/page_state.ts";
import { StoryGallery } from "./views/story_gallery.tsx";
import { ClusterDiagram } from "./diagram/cluster_diagram.tsx";
import { Timeline } from "./views/timeline.tsx";
import { Caption, SourceCitation } from "./views/caption.tsx";
import { createShortcuts } from "./state/shortcuts.ts";

/**
 * Renders the whole web UI. If `children` are given, the advanced view shows them instead of the
 * scenario editor. The page for a running cluster passes its panels as `children`.
 */
export function App(
  { stage, home = {}, children }: {
    readonly stage: PageState;
    readonly home?: SharingOptions;
    readonly children?: ComponentChildren;
  },
): JSX.Element {
  useLayoutEffect(() => installListeners(stage), [stage]);
  const { scenarios } = stage.source;
  const [view, dialog] = [stage.view.value, stage.dialog.value];
  // While a newly selected scenario loads, hide the previous scenario, so that the user does not
  // confuse the two.
  const isStarting = view === "scene" && stage.player.isStarting;
  // A report has its own `main` element.
  const Root = stage.isReport ? "div" : "main";
  return (
    <Root
      class={`page ${stage.isPresenting.value ? "presenting" : ""}`}
      data-view={view}
      data-ended={stage.player.isBusy ? undefined : stage.player.ending.value?.verdict}
      data-moving={stage.player.isMoving.value}
    >
      <Header stage={stage} />
      <Notices stage={stage} />
      {view === "stories" && scenarios && <StoryGallery stage={stage} scenarios={scenarios} />}
      {view === "pair" && scenarios && <ComparisonView stage={stage} scenarios={scenarios} />}
      {isStarting && <p class="words below" role="status">Starting the peers…</p>}
      {((view === "scene" && !isStarting) || view === "desk") && (
        <>
          <Caption stage={stage} />
          <ClusterDiagram stage={stage} />
        </>
      )}
      {view === "scene" && !isStarting && !stage.isPresenting.value && (
        <ActiveFaults stage={stage} />
      )}
      {view !== "stories" && <Timeline stage={stage} />}
      {view === "desk" && (
        <>
          {!stage.source.can.onlyReplay && <FaultBar stage={stage} />}
          <EventLog stage={stage} />
          {scenarios && <ScenarioEditor stage={stage} />}
          {children}
        </>
      )}
      {dialog === "help" && <HelpDialog stage={stage} />}
      {dialog === "share" && <ShareDialog stage={stage} home={home} />}
      {dialog === "seeds" && scenarios && <SeedsDialog stage={stage} scenarios={scenarios} />}
    </Root>
  );
}

/** Returns a function that removes the listeners. */
function installListeners(stage: PageState): () => void {
  const shortcuts = createShortcuts(stage);
  const stop = new AbortController();
  const options = { signal: stop.signal };
  addEventListener("keydown", (event) => {
    const key = resolveShortcut(event);
    const target = event.target as Element;
    if (key === undefined || stage.dialog.value !== undefined) return;
    // While a report's player is folded, the keys scroll the page.
    if (document.querySelector("details:not([open]) #app") !== null) return;
    if (target.matches("textarea, select, input:not([type=range], [type=checkbox])")) return;
    // Keep the default action of Space on a focused button, checkbox or summary.
    if (key === " " && target.matches("button, [type=checkbox], summary")) return;
    if (key === " " && target.matches("[role=button]")) return event.preventDefault();
    // PageUp and PageDown step through the captions only if the page acts as a slide show.
    // Otherwise, leave these keys to the browser, which scrolls the page.
    const isSlide = stage.view.value === "scene" && (!stage.isReport || stage.isPresenting.value);
    if (key.startsWith("Page") && !isSlide) return;
    const act = shortcuts[key];
    if (act === undefined || (stage.view.value === "stories" && /^( |Arrow|Home|End)/.test(key))) {
      return;
    }
    event.preventDefault();
    act();
  }, options);
  // Blur a control after a mouse click. Otherwise, Space would activate the control again.
  addEventListener("click", (event) => {
    const target = event.target as Element;
    if (event.detail > 0) {
      target.closest<HTMLElement>("button, [role=button], [type=checkbox]")?.blur();
    }
    // A double click injects one fault.
    if (event.detail > 1 && target.closest("[data-fault]")) event.stopPropagation();
  }, { ...options, capture: true });
  document.addEventListener("fullscreenchange", () => {
    if (document.fullscreenElement === null) stage.isPresenting.value = false;
  }, options);
  return () => stop.abort();
}

function Header({ stage }: { readonly stage: PageState }): JSX.Element {
  const view = stage.view.value;
  const button = (name: string, press: () => void, isOn?: boolean): JSX.Element => (
    <button type="button" aria-pressed={isOn} onClick={press}>
      <Phrase text={name} />
    </button>
  );
  const help = button("Help", () => stage.dialog.value = "help");
  if (stage.source.can.onlyReplay) {
    return (
      <nav class="head" aria-label="Page">
        {help}
        <p class="name">A recording. A policy cannot run in the browser.</p>
      </nav>
    );
  }
  if (stage.isPresenting.value && (view === "scene" || view === "pair")) {
    return (
      <nav class="head" aria-label="Page">{button("Exit", () => stage.setPresenting(false))}</nav>
    );
  }
  // Only the copy of this page on the documentation site has a `rel=home` link.
  const siteUrl = document.querySelector("link[rel=home]")?.getAttribute("href");
  const toggle = (to: typeof view) => (): void => stage.switchView(view === to ? "scene" : to);
  return (
    <nav class="head" aria-label="Page">
      {!stage.isReport && (
        <b translate={false}>{siteUrl ? <a href={siteUrl}>troupe</a> : "troupe"}</b>
      )}
      {stage.source.scenarios && button("Stories", toggle("stories"), view === "stories")}
      {stage.source.scenarios && button("Share", () => stage.dialog.value = "share")}
      {button(view === "desk" ? "Simple" : "Advanced", toggle("desk"))}
      {help}
      {view === "desk" && (
        <>
          {button("Present", () => stage.setPresenting(true))}
          {(!stage.isReport || stage.story.value) && <ScenarioTitle stage={stage} />}
        </>
      )}
    </nav>
  );
}

function ScenarioTitle({ stage }: { readonly stage: PageState }): JSX.Element {
  const { name, teaches } = stage.player.loaded.value?.run ?? {};
  return (
    <p key={`${name} ${teaches}`} class="name" title={teaches}>
      <strong>{name}</strong> {teaches}
    </p>
  );
}

/** Shows the problems that belong to no control. The advanced view also shows failed checks. */
function Notices({ stage }: { readonly stage: PageState }): JSX.Element {
  const notice = stage.notice.value;
  const after = stage.player.loaded.value?.run.after;
  const hasEditor = stage.view.value === "desk" && stage.source.scenarios !== undefined;
  return (
    <div class="notices">
      {notice !== undefined && (
        <p role="alert">
          <Phrase text={notice} />{" "}
          <button type="button" class="plain" onClick={() => stage.notice.value = undefined}>
            OK
          </button>
        </p>
      )}
      {!hasEditor && <Problem text={stage.player.problems.value.join("\n")} />}
      {after !== undefined && (stage.view.value === "desk" || stage.view.value === "pair") && (
        <SourceCitation after={after} />
      )}
      {stage.view.value === "desk" && <FailedChecks stage={stage} />}
    </div>
  );
}
