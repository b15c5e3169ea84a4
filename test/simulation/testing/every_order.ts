import type { Model, Operation } from "../../../src/testing.ts";
import { applyOperation } from "../../../src/simulation/testing/model.ts";

/**
 * Whether some order of `operations` explains their answers: tries all, key by key where the model
 * has keys.
 */
export function explains<S>(operations: readonly Operation[], model: Model<S>): boolean {
  const keys = new Set(operations.map(({ args }) => model.key?.(...args)));
  return [...keys].every((key) =>
    someOrder(operations.filter(({ args }) => model.key?.(...args) === key), model, model.initial)
  );
}

function someOrder<S>(left: readonly Operation[], model: Model<S>, state: S): boolean {
  if (left.every(({ end }) => end === Infinity)) return true;
  return left.some((next) => {
    if (left.some(({ end }) => end < next.begin)) return false;
    const outcome = applyOperation(model, state, next.name, next.args);
    const fits = next.end === Infinity || !("answer" in outcome) || outcome.answer === next.answer;
    return fits && someOrder(left.filter((one) => one !== next), model, outcome.state);
  });
}
