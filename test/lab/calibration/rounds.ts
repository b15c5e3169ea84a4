// Runs random scenarios until every drawn fault has been compared. The model makes no prediction for
// some members and times, and one fault can hide another. Without further rounds, the lab could omit
// such a fault unnoticed.

import assert from "node:assert/strict";
import { type Dice, drawFaults, type Fault, kindOf } from "./draw.ts";
import { type Compare, contradicts, listDifferences } from "./expectations.ts";

const MAX_ROUNDS = 30;

/**
 * Fails if a run differs from the model. Draws each hidden fault again, with new targets and times.
 * Returns the entries whose omission would have failed a comparison.
 */
export async function compareEveryFault(
  dice: Dice,
  nextEffect: () => Fault,
  run: (faults: readonly Fault[]) => Promise<Compare>,
): Promise<Fault[]> {
  const compared: Fault[] = [];
  let faults = drawFaults(dice, nextEffect);
  for (let round = 1; faults.length > 0; round++) {
    const entries = ["faults:", ...faults.map((fault) => `  - ${JSON.stringify(fault)}`)];
    assert.ok(round <= MAX_ROUNDS, `no comparison depends on these ${entries.join("\n")}`);
    const compare = await run(faults);
    const expectations = compare(faults);
    const differences = listDifferences(expectations);
    assert.ok(differences.length === 0, [...differences.slice(0, 5), ...entries].join("\n"));

    const hiddenKinds: string[] = [];
    for (const [index, fault] of faults.entries()) {
      if (contradicts(expectations, compare(faults.toSpliced(index, 1)))) compared.push(fault);
      // An `undo` may find nothing to end, and cannot be drawn alone.
      else if (fault.do !== "undo") hiddenKinds.push(kindOf(fault));
    }
    faults = drawFaults(
      dice,
      (index) => drawKind(hiddenKinds[index], nextEffect),
      hiddenKinds.length,
    );
  }
  return compared;
}

function drawKind(kind: string, nextEffect: () => Fault): Fault {
  while (true) {
    const effect = nextEffect();
    if (kindOf(effect) === kind) return effect;
  }
}
