/**
 * Multi-machine simulation and fuzzing, on an in-memory network with fault injection.
 *
 * @module
 */
export { faultActionText, type MachinesFuzzPlan, planMachineFaults } from "./fault_actions.ts";
export { type MachineOptions, SimulatedMachines } from "./machines.ts";
export { runMachineFaults } from "./fuzz_run.ts";
