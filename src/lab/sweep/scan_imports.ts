// Finds the modules that a source text refers to, without parsing it.

/** The specifier of an `import` or `export` declaration. */
const STATIC_IMPORT = /\b(?:from|import)\s*["']([^"'`\n]+)["']/g;
/** The specifier in `import()` or `require()`, which may be wrapped in a URL. */
const DYNAMIC_IMPORT =
  /\b(?:import|require)\s*\(\s*(?:(?:new URL|moduleUrl|import\.meta\.resolve)\(\s*)?["'`]([^"'`\n]+)["'`]\s*[,)]/g;
/** Any call of `import()` or `require()`, but no method of that name. */
const IMPORT_CALL = /(?<![.$#]|function )\b(?:import|require)\s*\((?![^()]*\)\s*\{)/g;
/**
 * A script in a string, such as an argument of `moduleUrl()`. A file of another type may be a run's
 * output. A template literal counts only as an argument, because comments use backticks too.
 */
const SCRIPT_PATH = /(?:["']|\(\s*`)([^"'`\n]+\.[cm]?[jt]s)["'`]/g;

/** The parts of a source text that load nothing. */
const INERT_PARTS = {
  lineComment: /\/\/.*/,
  blockComment: /\/\*[^]*?\*\//,
  singleQuoted: /'[^'\\\n]*(?:\\.[^'\\\n]*)*'/,
  doubleQuoted: /"[^"\\\n]*(?:\\.[^"\\\n]*)*"/,
  template: /`[^`\\]*(?:\\[^][^`\\]*)*`/,
  regularExpression: /\/(?<=[=(,:]\s*\/)(?:\\.|\[[^\]\n]*\]|[^/\\[\n])+\//,
  typeImport: /\b(?:import|export)\s+type\s*(?:\{[^}]*\}|\*?[\w ]+)\s*from\b/,
};
const INERT_PART = new RegExp(
  Object.values(INERT_PARTS).map(({ source }) => source).join("|"),
  "g",
);

export interface ScannedImports {
  /** The specifiers that are loaded together with the text. */
  readonly staticImports: readonly string[];
  /** The relative specifiers of type imports, and of imports inside comments and strings. */
  readonly inertImports: readonly string[];
  /** The specifiers that the text can load at any time. They can contain placeholders. */
  readonly dynamicImports: readonly string[];
  /** Each may be an actor module or a policy, but also an output. They can contain placeholders. */
  readonly namedScripts: readonly string[];
  /** Whether the argument of an `import()` or `require()` is known only when the code runs. */
  readonly hasComputedImport: boolean;
}

export function scanImports(text: string): ScannedImports {
  const code = text.replace(INERT_PART, (part) => " ".repeat(part.length));
  const isCode = ({ index }: RegExpExecArray): boolean => code[index] !== " ";
  const isRelative = (match: RegExpExecArray): boolean => /^\.\.?\//.test(match[1]!);
  const declarations = [...text.matchAll(STATIC_IMPORT)];
  const calls = [...text.matchAll(DYNAMIC_IMPORT)];
  const inert = [...declarations, ...calls].filter((match) => !isCode(match));
  return {
    staticImports: listSpecifiers(declarations.filter(isCode)),
    inertImports: listSpecifiers(inert.filter(isRelative)),
    dynamicImports: listSpecifiers(calls.filter(isCode)),
    namedScripts: listSpecifiers([...text.replace(STATIC_IMPORT, "").matchAll(SCRIPT_PATH)]),
    hasComputedImport: [...code.matchAll(IMPORT_CALL)].some(({ index }) =>
      !calls.some((call) => call.index === index)
    ),
  };
}

function listSpecifiers(matches: readonly RegExpExecArray[]): string[] {
  return [...new Set(matches.map((match) => match[1]!))];
}
