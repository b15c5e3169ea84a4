// Estimates the width of the text in a drawing, and shortens text that does not fit.

import stringWidth from "fast-string-width";

/** Approximate width of a Latin character at a font size of 12 pixels. */
const CHAR_PX = 6.6;

/** Returns the approximate width of `text` in pixels. */
export function measureText(text: string): number {
  return stringWidth(text) * CHAR_PX;
}

/** Shortens `text` at its end to about `width` pixels. */
export function clip(text: string, width: number): string {
  return measureText(text) <= width ? text : `${takeFitting(text, width - CHAR_PX).join("")}…`;
}

/** Shortens distinct names to about `width` pixels, and keeps them distinct. */
export function shortenNames(names: readonly string[], width: number): string[] {
  const shortened = new Map<string, string>();
  for (const [short, alike] of Map.groupBy(names, (name) => clipMiddle(name, width))) {
    for (const name of alike) {
      shortened.set(name, alike.length === 1 ? short : keepDifference(name, alike, width));
    }
  }
  return names.map((name) => shortened.get(name)!);
}

function clipMiddle(text: string, width: number): string {
  if (measureText(text) <= width) return text;
  const half = (width - CHAR_PX) / 2;
  const end = takeFitting([...text].reverse(), half).reverse();
  return `${takeFitting(text, half).join("")}…${end.join("")}`;
}

/** Keeps the part around the character that sets `name` apart from the most similar of `alike`. */
function keepDifference(name: string, alike: readonly string[], width: number): string {
  const characters = [...name];
  const positions = alike.filter((other) => other !== name).map((other) => [...other])
    .map((other) => characters.findIndex((character, i) => character !== other[i]));
  const position = Math.max(0, ...positions);
  const before = takeFitting(characters.slice(0, position).reverse(), width / 3).reverse();
  return clip(`…${[...before, ...characters.slice(position)].join("")}`, width);
}

function takeFitting(characters: Iterable<string>, width: number): string[] {
  const taken: string[] = [];
  let room = width;
  for (const character of characters) {
    room -= measureText(character);
    if (room < 0) break;
    taken.push(character);
  }
  return taken;
}
