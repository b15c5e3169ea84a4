// The supervisors of a random program.

import { type ActorDefinition, child, fromModule, supervisor } from "../../../../src/actor.ts";
import type { JournalMemory } from "./journal.ts";
import { PERFORMER } from "./performer.ts";
import { NESTED_NAME, type Program } from "./program.ts";

/** The `shutdown` option of a member whose cleanup hangs. */
const SHUTDOWN_MS = 600;

interface Args {
  readonly program: Program;
  readonly memory: JournalMemory;
  readonly isSimulated: boolean;
}

function listMembers({ program: { members, hub, actionCount }, memory, isSimulated }: Args) {
  return members.map((member) =>
    child({
      id: member.name,
      name: member.name,
      start: PERFORMER,
      args: { member, memory, actionCount, isSimulated, hubCallers: hub.callers },
      placement: member.placement,
      startTimeout: Infinity,
      ...(member.cleanup === "hangs" && { shutdown: SHUTDOWN_MS }),
    })
  );
}

function defineNested(intensity: number): ActorDefinition {
  return supervisor(
    { intensity },
    (_ctx, args: Args) => listMembers(args).slice(-args.program.nested.size),
  );
}

export const givesUp = defineNested(0);
export const restarts = defineNested(1_000);

export function defineTree(args: Args): ActorDefinition {
  const { strategy, nested: { size, placement, onExit } } = args.program;
  const start = fromModule(new URL(import.meta.url), onExit);
  return supervisor({ strategy, intensity: 1_000 }, [
    ...listMembers(args).slice(0, -size),
    child({ id: NESTED_NAME, name: NESTED_NAME, type: "supervisor", start, args, placement }),
  ]);
}
