import { budget } from "../../support/budget.ts";
import { listSeeds, testSimulatedSeeds } from "./calibrate.ts";

testSimulatedSeeds(listSeeds(`2-${budget(80, 200)}`));
