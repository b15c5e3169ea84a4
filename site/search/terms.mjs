// Turns English text into search terms: splits words, drops stop words and reduces words to stems.

const STOP_WORDS = new Set(
  `a about actually after again all also am an and another any anything are as at be because been
  before being between both but by can cannot cant could did didnt do does doesnt doing dont each
  else even ever for from had happen happens has have having how i if im in instead into is isnt it
  its just kind know like make me might mine much must my myself need no not of on one only or other
  our out own please possible really s should so some someone something still such than that the
  their them then there these they thing this those to too troupe use used using very via want was
  way we were what whats when where whether which while who why will with without wont would you
  your`.split(/\s+/),
);

const IRREGULAR = new Map(Object.entries({
  broke: "break",
  broken: "break",
  children: "child",
  chose: "choose",
  died: "die",
  dies: "die",
  dying: "die",
  hung: "hang",
  kept: "keep",
  lost: "lose",
  overwritten: "overwrite",
  overwrote: "overwrite",
  ran: "run",
  sent: "send",
  thrown: "throw",
  threw: "throw",
  written: "write",
  wrote: "write",
}));

/** Derivational endings and their replacements. The first match applies. */
const ENDINGS = [
  [/(?<=...)ification$/, "ifi"],
  [/(?<=....)iz(ation|e)?$/, ""],
  [/(?<=....)at(ion|or|e)?$/, ""],
  [/(?<=...[st])(ion|or)$/, ""],
  [/(?<=....)(ment|ness|ally|ly|ure)$/, ""],
];

/**
 * Reduces a lowercase word to a stem that its inflections share: "restarts", "restarted" and
 * "restarting" all become "restart". A stem need not be a word.
 *
 * @param {string} word
 */
export function stem(word) {
  if (!/^[a-z]{3,}$/.test(word)) return word;
  const singular = (IRREGULAR.get(word) ?? word).replace(/(?<=..)ies$/, "y")
    .replace(/(?<=..[^su])s$/, "");
  const inflected = /^(.*[aeiouy].*)(?:ing|(?<!e)ed)$/.exec(singular)?.[1];
  const base = inflected?.replace(/(?<=..)([^aeiouls])\1$/, "$1") ?? singular;
  const ending = ENDINGS.find(([pattern]) => pattern.test(base));
  return (ending ? base.replace(...ending) : base).replace(/(?<=...)e$/, "")
    .replace(/(?<=..)y$/, "i").replace(/(?<=...)ll$/, "l");
}

const VAGUE_TERMS = new Set(
  `add allow app automatic back best bring come current different first five four get give go going
  good handle keep let long look many never new open over part pass people per put right run same see
  separate support sure take ten three try turn two up work`.split(/\s+/).map(
    stem,
  ),
);

/**
 * Whether `term` is an everyday word that is rare in the manual but says little about the topic of
 * a question, such as "open" in "which ports do I need to open?".
 *
 * @param {string} term
 */
export const isVague = (term) => VAGUE_TERMS.has(term);

/** Matches a two-word verb that is also written as one word, such as "shut down". */
const TWO_WORD_VERB =
  /\b(?:(shut)(?:s|ting)? (down)|(look|clean|set)(?:s|t?ing)? (up)|(time)[sd]? (out))\b/gi;

/** Matches a word, an identifier or a command-line option. */
export const WORD = /--[a-z][a-z-]*|[\p{L}\p{N}_]+(?:['’]\p{L}+)?/gu;

/**
 * Returns the terms of a text, in order. An option or an identifier also yields its parts, so that
 * "share" finds `--share` and "seed" finds `everySeed`.
 *
 * @param {string} text
 * @returns {string[]}
 */
export function termsOf(text) {
  const joined = text.replace(TWO_WORD_VERB, "$1$2$3$4$5$6");
  return (joined.match(WORD) ?? []).flatMap((written) => {
    const word = written.replace(/['’]s$|['’]/g, "");
    const parts = word.split(/[-_]+|(?<=[a-z])(?=[A-Z])/).filter(Boolean);
    return [...new Set([word, ...parts].map((form) => form.toLowerCase()))]
      .filter((form) => !STOP_WORDS.has(form)).map(stem);
  });
}
