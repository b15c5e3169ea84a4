// The actor that manages a singleton on one machine that can lead. It starts the machine's
// candidate, which is a voter or a campaigner, and runs the instance during each term.

import { INTERNAL_ACTORS } from "../../actors/cell/internal_actors.ts";
import { HEALTH_CHECK, type Lease, leaseHolds } from "../../actors/lease.ts";
import {
  actor,
  type ActorContext,
  type ActorDefinition,
  type ActorRef,
  type AnyRef,
  describeReason,
} from "../../actors/mod.ts";
import { internalsOf } from "../../actors/node/context_impl.ts";
import { MEMBER_GROUP } from "../net/singleton_names.ts";
import { backoffResets, restartDelay } from "../../actors/supervision/backoff.ts";
import { InstanceRunner } from "./instance_runner.ts";
import type { CompleteSingleton } from "./spec.ts";
import { emitWarning } from "./warnings.ts";

/** The methods of a member. The candidate calls `begin` and `end` once for each term. */
export type MemberProtocol = {
  /** Starts an instance that holds `lease`. `machine` is this machine's current name. */
  begin(lease: Lease, machine: string): void;
  /** Stops the instance, whose lease has been revoked. `hang` describes a hang that caused this. */
  end(hang: string | undefined): void;
  /** Stops the instance gracefully and starts no other. A voter keeps voting. */
  retire(): Promise<void>;
  [HEALTH_CHECK](): number;
};

/**
 * The methods of a candidate, the actor that acquires and renews the lease. After each term, a
 * candidate abstains until its member calls `stand`.
 */
export type CandidateProtocol = {
  /** Competes for the lease again. */
  stand(): void;
  /** Stops competing for the lease, but keeps renewing a lease that this machine holds. */
  abstain(): void;
  /** Ends the term `epoch`. */
  resign(epoch: number): void;
};

/** The parts of a member that depend on whether voters or a store grant the lease. */
export interface Candidacy {
  /** The machine part of the instance's registry name. */
  readonly owner: string;
  /** Spawns the candidate. `instance` returns this machine's instance, once it has started. */
  start(
    ctx: ActorContext,
    instance: () => AnyRef | undefined,
  ): Promise<ActorRef<CandidateProtocol>>;
  /** Called when the member stops, after the instance has exited and before the candidate stops. */
  beforeStop?(candidate: AnyRef): Promise<unknown>;
}

/**
 * Defines the member actor. After `backoff.maxRestarts` consecutive failures of the instance, the
 * next failure stops the member, with the reason `shutdown` and a `detail` that describes the cause.
 */
export function defineMember(
  spec: CompleteSingleton,
  candidacy: Candidacy,
): ActorDefinition<void, MemberProtocol> {
  return actor(async (ctx: ActorContext): Promise<MemberProtocol> => {
    INTERNAL_ACTORS.set(internalsOf(ctx).cell, true);
    const { backoff } = spec;
    let term = { machine: candidacy.owner, startedAt: 0, delayAfter: 0 };
    let failures = 0;

    const instances = new InstanceRunner(ctx, spec, candidacy.owner, (epoch, how, reason) => {
      if (internalsOf(ctx).node.termination.backlogs.isFinalExit(reason)) void retire();
      else if (reason.kind === "normal") [failures, term.delayAfter] = [0, backoff.min];
      else countFailure(`its instance ${how} (${describeReason(reason)})`);
      candidate.tell.resign(epoch);
    });

    /** Reports a failure and sets the delay before the next candidacy, or stops the member. */
    function countFailure(detail: string): void {
      if (hasRunLong()) failures = 0;
      if (failures >= backoff.maxRestarts) ctx.stop({ kind: "shutdown", detail });
      term.delayAfter = restartDelay(backoff, failures++, ctx.random.next());
      const next = `This machine can lead again in ${Math.round(term.delayAfter)} ms`;
      emitWarning(ctx, spec.name, term.machine, `${detail}. ${next}`);
    }

    function hasRunLong(): boolean {
      return backoffResets(backoff, term.startedAt, ctx.clock.now());
    }

    function standAgain(): void {
      if (!instances.isRetired) candidate.tell.stand();
    }

    function retire(): Promise<void> {
      if (!instances.isRetired) candidate.tell.abstain();
      return instances.retire();
    }

    const candidate = await candidacy.start(ctx, () => instances.running);
    ctx.monitor(candidate, ({ reason }) => {
      void instances.depose();
      ctx.stop(reason);
    });
    ctx.onTerminate(async () => {
      // The candidate must keep renewing the lease while the instance runs `onTerminate`.
      await retire();
      await candidacy.beforeStop?.(candidate).catch(() => {});
      await ctx.stopActor(candidate);
    });
    await ctx.registry.join(MEMBER_GROUP, ctx.self);
    return {
      begin(lease, machine) {
        term = { machine, startedAt: ctx.clock.now(), delayAfter: 0 };
        if (instances.isRetired) candidate.tell.resign(lease.epoch);
        else if (leaseHolds(lease, ctx.clock)) instances.begin(lease, machine);
      },
      end(hang) {
        const exited = instances.depose(hang);
        if (hang !== undefined) countFailure(`its instance hung: ${hang}`);
        else if (term.delayAfter === 0 && hasRunLong()) failures = 0;
        void exited.then(() => ctx.post(() => ctx.after(term.delayAfter, standAgain)));
      },
      retire,
      [HEALTH_CHECK]: () => 0,
    };
  }, { interleaving: ["retire"] });
}
