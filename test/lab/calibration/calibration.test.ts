import { testSimulatedSeeds } from "./calibrate.ts";

// Seed 324 is one of few that fail if `until` ends the faults one after another.
testSimulatedSeeds([1, 324]);
