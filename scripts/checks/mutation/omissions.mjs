// Finds code that a programmer can forget without a type error: a call, an update of state, or an
// optional argument. Stryker mutates expressions, so it rarely disconnects two parts of a program.
// deno-lint-ignore no-import-prefix -- The command runs without the repository's import map.
import ts from "npm:typescript@6.0.3";

/**
 * Replaces the characters from `start` up to `end`.
 *
 * @typedef {{ start: number, end: number, replacement: string }} Edit
 */

/** Parses the files, and the modules that they import. @param {readonly string[]} paths */
export function createProgram(paths) {
  return ts.createProgram(paths, {
    module: ts.ModuleKind.NodeNext,
    allowImportingTsExtensions: true,
    lib: ["lib.esnext.d.ts"],
    types: [],
    strict: true,
  });
}

/** @param {ts.Program} program @param {string} path @returns {Edit[]} */
export function findOmissions(program, path) {
  const checker = program.getTypeChecker();
  const edits = [];
  const replace = (node, replacement) =>
    edits.push({ start: node.getStart(), end: node.end, replacement });
  const visit = (node) => {
    if (isEffect(node)) replace(node, ";");
    else if (isOptionalArgument(checker, node)) replace(node, "undefined");
    else if (isOptionalProperty(checker, node)) replace(node, "...{}");
    ts.forEachChild(node, visit);
  };
  visit(program.getSourceFile(path));
  return edits;
}

/**
 * Whether `node` is a statement such as a call, an assignment or `delete`. TypeScript already
 * reports a constructor that omits `super()` or the initialization of a field.
 *
 * @param {ts.Node} node
 */
function isEffect(node) {
  if (!ts.isExpressionStatement(node)) return false;
  const isInitialization = /^(super\(|this\.#?\w+ = )/.test(node.getText());
  return !(isInitialization && ts.isConstructorDeclaration(node.parent.parent));
}

/** @param {ts.TypeChecker} checker @param {ts.Node} node */
function isOptionalArgument(checker, node) {
  const call = node.parent;
  if (!call || !ts.isCallOrNewExpression(call) || !call.arguments?.includes(node)) return false;
  if (ts.isSpreadElement(node) || node.getText() === "undefined") return false;
  const signature = checker.getResolvedSignature(call);
  const parameter = signature?.declaration?.parameters[call.arguments.indexOf(node)];
  return (parameter?.questionToken ?? parameter?.initializer) !== undefined;
}

/** @param {ts.TypeChecker} checker @param {ts.Node} node */
function isOptionalProperty(checker, node) {
  if (!ts.isPropertyAssignment(node) && !ts.isShorthandPropertyAssignment(node)) return false;
  const type = checker.getContextualType(node.parent)?.getNonNullableType();
  return Boolean(type?.getProperty(node.name.getText())?.flags & ts.SymbolFlags.Optional);
}

/**
 * Returns the range of a top-level function or constant. Throws if the file does not declare it.
 *
 * @param {ts.Program} program @param {string} path @param {string} name
 */
export function findDeclaration(program, path, name) {
  const file = program.getSourceFile(path);
  const found = file.statements
    .flatMap((node) => ts.isVariableStatement(node) ? node.declarationList.declarations : node)
    .find((node) => node.name?.text === name);
  if (found === undefined) throw new Error(`${path} does not declare ${name}.`);
  return { start: found.getStart(file), end: found.end };
}
