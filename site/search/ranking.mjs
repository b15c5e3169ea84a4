// Ranks the sections of the manual for a query, which may be keywords or a whole question.
//
// The base score is BM25F over a section's heading, page title and text. A section scores higher if
// it covers more of the query, if one paragraph covers the query, and if it has the query's words
// next to each other. Among similar matches, the common case ranks above special cases.

import { synonymsOf, withManualWords } from "./synonyms.mjs";
import { isVague, termsOf } from "./terms.mjs";

/**
 * @typedef {object} Section
 * @property {string} to URL, relative to the site
 * @property {string} page title of the page
 * @property {string} head heading of the section
 * @property {string} text one line for each paragraph, list item or table row
 * @property {keyof typeof KIND_WEIGHTS} kind
 *
 * @typedef {object} Result
 * @property {Section} section
 * @property {string} passage the line of the section's text that matches best
 * @property {Set<string>} terms the terms that the query was expanded to
 */

const KIND_WEIGHTS = { guide: 1, reference: 0.9, internals: 0.5, api: 0.5 };
/** An occurrence in the heading or the page title counts as this many in the text. */
const FIELD_WEIGHTS = { head: 4, page: 0.7 };
/** How much an inexact match counts, relative to the word that was typed. */
const MATCH_WEIGHTS = { synonym: 0.7, guess: 0.7 };
/** How much a vague query word such as "get" counts, relative to its rarity. */
const VAGUE_WEIGHT = 0.4;
/** BM25's parameters: the saturation of term frequency, and the strength of length normalization. */
const [K1, B] = [1.4, 0.6];
/** Shorter sections count as this long, or one-line API entries would beat every explanation. */
const MIN_LENGTH = 25;
/** The number of terms in a typical heading. */
const HEAD_LENGTH = 3;
/** The factor for an API symbol whose name is the whole query. */
const EXACT_NAME = 10;
/** The bonus for the first section of a guide. Guides begin with the common case. */
const EARLY_BONUS = 0.25;
/** The bonus for a heading whose terms are all in the query. Extra terms suggest a special case. */
const HEADING_BONUS = 0.3;
/** The factor for a section that explains a symptom ("Why ...?") if the query asks "how". */
const SYMPTOM_WEIGHT = 0.7;
/** A query of this many words describes a task, which a guide answers better than a reference. */
const SENTENCE_WORDS = 5;
/** The factor for a section of a guide if the query is a sentence. */
const SENTENCE_GUIDE_WEIGHT = 1.25;

/** @param {number[]} values */
const sum = (values) => values.reduce((total, value) => total + value, 0);

/** BM25's divisor for a field of `length` terms. @param {number} length @param {number} typical */
const normalized = (length, typical) => 1 - B + B * length / typical;

/** @param {string[]} terms */
const pairsOf = (terms) => terms.slice(1).map((term, i) => `${terms[i]} ${term}`);

/**
 * Returns each section's weight, which does not depend on the query.
 *
 * @param {readonly Section[]} sections in reading order
 */
function weightsOf(sections) {
  let position = 0;
  return sections.map(({ page, kind }, i) => {
    position = page === sections[i - 1]?.page ? position + 1 : 0;
    return KIND_WEIGHTS[kind] * (kind === "guide" ? 1 + EARLY_BONUS / (1 + position / 2) : 1);
  });
}

/** @param {Section} section */
function analyze(section) {
  const lines = section.text.split("\n").map((text) => ({ text, terms: termsOf(text) }));
  const [head, body] = [termsOf(section.head), lines.flatMap(({ terms }) => terms)];
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const term of body) counts.set(term, (counts.get(term) ?? 0) + 1);
  return {
    section,
    counts,
    length: Math.max(body.length, MIN_LENGTH),
    head: new Set(head),
    page: new Set(termsOf(section.page)),
    pairs: new Set([...pairsOf(head), ...pairsOf(body)]),
    lines: lines.map(({ text, terms }) => ({ text, terms: new Set(terms) })),
  };
}

/** Whether one insertion, deletion, substitution or swap turns `a` into `b`. */
function isOneEditApart(a, b) {
  let i = 0;
  while (i < a.length && a[i] === b[i]) i++;
  const restsMatch = (skipA, skipB) => a.slice(i + skipA) === b.slice(i + skipB);
  return restsMatch(1, 1) || restsMatch(1, 0) || restsMatch(0, 1) ||
    (a[i] === b[i + 1] && a[i + 1] === b[i] && restsMatch(2, 2));
}

/**
 * Indexes `sections` and returns a function that searches them. Results are sorted best first. A
 * section needs to match only one word of the query.
 *
 * @param {readonly Section[]} sections in reading order
 * @returns {(query: string) => Result[]}
 */
export function createSearch(sections) {
  const entries = sections.map(analyze);
  const weights = weightsOf(sections);
  /** @type {Map<string, number>} The number of sections that contain each term. */
  const frequencies = new Map();
  for (const { counts, head } of entries) {
    for (const term of new Set([...counts.keys(), ...head])) {
      frequencies.set(term, (frequencies.get(term) ?? 0) + 1);
    }
  }
  const meanLength = sum(entries.map(({ length }) => length)) / entries.length;

  /** The indexed terms that a query term stands for, with their weights, and its rarity (IDF). */
  function expand(term) {
    // Only unknown words are treated as incomplete or misspelled, or "lease" would find "least".
    const synonyms = synonymsOf(term);
    const isKnown = frequencies.has(term) || synonyms.length > 0 || isVague(term);
    const guesses = isKnown
      ? []
      : [...frequencies.keys()].filter((known) =>
        (term.length > 2 && known.startsWith(term)) ||
        (term.length > 4 && isOneEditApart(term, known))
      );
    const forms = [
      { term, weight: 1 },
      ...synonyms.map((term) => ({ term, weight: MATCH_WEIGHTS.synonym })),
      ...guesses.map((term) => ({ term, weight: MATCH_WEIGHTS.guess })),
    ].filter(({ term }) => frequencies.has(term));
    // A rare word for a common concept is no more informative than the concept.
    const count = Math.max(
      0,
      ...forms.map(({ term, weight }) => weight ** 2 * frequencies.get(term)),
    );
    const rarity = Math.log(1 + (entries.length - count + 0.5) / (count + 0.5));
    return { forms, rarity: isVague(term) ? rarity * VAGUE_WEIGHT : rarity };
  }

  /** BM25F's weighted frequency of `term` in a section. */
  function frequencyIn({ counts, length, head, page }, term) {
    return (counts.get(term) ?? 0) / normalized(length, meanLength) +
      (head.has(term) ? FIELD_WEIGHTS.head / normalized(head.size, HEAD_LENGTH) : 0) +
      (page.has(term) ? FIELD_WEIGHTS.page : 0);
  }

  return (query) => {
    const typed = termsOf(withManualWords(query));
    const words = [...new Set(typed)].map(expand).filter(({ forms }) => forms.length > 0);
    const terms = new Set(words.flatMap(({ forms }) => forms.map(({ term }) => term)));
    const pairs = pairsOf(typed);
    const name = query.trim().replace(/\(\)$/, "");
    const asksHow = /^\s*how\b/i.test(query);
    const isSentence = query.trim().split(/\s+/).length >= SENTENCE_WORDS;
    /** The mean of `value` over the query's words, weighted by their rarity. */
    const mean = (value) =>
      sum(words.map((word) => word.rarity * value(word.forms))) /
      sum(words.map(({ rarity }) => rarity));
    /** The fraction of the query for which `has` is true. */
    const coverage = (has) =>
      mean((forms) => Math.max(...forms.map(({ term, weight }) => has(term) ? weight : 0)));

    return entries.flatMap((entry, i) => {
      const { section, head, page, lines } = entry;
      const bm25 = mean((forms) =>
        Math.max(...forms.map(({ term, weight }) => {
          const frequency = frequencyIn(entry, term);
          return weight * frequency / (frequency + K1);
        }))
      );
      if (!(bm25 > 0)) return [];
      const covered = lines.map((line) =>
        coverage((term) => line.terms.has(term) || head.has(term) || page.has(term))
      );
      const best = Math.max(...covered);
      const adjacent = pairs.filter((pair) => entry.pairs.has(pair)).length / (pairs.length || 1);
      const isNamed = section.kind === "api" && section.head.split(/[ <]/).includes(name);
      const onTopic = [...head].filter((term) => terms.has(term)).length / (head.size || 1);
      const score = bm25 * (0.5 + best) * (1 + adjacent / 2) * weights[i] *
        (1 + HEADING_BONUS * onTopic) *
        (asksHow && section.head.startsWith("Why ") ? SYMPTOM_WEIGHT : 1) *
        (isSentence && section.kind === "guide" ? SENTENCE_GUIDE_WEIGHT : 1) *
        (isNamed && /[A-Z]/.test(name) ? EXACT_NAME : 1);
      return [{ score, section, passage: lines[covered.indexOf(best)].text, terms }];
    }).sort((a, b) => b.score - a.score);
  };
}
