import { isBuiltin } from "node:module";
import ts from "typescript";
import { findLayer } from "./source_layers.mjs";
import { descendants, importsOf, violation } from "./source.mjs";

const PURE_LAYERS = [
  "src/actors/util",
  "src/actors",
  "src/actors/supervision",
  "src/actors/registry",
  "src/distributed/election",
  "src/distributed/voter",
  "src/keys",
  "src/keys/router",
  "src/keys/keeper",
  "src/p2p/sharing",
  "src/p2p/peer",
];

/** Globals that access time, randomness, the disk or the network without the actor's context. */
const globals = new Set([
  "Date",
  "performance",
  "setTimeout",
  "setInterval",
  "setImmediate",
  "queueMicrotask",
  "process",
  "Deno",
  "fetch",
]);

/** Nondeterministic members of globals that are otherwise allowed. */
const members = new Map([
  ["Math", ["random"]],
  ["crypto", ["randomUUID", "getRandomValues"]],
  ["AbortSignal", ["timeout"]],
]);

/**
 * Reports direct use of time, randomness, the disk or the network in the pure folders. A simulation
 * cannot control such calls.
 *
 * @param {ts.SourceFile} source
 */
export function* checkDeterminism(source) {
  const layer = findLayer(source.fileName);
  if (!PURE_LAYERS.includes(layer)) return;
  const inActor = layer === "src/actors";
  for (const { specifier, node } of importsOf(source)) {
    if (isBuiltin(specifier)) {
      yield violation(
        node,
        `imports ${specifier}: time, randomness, disk and network come from the context`,
      );
    } else if (specifier === "comlink" && !inActor) {
      yield violation(node, "imports comlink, which only the core of the actor runtime may import");
    }
  }
  for (const node of descendants(source)) {
    if (
      ts.isIdentifier(node) && !isMemberName(node) && !isTypeUse(node) && !formatsGivenTime(node)
    ) {
      if (globals.has(node.text) && !(inActor && node.text === "queueMicrotask")) {
        yield violation(node, `uses ${node.text}: take it from the context`);
      }
      if (
        (node.text === "Math" || node.text === "crypto") &&
        parseMemberAccess(node.parent) === undefined
      ) {
        yield violation(
          node,
          `passes ${node.text} as a value: access the member directly, so that this check can see it`,
        );
      }
    }
    const member = parseMemberAccess(node);
    if (member === undefined) continue;
    if (members.get(member.object)?.includes(member.name)) {
      yield violation(node, `uses ${member.object}.${member.name}: take it from the context`);
    } else if (member.object === "globalThis" && globals.has(member.name)) {
      yield violation(node, `uses globalThis.${member.name}: take it from the context`);
    }
  }
}

/**
 * Whether an identifier is the `Date` in `new Date(time).toISOString()`, which depends on neither
 * the clock nor the time zone.
 *
 * @param {ts.Identifier} node
 */
function formatsGivenTime({ text, parent }) {
  return text === "Date" && ts.isNewExpression(parent) && parent.arguments?.length === 1 &&
    ts.isPropertyAccessExpression(parent.parent) && parent.parent.name.text === "toISOString";
}

/**
 * Whether an identifier is a property, method or key name, as in `clock.setTimeout`, rather than a
 * reference to a global.
 *
 * @param {ts.Identifier} node
 */
function isMemberName(node) {
  const { parent } = node;
  if (ts.isPropertyAccessExpression(parent)) return parent.name === node;
  if (ts.isQualifiedName(parent)) return parent.right === node;
  if (ts.isBindingElement(parent)) return parent.propertyName === node;
  return (ts.isClassElement(parent) || ts.isTypeElement(parent) ||
    ts.isPropertyAssignment(parent) || ts.isEnumMember(parent)) && parent.name === node;
}

/**
 * Whether an identifier is used only as a type or on the right of `instanceof`, which is harmless.
 *
 * @param {ts.Identifier} node
 */
function isTypeUse(node) {
  const { parent } = node;
  return ts.isTypeReferenceNode(parent) ||
    ts.isBinaryExpression(parent) && parent.right === node &&
      parent.operatorToken.kind === ts.SyntaxKind.InstanceOfKeyword;
}

/**
 * Parses `object.name` or `object["name"]`, with an optional `globalThis.` prefix. Returns
 * undefined for any other node.
 *
 * @param {ts.Node} node
 * @returns {{ object: string, name: string } | undefined}
 */
function parseMemberAccess(node) {
  const access = accessOf(node);
  if (access === undefined) return undefined;
  const inner = accessOf(access.on);
  const object = ts.isIdentifier(access.on)
    ? access.on.text
    : inner && ts.isIdentifier(inner.on) && inner.on.text === "globalThis"
    ? inner.name
    : undefined;
  return object === undefined ? undefined : { object, name: access.name };
}

/** @param {ts.Node} node @returns {{ on: ts.Expression, name: string } | undefined} */
function accessOf(node) {
  if (ts.isPropertyAccessExpression(node)) return { on: node.expression, name: node.name.text };
  if (ts.isElementAccessExpression(node) && ts.isStringLiteralLike(node.argumentExpression)) {
    return { on: node.expression, name: node.argumentExpression.text };
  }
  return undefined;
}
