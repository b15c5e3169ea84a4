/** A program in the manual, with its files by name and its expected output. */
export interface Program {
  readonly name: string;
  readonly files: ReadonlyMap<string, string>;
  /** The file to run. */
  readonly main: string;
  readonly prints: readonly string[];
}

/**
 * Returns the programs of a Markdown page. A block whose first comment names a file belongs to the
 * next `main.ts`, `main.js` or `*.test.ts`, and to later programs that import it. Any other block is
 * a whole program. A trailing comment states the output of its line.
 */
export function programsOf(page: string, text: string): Program[] {
  const programs: Program[] = [];
  const earlier = new Map<string, string>();
  let files = new Map<string, string>();
  for (const [, language, code = ""] of text.matchAll(/^```([tj]s)\n([\s\S]*?)^```$/gm)) {
    const file = /^\/\/ (\S+\.m?[tj]s)\n/.exec(code)?.[1] ?? `main.${language}`;
    // A policy module is not a program, and no program imports it.
    if (file.endsWith(".mjs")) continue;
    files.set(file, code);
    earlier.set(file, code);
    if (!file.startsWith("main.") && !file.endsWith(".test.ts")) continue;
    // The loop also visits the files that it adds.
    for (const source of files.values()) {
      for (const [, name = ""] of source.matchAll(/ from "\.\/(.+)"/g)) {
        if (earlier.has(name)) files.set(name, earlier.get(name)!);
      }
    }
    programs.push({
      name: `${page} ${programs.length + 1}`,
      files,
      main: file,
      prints: printed(code),
    });
    files = new Map();
  }
  return programs;
}

/** Returns the examples in a file's doc comments that import the package and no local module. */
export function examplesOf(source: string): string[] {
  return [...source.matchAll(/^ *\* ```ts\n([^]*?)^ *\* ```$/gm)]
    .map(([, block = ""]) => block.replaceAll(/^ *\* ?/gm, ""))
    .filter((code) => / from "troupe/.test(code) && !/["(]\.\//.test(code));
}

function printed(code: string): string[] {
  return [...code.matchAll(/console\.log\(.*; \/\/ (.*)$/gm)].map(([, text = ""]) => text);
}
