import { budget } from "../../support/budget.ts";
import { listSeeds, testSimulatedSeeds } from "./calibrate.ts";

testSimulatedSeeds(listSeeds(`5-${budget(80, 200)}`));
