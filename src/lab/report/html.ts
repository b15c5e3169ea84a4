// HTML helpers that escape all interpolated values: a template tag, tables, embedded data and a
// full page.

import { gzipSync } from "node:zlib";
import { printable } from "../../actors/util/text.ts";

/** A string of HTML or SVG that is already safe, and is not escaped again. */
export class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/**
 * A value that can be interpolated into an `html` template. Strings and numbers are escaped, arrays
 * are concatenated, and `undefined` and `false` produce no output.
 */
export type HtmlChild = Markup | string | number | undefined | false | readonly HtmlChild[];

/**
 * A template tag that builds HTML and escapes every interpolated value except `Markup`.
 *
 * @example
 * ```ts
 * html`<td>${"a < b"}</td>`.text; // <td>a &lt; b</td>
 * ```
 */
export function html(strings: TemplateStringsArray, ...children: readonly HtmlChild[]): Markup {
  return new Markup(
    strings.map(stripIndentation).reduce((text, part, i) =>
      text + renderChild(children[i - 1]) + part
    ),
  );
}

/** Removes the source indentation from a template string. */
function stripIndentation(part: string): string {
  return part.replace(/\n\s+/g, "\n");
}

function renderChild(child: HtmlChild): string {
  if (child === undefined || child === false) return "";
  if (child instanceof Markup) return child.text;
  if (typeof child === "object") return child.map(renderChild).join("");
  return escapeHtml(String(child));
}

const ENTITIES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "'": "&#39;",
};

function escapeHtml(text: string): string {
  // A chart can be saved as SVG, and XML allows almost no control characters.
  return text.replace(/[&<>"']|(?![\t\n\r])\p{Cc}/gu, (sign) => ENTITIES[sign] ?? printable(sign));
}

interface PageParts {
  readonly title: string;
  readonly style: string;
  /** JavaScript source that runs as a module after the body has been parsed. */
  readonly script: string;
  /**
   * Whether a server delivers the page and sets the content security policy in a header. If not,
   * the page embeds the policy.
   */
  readonly served?: boolean;
}

/**
 * The content security policy for a page that is opened from disk. The policy blocks all external
 * resources, and allows workers created from blobs, which run the page's simulations.
 */
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "style-src 'unsafe-inline'",
  "script-src 'unsafe-inline' blob:",
  "worker-src blob:",
  "img-src data:",
  "font-src data:",
].join("; ");

export function htmlPage(
  { title, style, script, served = false }: PageParts,
  ...body: readonly HtmlChild[]
): string {
  return html`
    <!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        ${!served &&
          html`<meta http-equiv="Content-Security-Policy" content="${CONTENT_SECURITY_POLICY}">`}
        <link rel="icon" href="data:,">
        <title>${title}</title>
        <style>${new Markup(style)}</style>
      </head>
      <body>
    ${body}
    <script type="module">${new Markup(script.replaceAll("</", "<\\/"))}</script>
      </body>
    </html>
  `.text;
}

/** Escapes `<`, so that the JSON cannot close its script element. */
export function jsonIsland(id: string, value: unknown): Markup {
  const text = JSON.stringify(value).replaceAll("<", "\\u003c");
  return html`<script type="application/json" id="${id}">${new Markup(text)}</script>`;
}

/** Embeds a long text in a script element, gzipped and base64-encoded. */
export function packedIsland(id: string, text: string): Markup {
  return html`<script type="text/plain" id="${id}">${pack(text)}</script>`;
}

/** Returns `text` gzipped and base64-encoded. */
export function pack(text: string): Markup {
  return new Markup(gzipSync(text).toString("base64"));
}

/** Renders a report section with a heading. `id` is its link anchor. */
export function section(id: string, heading: string, ...content: readonly HtmlChild[]): Markup {
  return html`
    <section id="${id}"><h2>${heading}</h2>
    ${content}
    </section>
  `;
}

/** The heading of a section that the reader can fold. */
export interface Fold {
  readonly heading: string;
  /** A sentence beside the heading, which stays visible if the section is folded. */
  readonly gist: string;
  readonly isOpen: boolean;
}

export function foldableSection(
  id: string,
  { heading, gist, isOpen }: Fold,
  ...content: readonly HtmlChild[]
): Markup {
  return html`
    <details class="fold" id="${id}" ${isOpen && "open"}>
      <summary><h2>${heading}</h2> <span class="dim">${gist}</span></summary>
      ${content}
    </details>
  `;
}

/** @param isNumeric whether the column with an index is right-aligned */
export function table(
  head: readonly string[],
  rows: readonly (readonly HtmlChild[])[],
  isNumeric: (column: number) => boolean = () => false,
): Markup {
  const align = (column: number): HtmlChild => isNumeric(column) && new Markup(' class="number"');
  const headings = head.map((name, i) =>
    name === "" ? html`<td></td>` : html`
      <th scope="col" ${align(i)}>${name}</th>
    `
  );
  const body = rows.map((row) =>
    html`<tr>${row.map((cell, i) => html`<td${align(i)}>${cell}</td>`)}</tr>`
  );
  return html`
    <div class="wide">
      <table>
        <thead>
          <tr>${headings}</tr>
        </thead>
        <tbody>${body}</tbody>
      </table>
    </div>
  `;
}
