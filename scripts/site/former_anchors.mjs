// Keeps released links into the site's list of pages working. TypeDoc derives each anchor from the
// page's group and title, so the anchor changes if the page moves to another group.

/** The pages that a release listed under another group, by that group. */
const FORMER_GROUPS = {
  "file-sharing": ["monitor-a-running-cluster"],
  "getting-started": [
    "installation",
    "known-issues",
    "troubleshooting-and-faq",
    "upgrade-troupe",
    "use-troupe-with-deno",
  ],
  "internals": [
    "architecture",
    "design-decisions",
    "election-protocol-specification",
    "internals-of-actors",
    "internals-of-jobs-and-queues",
    "internals-of-keys",
    "simulation-internals",
    "testing-troupe",
  ],
  "reference": [
    "command-line-reference",
    "error-codes",
    "events",
    "glossary",
    "upgrade-from-an-early-commit-of-010",
  ],
  "simulation-and-lab": ["script-a-cluster", "write-a-failure-scenario"],
};

/**
 * @param {string} html the contents of `modules.html`
 * @returns {string}
 */
export function addFormerAnchors(html) {
  for (const [group, pages] of Object.entries(FORMER_GROUPS)) {
    for (const page of pages) {
      const entry = new RegExp(`<dt [^>]*id="[^"]*${page}">`, "g");
      if (html.match(entry)?.length !== 1) {
        throw new Error(`modules.html needs exactly one entry for "${page}"`);
      }
      html = html.replace(entry, `$&<span id="${group}${page}"></span>`);
    }
  }
  return html;
}
