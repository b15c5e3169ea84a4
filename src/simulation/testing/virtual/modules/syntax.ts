// Turns a module into the body of a function. Every edit keeps the length of the text and its line
// breaks, so stack traces, source maps, breakpoints and coverage apply to the result unchanged.

import {
  type AnyNode,
  type ExportAllDeclaration,
  type ExportDefaultDeclaration,
  type ExportNamedDeclaration,
  type Identifier,
  type ImportDeclaration,
  type Literal,
  parse,
  type Pattern,
} from "acorn";

/** The names that replace `import.meta`, `import` in a call, and an unnamed default export. */
export const META = "$$meta";
export const LOAD = "$$load";
export const DEFAULT = "$$value";
/** Fills the place of removed text. JavaScript treats it as a space. */
export const FILLER = "\f";

/** An export of another module, or its namespace if `name` is undefined. */
export interface Origin {
  readonly specifier: string;
  readonly name?: string;
}

export interface ModuleSyntax {
  /** The source without its imports and exports. */
  readonly body: string;
  /** The `type` attribute of each imported specifier, in the order of evaluation. */
  readonly requests: ReadonlyMap<string, string | undefined>;
  /** The origin of each import, by local name. */
  readonly imports: ReadonlyMap<string, Origin>;
  /** The local name or the origin of each export. */
  readonly exports: ReadonlyMap<string, string | Origin>;
  /** The specifiers of `export *`. */
  readonly stars: readonly string[];
  /** The names that may be assigned after the module has run. A shadowed name costs only speed. */
  readonly reassigned: ReadonlySet<string>;
  /** Whether the module awaits at its top level. */
  readonly isAsync: boolean;
}

type SourceType = "module" | "commonjs";

/** @throws SyntaxError if the parser does not understand `source` */
export function parseModule(source: string, sourceType: SourceType): ModuleSyntax {
  const rewriter = new Rewriter(source);
  rewriter.visit(parse(source, { ecmaVersion: "latest", sourceType }), false, false);
  return rewriter.finish();
}

/** Collects the imports and exports of one module, and the edits that remove them. */
class Rewriter {
  readonly #source: string;
  readonly #edits: [start: number, end: number, text: string][] = [];
  readonly #requests = new Map<string, string | undefined>();
  readonly #imports = new Map<string, Origin>();
  readonly #exports = new Map<string, string | Origin>();
  readonly #stars: string[] = [];
  readonly #reassigned = new Set<string>();
  #isAsync = false;

  constructor(source: string) {
    this.#source = source;
    if (source.startsWith("#!")) this.#edits.push([0, 2, "//"]);
  }

  /** @param isInClass whether `node` may belong to a field's initializer, which runs later */
  visit(node: AnyNode, isInFunction: boolean, isInClass: boolean): void {
    this.#rewrite(node);
    if (!isInFunction && awaits(node)) this.#isAsync = true;
    if (isInFunction || isInClass) {
      for (const name of assignedBy(node)) this.#reassigned.add(name);
    }
    isInFunction ||= node.type.includes("Function");
    isInClass ||= node.type === "ClassBody";
    for (const value of Object.values(node)) {
      if (Array.isArray(value)) {
        for (const child of value) if (child !== null) this.visit(child, isInFunction, isInClass);
      } else if (value?.type !== undefined) this.visit(value, isInFunction, isInClass);
    }
  }

  finish(): ModuleSyntax {
    for (const [name, local] of this.#exports) {
      if (typeof local === "string") this.#exports.set(name, this.#imports.get(local) ?? local);
    }
    let [body, done] = ["", 0];
    for (const [start, end, text] of this.#edits.sort(([a], [b]) => a - b)) {
      let surplus = text.length;
      const rest = this.#source.slice(start, end).replace(/./g, () => surplus-- > 0 ? "" : FILLER);
      body += this.#source.slice(done, start) + text + rest;
      done = end;
    }
    return {
      body: body + this.#source.slice(done),
      requests: this.#requests,
      imports: this.#imports,
      exports: this.#exports,
      stars: this.#stars,
      reassigned: this.#reassigned,
      isAsync: this.#isAsync,
    };
  }

  #rewrite(node: AnyNode): void {
    switch (node.type) {
      case "ImportExpression":
        return void this.#edits.push([node.start, node.start + "import".length, LOAD]);
      case "MetaProperty":
        if (node.meta.name === "import") this.#edits.push([node.start, node.end, META]);
        return;
      case "ImportDeclaration":
        return this.#addImport(node);
      case "ExportAllDeclaration":
        return this.#addExportAll(node);
      case "ExportNamedDeclaration":
        return this.#addNamedExports(node);
      case "ExportDefaultDeclaration":
        return this.#addDefaultExport(node);
    }
  }

  /** Records and removes a statement that names another module. Returns the specifier. */
  #addRequest(node: ImportDeclaration | ExportAllDeclaration | ExportNamedDeclaration): string {
    const specifier = nameOf(node.source!);
    const type = node.attributes.find(({ key }) => nameOf(key) === "type");
    this.#requests.set(specifier, type && nameOf(type.value));
    this.#edits.push([node.start, node.end, ";"]);
    return specifier;
  }

  #addImport(node: ImportDeclaration): void {
    const specifier = this.#addRequest(node);
    for (const one of node.specifiers) {
      const name = one.type === "ImportSpecifier" ? nameOf(one.imported) : "default";
      const isNamespace = one.type === "ImportNamespaceSpecifier";
      this.#imports.set(one.local.name, isNamespace ? { specifier } : { specifier, name });
    }
  }

  #addExportAll(node: ExportAllDeclaration): void {
    const specifier = this.#addRequest(node);
    if (node.exported) this.#exports.set(nameOf(node.exported), { specifier });
    else this.#stars.push(specifier);
  }

  #addNamedExports(node: ExportNamedDeclaration): void {
    const { declaration } = node;
    if (declaration) {
      const declared = "id" in declaration ? [declaration] : declaration.declarations;
      for (const name of declared.flatMap(({ id }) => namesIn(id))) this.#exports.set(name, name);
      this.#edits.push([node.start, node.start + "export".length, ";"]);
      return;
    }
    const specifier = node.source ? this.#addRequest(node) : undefined;
    if (specifier === undefined) this.#edits.push([node.start, node.end, ";"]);
    for (const { exported, local } of node.specifiers) {
      const name = nameOf(local);
      this.#exports.set(nameOf(exported), specifier === undefined ? name : { specifier, name });
    }
  }

  #addDefaultExport({ start, declaration }: ExportDefaultDeclaration): void {
    const isDeclaration = declaration.type === "FunctionDeclaration" ||
      declaration.type === "ClassDeclaration";
    const name = isDeclaration ? declaration.id?.name : undefined;
    this.#exports.set("default", name ?? DEFAULT);
    // Comments may separate the keywords.
    const findEnd = (pattern: RegExp): number =>
      start + pattern.exec(blankComments(this.#source.slice(start, declaration.end)))![0].length;
    if (!isDeclaration || name !== undefined) {
      const text = isDeclaration ? ";" : `;let ${DEFAULT}=`;
      this.#edits.push([start, findEnd(/^export\s+default/), text]);
    } else if (declaration.type === "ClassDeclaration") {
      this.#edits.push([start, findEnd(/^export\s+default\s+class/), `;class ${DEFAULT}`]);
    } else {
      const keywords = formatFunctionKeywords(declaration.async, declaration.generator);
      this.#edits.push([start, findEnd(/^[^(]*/), `;${keywords} ${DEFAULT}`]);
    }
  }
}

/** Returns the keywords that begin a function, such as `async function*`. */
export function formatFunctionKeywords(isAsync: boolean, isGenerator: boolean): string {
  return `${isAsync ? "async " : ""}function${isGenerator ? "*" : ""}`;
}

function blankComments(text: string): string {
  return text.replace(/\/\*[^]*?\*\/|\/\/.*/g, (comment) => " ".repeat(comment.length));
}

function nameOf(node: Identifier | Literal): string {
  return node.type === "Identifier" ? node.name : String(node.value);
}

function awaits(node: AnyNode): boolean {
  return node.type === "AwaitExpression" || node.type === "ForOfStatement" && node.await ||
    node.type === "VariableDeclaration" && node.kind === "await using";
}

function assignedBy(node: AnyNode): string[] {
  switch (node.type) {
    case "UpdateExpression":
      return namesIn(node.argument as Pattern);
    case "AssignmentExpression":
    case "ForInStatement":
    case "ForOfStatement":
      return namesIn(node.left as Pattern);
    default:
      return [];
  }
}

function namesIn(pattern: Pattern | null): string[] {
  switch (pattern?.type) {
    case "Identifier":
      return [pattern.name];
    case "ObjectPattern":
      return pattern.properties.flatMap((one) => namesIn("value" in one ? one.value : one));
    case "ArrayPattern":
      return pattern.elements.flatMap(namesIn);
    case "RestElement":
      return namesIn(pattern.argument);
    case "AssignmentPattern":
      return namesIn(pattern.left);
    default:
      return [];
  }
}
