// The modal dialog frame, the help dialog and the share dialog.

import { useSignal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { FAULT_OFFERS, HEAL } from "../../fault_offers.ts";
import type { SharingOptions } from "../../write_page.ts";
import { encodeFragment } from "../state/url_fragment.ts";
import { Phrase } from "../phrase.tsx";
import type { PageState } from "../state/page_state.ts";
import { copyToClipboard, saveAsFile } from "../export_data.ts";

/** A modal dialog with a title and a Close button. A click on the backdrop also closes it. */
export function Dialog(
  { stage, title, children }: {
    readonly stage: PageState;
    readonly title: string;
    readonly children: ComponentChildren;
  },
): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  useEffect(() => element.current?.showModal(), []);
  return (
    <dialog
      ref={element}
      aria-label={title}
      onClose={() => stage.dialog.value = undefined}
      onClick={(event) => event.target === event.currentTarget && event.currentTarget.close()}
    >
      <div>
        <div class="bar">
          <h2>{title}</h2>
          <button type="button" class="soft" onClick={() => element.current?.close()}>Close</button>
        </div>
        {children}
      </div>
    </dialog>
  );
}

/** The longest link that every browser opens intact. Some chat apps cut at 4,096 characters. */
const MAX_LINK_LENGTH = 8_000;

/** Returns a URL at which other people can open this page, or undefined if the page is private. */
function findPublicUrl({ site, isSecret }: SharingOptions): string | undefined {
  const { protocol, hostname, origin, pathname } = location;
  const isOwn = !/^https?:$/.test(protocol) ||
    /^(127\.|\[::1\]$|0\.0\.0\.0$|(.*\.)?localhost$)/.test(hostname);
  return site ?? (isSecret || isOwn ? undefined : `${origin}${pathname}`);
}

/**
 * Returns the text to share, with an explanation for the user. The text is a link if the page is
 * public and the link is short enough, and the scenario's YAML otherwise.
 */
async function createShareText(
  stage: PageState,
  sharing: SharingOptions,
): Promise<{ text: string; isLink: boolean; why: string }> {
  const { location, stories } = stage;
  const site = findPublicUrl(sharing);
  // A link normally omits the scenario if it is this page's default scenario. A public copy of the
  // page (`site`) may have a different default, so a link to that copy does not use this shortcut.
  const builtInRuns = { stories, home: sharing.site === undefined ? stage.home : undefined };
  const link = `${site}${await encodeFragment({ ...location, isRunning: false }, builtInRuns)}`;
  if (site !== undefined && link.length <= MAX_LINK_LENGTH) {
    return { text: link, isLink: true, why: "It opens this run at the current time." };
  }
  const text = await stage.exportScenario();
  return {
    text:
      `# Save this as shared.yaml, then: npx troupe play shared.yaml --seed ${location.spec.seed}\n${text}`,
    isLink: false,
    why: site === undefined
      ? "This page is local, so other people cannot open a link to it. To share links, host a page created with troupe play --site URL."
      : "The scenario is too long for a link.",
  };
}

/** The share dialog. It copies a link to the current run, or the scenario, to the clipboard. */
export function ShareDialog(
  { stage, home }: { readonly stage: PageState; readonly home: SharingOptions },
): JSX.Element {
  const shared = useSignal({ text: "", isLink: true, said: "" });
  useEffect(() =>
    void createShareText(stage, home).then(async ({ text, isLink, why }) => {
      const what = isLink ? "link" : "scenario";
      const message = await copyToClipboard(text)
        ? `The ${what} was copied.`
        : `Copy this ${what}.`;
      shared.value = { text, isLink, said: `${message} ${why}` };
    }), []);
  const { text, isLink, said: feedback } = shared.value;
  return (
    <Dialog stage={stage} title="Share">
      <p role="status">
        <Phrase text={feedback} />
      </p>
      <textarea
        aria-label={isLink ? "link" : "scenario"}
        readOnly
        rows={isLink ? 4 : 9}
        value={text}
        onFocus={(event) => event.currentTarget.select()}
      />
      {!isLink && (
        <button
          type="button"
          class="soft"
          onClick={() => saveAsFile("shared.yaml", text)}
        >
          Save as a file
        </button>
      )}
    </Dialog>
  );
}

const SYMBOL_LEGEND: readonly (readonly [sign: string, meaning: string])[] = [
  ["A filled disc", "is the tracker (leader), which keeps the file index."],
  ["A color", "marks an epoch (election term). Each peer shows its current epoch."],
  ["A follower's ring", "is the time left until its election timeout. Each heartbeat resets it."],
  ["A tracker's ring", "is the time left on its lease. Replies from a majority renew the lease."],
  ["A large disc", "is a candidate. It wins when votes fill its slots up to the line."],
  ["A dashed message", "is a pre-vote. A cross marks a rejected request."],
  ["An arrow", "is a download, from holder to receiver. It fills up as the file arrives."],
  ["A circular arrow", "is a peer that waits for its supervisor to restart it."],
  ["A wall", "is a network partition."],
  ["An exclamation mark", "is a peer with a fault, in a cluster that is too large for labels."],
  [
    "In the timelines,",
    "a solid bar is a tracker, a shaded area is a fault, and a thin line is the run before your last fault.",
  ],
];

const SHORTCUT_LEGEND: readonly (readonly [key: string, what: string])[] = [
  ["Space", "continue, play or pause"],
  ["← →", "previous or next step or event"],
  ["Home End", "go to the start or the end"],
  ["[ ]", "slower, faster"],
  ["+ - 0", "zoom in, zoom out, reset zoom"],
  ["1 to 9", "select a peer"],
  ["Esc", "clear the selection"],
];

/** A page that only replays saved runs lacks these shortcuts. */
const INTERACTIVE_SHORTCUT_LEGEND: typeof SHORTCUT_LEGEND = [
  ["PgUp PgDn", "previous or next step"],
  ["m", "advanced or simple view"],
  ["l", "presentation mode"],
  ["z y", "undo, redo"],
  ...[...Object.values(FAULT_OFFERS).flat(), HEAL].flatMap(({ key, name }) =>
    key === undefined ? [] : [[key, name] as const]
  ),
];

export function HelpDialog({ stage }: { readonly stage: PageState }): JSX.Element {
  const shortcuts = stage.source.can.onlyReplay
    ? SHORTCUT_LEGEND
    : [...SHORTCUT_LEGEND, ...INTERACTIVE_SHORTCUT_LEGEND];
  return (
    <Dialog stage={stage} title="Symbols and shortcuts">
      <ul class="signs">
        {SYMBOL_LEGEND.map(([sign, meaning]) => (
          <li key={sign}>
            <b>{sign}</b> {meaning}
          </li>
        ))}
        {!stage.source.can.onlyReplay && (
          <li>
            <b>Drag</b> across the circle to add a wall, and click the wall to heal it.
          </li>
        )}
      </ul>
      <dl class="keys">
        {shortcuts.map(([key, what]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{what}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
