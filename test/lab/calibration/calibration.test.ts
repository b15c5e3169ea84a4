import { testSimulatedSeeds } from "./calibrate.ts";

testSimulatedSeeds([1, 2, 3, 4]);
