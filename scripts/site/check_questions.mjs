// Checks that the search of the built site answers the questions in test/site/questions.yaml. Run
// `node scripts/site/check_questions.mjs` after `npm run site`.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { parse } from "yaml";
import { createSearch } from "../../site/search/ranking.mjs";
import { root } from "../files.mjs";
import { sectionsOf } from "./sections.mjs";

const MAX_RANK = 5;

/**
 * Returns the name of a section in the questions file, such as `supervision#restart-strategies`.
 *
 * @param {import("../../site/search/ranking.mjs").Section} section
 */
function nameOf({ to, head, page }) {
  const name = to.replace("manual/index", "README")
    .replace(/^manual\/documents\/(docs_(how-to|reference|internals)_)?|\.html/g, "");
  return head === page ? name.replace(/#.*/, "") : name;
}

const sections = sectionsOf(join(root, "_site"));
assert.ok(sections.length > 0, "There is no site: npm run site");
const names = new Set(sections.map(nameOf));
const search = createSearch(sections);
/** @type {[string, string[]][]} */
const questions = Object.entries(
  parse(readFileSync(join(root, "test/site/questions.yaml"), "utf8")),
);

let answered = 0;
for (const [question, answers] of questions) {
  for (const answer of answers) assert.ok(names.has(answer), `There is no section ${answer}`);
  const found = search(question).slice(0, MAX_RANK).map(({ section }) => nameOf(section));
  if (answers.some((answer) => found.includes(answer))) answered++;
  else {
    console.error(
      `"${question}" should find ${answers[0]}, but finds:\n  ${found.join("\n  ")}`,
    );
  }
}
console.log(`the search answers ${answered} of ${questions.length} questions`);
if (answered < questions.length) process.exitCode = 1;
