// The two ways in which a machine competes for a singleton's lease: as a voter, or through a store.

import { randomUUID } from "node:crypto";
import { join, posix } from "node:path";
import { fromModule } from "../../actors/mod.ts";
import { ANY_MACHINE } from "../net/singleton_names.ts";
import { moduleUrl } from "../../actors/runtime/mod.ts";
import { defineCampaigner } from "./campaigner.ts";
import { shutdownLimit } from "./instance_runner.ts";
import type { StoreView } from "./leaders.ts";
import type { Candidacy, CandidateProtocol, MemberProtocol } from "./member.ts";
import { processName } from "./own_machine.ts";
import type { CompleteSingleton, ElectionSettings, StoreSettings } from "./spec.ts";
import type { MemoryLeasesProtocol } from "./stores/memory.ts";
import type { singletonVoter, VoterProtocol } from "./voter_actor.ts";

/** Lets a test's system finish starting first, so that the test sees `singleton.elected`. */
const LOCAL_START_DELAY_MS = 300;

/** Where a singleton's members run. */
export interface Setting {
  readonly isSimulated: boolean;
  /** Whether the members of all machines run in this actor system. */
  readonly isLocal: boolean;
  readonly view: StoreView;
}

export function memoryStoreName({ name }: CompleteSingleton): string {
  return `${name}/store`;
}

/** Returns the candidacy of the voter `machine`. Outside a simulation, a voter has its own thread. */
export function voterCandidacy(
  spec: CompleteSingleton,
  { voters, profile, folder }: ElectionSettings,
  { isSimulated, isLocal }: Setting,
  machine: string,
): Candidacy {
  const { name, limits } = spec;
  const own = `${name}@${machine}`;
  return {
    owner: machine,
    async start(ctx) {
      const url = moduleUrl("../../../workers/singleton.ts", import.meta.url);
      const voter = await ctx.spawn(fromModule<typeof singletonVoter>(url), {
        name,
        voters,
        profile,
        ...limits,
        machine,
        folder: isSimulated ? posix.resolve("/", folder.given, own) : join(folder.absolute, own),
        isSimulated,
        member: ctx.selfAs<MemberProtocol>(),
      }, {
        // In a simulation, the member's thread stands for the whole machine.
        placement: isSimulated ? "local" : "thread",
      });
      return voter.as<CandidateProtocol>();
    },
    // If all machines stop together, the leader needs this vote until its instance has stopped.
    async beforeStop(voter) {
      if (isLocal) return;
      const { ask } = voter.as<VoterProtocol>().with({ timeout: Infinity });
      await ask.outlastLeader(shutdownLimit(spec));
    },
  };
}

/** Returns the candidacy of this process, or of the local candidate `owner`. */
export function storeCandidacy(
  spec: CompleteSingleton,
  { store, ttl }: StoreSettings,
  { isSimulated, isLocal, view }: Setting,
  owner: string,
): Candidacy {
  return {
    owner,
    start(ctx, instance) {
      const campaigner = defineCampaigner({
        name: spec.name,
        ...spec.limits,
        machine: owner !== ANY_MACHINE ? owner : isSimulated ? "simulated" : processName(),
        ttl,
        startDelayMs: isLocal ? LOCAL_START_DELAY_MS : 0,
        store: isLocal
          ? ctx.registry.via<MemoryLeasesProtocol>(memoryStoreName(spec)).with({ timeout: ttl }).ask
          : store,
        view,
        member: ctx.selfAs<MemberProtocol>(),
        instance,
        // Real processes may share a seed, so `ctx.random` could repeat another process's ID.
        newId: () => isSimulated ? `${ctx.self.id} ${ctx.random.hex(16)}` : randomUUID(),
      });
      return ctx.spawn(campaigner);
    },
  };
}
