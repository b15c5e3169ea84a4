// Text that keeps updating on a page that the browser has translated.

import type { JSX } from "preact";
import { printable } from "../../../actors/util/text.ts";

/**
 * Renders changing text so that it still updates after the browser has translated the page. The
 * translator replaces text nodes, so Preact would update a node that is no longer displayed. Using
 * the text as the `key` makes Preact replace the whole element instead.
 */
export function Phrase({ text }: { readonly text: string }): JSX.Element {
  return <bdi key={text}>{text}</bdi>;
}

/** Shows why an action failed, if it did. It belongs beside the control that caused the action. */
export function Problem({ text }: { readonly text: string | undefined }): JSX.Element | null {
  if (!text) return null;
  // A quoted line and the carets below it align only in a fixed-width font, and without wrapping.
  const parts = text.split("\n").map(printable).join("\n").split(/^(.*\n[ |]*\^+$\n?)/m)
    .map((part, i) => i % 2 === 0 ? part : <code key={i}>{part}</code>);
  return <p key={text} class="problem" role="alert" tabindex={0}>{parts}</p>;
}
