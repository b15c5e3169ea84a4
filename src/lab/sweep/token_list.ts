// Gives indexed access to the tokens of JavaScript or TypeScript code.

import tokenize from "js-tokens";

type Token = { readonly type: string; readonly value: string };

/** The tokens of a source text, without its white space and comments. */
export class TokenList {
  readonly #tokens: Token[] = [];

  constructor(text: string) {
    for (const token of tokenize(text)) {
      if (!/^WhiteSpace|^LineTerminator|Comment$/.test(token.type)) this.#tokens.push(token);
    }
  }

  get length(): number {
    return this.#tokens.length;
  }

  isOneOf(at: number, ...values: string[]): boolean {
    return values.includes(this.#tokens[at]?.value ?? "");
  }

  /**
   * Returns the index after `sequence`, or `undefined` if the tokens at `at` are different.
   *
   * @param sequence tokens that are separated by spaces
   */
  skip(at: number, sequence: string): number | undefined {
    const values = sequence.split(" ");
    return values.every((value, i) => this.isOneOf(at + i, value)) ? at + values.length : undefined;
  }

  /** Returns whether the name at `at` is followed by a list of parameters and a body. */
  isMethodDefinition(at: number): boolean {
    let end = at + 2;
    while (end < this.length && !this.isOneOf(end, "(", ")")) end++;
    return this.skip(end, ") {") !== undefined;
  }

  /**
   * Returns the content of the string or template at `at`, and the index after it. Each expression
   * of a template becomes `${}`.
   */
  readString(at: number): { readonly text: string; readonly end: number } | undefined {
    const { type, value = "" } = this.#tokens[at] ?? {};
    if (type === "StringLiteral" || type === "NoSubstitutionTemplate") {
      return { text: value.slice(1, -1), end: at + 1 };
    }
    if (type !== "TemplateHead") return undefined;
    let text = value;
    for (let i = at + 1, depth = 1; i < this.length; i++) {
      const token = this.#tokens[i]!;
      if (token.type === "TemplateHead") depth++;
      if (token.type === "TemplateMiddle" && depth === 1) text += token.value;
      if (token.type === "TemplateTail" && --depth === 0) {
        return { text: (text + token.value).slice(1, -1), end: i + 1 };
      }
    }
    return undefined;
  }
}
