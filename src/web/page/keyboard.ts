// Maps a key press to the name of a shortcut.

/** The fields of a `KeyboardEvent` that select a shortcut. */
export interface KeyPress {
  readonly key: string;
  readonly altKey: boolean;
  readonly ctrlKey: boolean;
  readonly metaKey: boolean;
  readonly shiftKey: boolean;
}

/** Returns the key of `PageState.keys`, or undefined if the browser should handle the press. */
export function resolveShortcut(press: KeyPress): string | undefined {
  const { key, altKey, ctrlKey, metaKey, shiftKey } = press;
  // Many layouts type brackets with Option or AltGr, which Windows reports as Ctrl+Alt. Alt with a
  // letter, a digit or an arrow key is a browser shortcut.
  if (altKey) return !metaKey && /^[\p{P}\p{S}]$/u.test(key) ? key : undefined;
  if (!ctrlKey && !metaKey) return key;
  if (key.toLowerCase() === "z") return shiftKey ? "y" : "z";
  return key.toLowerCase() === "y" ? "y" : undefined;
}
