// Exports fast-check with a fixed seed, so that every run of a property test uses the same inputs.
// `TEST_PROPERTY_SEED` selects another seed, and `npm run nightly` uses random seeds.
import process from "node:process";
import * as fc from "fast-check";

const { TEST_PROPERTY_SEED: seed, TEST_BUDGET: budget } = process.env;
if (seed !== undefined || budget !== "full") fc.configureGlobal({ seed: Number(seed ?? 1) });

export default fc;
