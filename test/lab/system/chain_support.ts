import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { type Mode, parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import type { ChainParams } from "./chain.ts";

const CHAIN = JSON.stringify(fileURLToPath(moduleUrl("./chain.ts", import.meta.url)));

/** Returns a scenario file for the chain, which `text` continues. */
export function writeChain(params: ChainParams, text: string = "until: 200ms"): string {
  return `scenario: chain\nsystem: ${CHAIN}\nparams: ${JSON.stringify(params)}\n${text}`;
}

export async function runChain(params: ChainParams, text?: string, mode: Mode = "sim") {
  const { schedule } = await parseScenario(writeChain(params, text), { folder: "." });
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine): void => void lines.push(line);
  const result = await runSchedule(schedule, { seed: 1, mode, onLine });
  const sample = (name: string): number => result.stats.samples![name]!.values[0]!;
  const check = (name: string) => result.checks.find(({ check }) => check === name);
  return { schedule, result, lines, sample, check };
}
