// Finds the modules that a source text refers to, without parsing it.

/** The specifier of an `import` or `export` declaration. */
const STATIC_IMPORT = /\b(?:from|import)\s*["']([^"'`\n]+)["']/g;
/** An expression that creates the `require()` of the module itself. */
const OWN_REQUIRE = /createRequire\(\s*(?:import\.meta\.(?:url|filename)|__filename)\s*\)/.source;
/** The start of a call that loads a module. */
const LOAD = String.raw`\b(?:import|require|${OWN_REQUIRE})\s*\(`;
/** A string argument, which may be wrapped in a URL. */
const LITERAL_ARGUMENT =
  /\s*(?:(?:new URL|moduleUrl|import\.meta\.resolve)\(\s*)?["'`]([^"'`\n]+)["'`]\s*[,)]/.source;
/** The specifier in `import()` or `require()`. */
const DYNAMIC_IMPORT = new RegExp(LOAD + LITERAL_ARGUMENT, "g");
/** Any call of `import()` or `require()`, but no other method of that name. */
const IMPORT_CALL = new RegExp(
  String.raw`(?:(?<![.$#]|function )|(?=createRequire))${LOAD}(?![^()]*\)\s*\{)`,
  "g",
);

/** The mentions of `require` and `createRequire` that cannot hide a load from the scan. */
const PLAIN_REQUIRE = combinePatterns({
  call: new RegExp(LOAD),
  declaration: new RegExp(String.raw`\b(?:const|let|var)\s+require\s*=\s*[\w.]*${OWN_REQUIRE}`),
  importedName: /\bcreateRequire\s*[,}]/,
  property: /[.$#]require\b|\brequire\??:/,
  inspection: new RegExp(
    String.raw`\btypeof\s+require\b|\b(?:require|${OWN_REQUIRE})\.(?:resolve|main|cache)\b`,
  ),
});
const ANY_REQUIRE = /\b(?:require|createRequire)\b/;

/**
 * A script in a string, such as an argument of `moduleUrl()`. A file of another type may be a run's
 * output. A template literal counts only as an argument, because comments use backticks too.
 */
const SCRIPT_PATH = /(?:["']|\(\s*`)([^"'`\n]+\.[cm]?[jt]s)["'`]/g;

/** The parts of a source text that load nothing. */
const INERT_PART = combinePatterns({
  lineComment: /\/\/.*/,
  blockComment: /\/\*[^]*?\*\//,
  singleQuoted: /'[^'\\\n]*(?:\\.[^'\\\n]*)*'/,
  doubleQuoted: /"[^"\\\n]*(?:\\.[^"\\\n]*)*"/,
  template: /`[^`\\]*(?:\\[^][^`\\]*)*`/,
  regularExpression: /\/(?<=[=(,:]\s*\/)(?:\\.|\[[^\]\n]*\]|[^/\\[\n])+\//,
  typeImport: /\b(?:import|export)\s+type\s*(?:\{[^}]*\}|\*?[\w ]+)\s*from\b/,
});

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
  /** Whether the text may call a `require()` under another name, or for another folder. */
  readonly hasIndirectRequire: boolean;
}

export function isRelative(specifier: string): boolean {
  return /^\.\.?(?:\/|$)/.test(specifier);
}

export function scanImports(text: string): ScannedImports {
  const code = text.replace(INERT_PART, (part) => " ".repeat(part.length));
  const isCode = ({ index }: RegExpExecArray): boolean => code[index] !== " ";
  const declarations = [...text.matchAll(STATIC_IMPORT)];
  const calls = [...text.matchAll(DYNAMIC_IMPORT)];
  const inert = [...declarations, ...calls].filter((match) => !isCode(match));
  return {
    staticImports: listSpecifiers(declarations.filter(isCode)),
    inertImports: listSpecifiers(inert).filter(isRelative),
    dynamicImports: listSpecifiers(calls.filter(isCode)),
    namedScripts: listSpecifiers([...text.replace(STATIC_IMPORT, "").matchAll(SCRIPT_PATH)]),
    hasComputedImport: [...code.matchAll(IMPORT_CALL)].some(({ index }) =>
      !calls.some((call) => call.index === index)
    ),
    hasIndirectRequire: ANY_REQUIRE.test(code.replace(PLAIN_REQUIRE, " ")),
  };
}

/** Returns a global pattern that matches any of `patterns`. */
function combinePatterns(patterns: Readonly<Record<string, RegExp>>): RegExp {
  return new RegExp(Object.values(patterns).map(({ source }) => source).join("|"), "g");
}

function listSpecifiers(matches: readonly RegExpExecArray[]): string[] {
  return [...new Set(matches.map((match) => match[1]!))];
}
