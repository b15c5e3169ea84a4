import ts from "typescript";
import { findLayer } from "./source_layers.mjs";
import { descendants, violation } from "./source.mjs";

/** Matches the layers whose objects are created for each actor, message or simulated world. */
const HOT_LAYERS =
  /^(?!src\/lab\/).*\/(actors|supervision|keyed|keeper|sqlite|pool|registry|election|peer|runtime|core|simulation|entry)$/;

/**
 * Reports functions that V8 retains, with everything they reference, until a full garbage
 * collection: getters in object literals, and function expressions assigned directly to a property.
 *
 * @param {ts.SourceFile} source
 */
export function* checkRetainedFunctions(source) {
  if (!HOT_LAYERS.test(findLayer(source.fileName) ?? "")) return;
  for (const node of descendants(source)) {
    if (ts.isGetAccessor(node) && ts.isObjectLiteralExpression(node.parent)) {
      yield violation(
        node,
        "is a getter in an object literal, which V8 retains until a full collection: make it a method, or use SharedGetters",
      );
    } else if (ts.isBinaryExpression(node) && setsField(node) && isFunction(node.right)) {
      yield violation(
        node,
        "sets a field to a function expression, which V8 retains until a full collection: assign the function to a variable first",
      );
    }
  }
}

/** @param {ts.BinaryExpression} node */
function setsField({ left, operatorToken: { kind } }) {
  return (kind === ts.SyntaxKind.EqualsToken ||
    kind === ts.SyntaxKind.QuestionQuestionEqualsToken) &&
    (ts.isPropertyAccessExpression(left) || ts.isElementAccessExpression(left));
}

/** @param {ts.Expression} node @returns {boolean} */
function isFunction(node) {
  if (ts.isParenthesizedExpression(node)) return isFunction(node.expression);
  return ts.isArrowFunction(node) || ts.isFunctionExpression(node);
}
