import { testSimulatedSeeds } from "./calibrate.ts";
import { QUICK_SEEDS } from "./seeds.ts";

testSimulatedSeeds(QUICK_SEEDS);
