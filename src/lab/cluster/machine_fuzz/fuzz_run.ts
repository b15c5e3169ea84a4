// Runs a fault schedule on simulated machines, and reports the checks that failed.

import type { SystemEvent } from "../../../actors/mod.ts";
import { toError } from "../../../actors/mod.ts";
import type { NetworkError } from "../../../distributed/net/mod.ts";
import { peerName } from "../../../p2p/peer/directory.ts";
import { INVARIANT_NAMES } from "../checks/elections.ts";
import { mutantPeer } from "../../election/mutants/mod.ts";
import { checkAgreement, checkDownloads, sampleFiles } from "./checks.ts";
import type { MachineFaultAction, MachineFaultSchedule } from "./fault_actions.ts";
import type { MachineFolder, MachineOptions, SimulatedMachine } from "./machines.ts";
import { SimulatedMachines } from "./machines.ts";
import { checkVisit } from "./visit.ts";

export interface FailedCheck {
  /** The name of the check as used in scenarios, such as `one-winner-per-epoch` or `agreed`. */
  readonly check: string;
  readonly message: string;
  /** The virtual time of the failure, in milliseconds. Absent if the check ran at the end. */
  readonly at?: number;
}

interface MachineFuzzResult {
  /** The failed checks. Empty if the run passed. */
  readonly failures: readonly FailedCheck[];
  /** The fault actions that were executed, each with its actual time. */
  readonly applied: readonly MachineFaultAction[];
  readonly events: readonly SystemEvent[];
  /** The duration of the run, in virtual milliseconds. */
  readonly ms: number;
}

/** How long a machine retries its start while the network rejects it. */
const START_TIMEOUT_MS = 30_000;
/** The link fault that a `disturb` action injects. */
const DEGRADED_LINK = {
  delay: 30,
  jitter: 60,
  loss: 0.2,
  duplication: 0.2,
  reordering: 0.3,
} as const;
const START_RETRY_MS = 1_000;

/**
 * Runs the fault schedule `schedule` on simulated machines, and checks the election invariants
 * throughout. After the last fault, connected machines must be able to download from each other
 * within 10 s. All machines must then form one network, and agree on a tracker if a quorum is left.
 * A copy of a machine must be rejected, and a visit to a second network must carry nothing over.
 * The same schedule and seed always produce the same events.
 */
export async function runMachineFaults(
  seed: string | number,
  schedule: MachineFaultSchedule,
): Promise<MachineFuzzResult> {
  let end: (failures: FailedCheck[]) => void = () => {};
  const violated = new Promise<FailedCheck[]>((resolve) => end = resolve);
  // Stop at the first violation, because faulty peers may flood each other with messages forever.
  using machines = new SimulatedMachines(seed, () => end([]));
  const driver = new FaultDriver(machines, schedule);
  const finalFailures = await Promise.race([driver.run(), violated]).catch((
    error,
  ): FailedCheck[] => [
    { check: "error", message: toError(error).message },
  ]);
  const violations = machines.violations.map(({ invariant, message, evidence }) => ({
    check: checkOf(invariant),
    message,
    at: Math.max(...evidence.map(({ at }) => at)),
  }));
  const { applied, ms } = driver;
  return { failures: [...violations, ...finalFailures], applied, events: machines.events, ms };
}

/** Returns the check name for an invariant ID, such as `one-winner-per-epoch` for `I1`. */
function checkOf(invariant: string): string {
  return Object.entries(INVARIANT_NAMES).find(([, id]) => id === invariant)?.[0] ?? invariant;
}

class FaultDriver {
  readonly applied: MachineFaultAction[] = [];
  readonly #machines: SimulatedMachines;
  readonly #schedule: MachineFaultSchedule;
  readonly #names: readonly string[];
  readonly #runningMachines = new Set<string>();
  /** The new identity key of each machine whose old key was lost with its data folder. */
  readonly #keys = new Map<string, string>();
  /** The machines that never return. */
  readonly #retired = new Set<string>();
  /** The current names of the renamed machines, by their names in the schedule. */
  readonly #renamed = new Map<string, string>();
  /** The first error of a start or stop that ran in the background. */
  #failure: unknown;

  constructor(machines: SimulatedMachines, schedule: MachineFaultSchedule) {
    this.#machines = machines;
    this.#schedule = schedule;
    this.#names = Object.keys(schedule.machines);
    machines.network.latency = schedule.latency;
  }

  /** The virtual milliseconds since the first machine started. */
  get ms(): number {
    return this.#machines.world.controls.now;
  }

  /** Applies each fault action at its time, and returns the checks that fail after recovery. */
  async run(): Promise<FailedCheck[]> {
    const { actions } = this.#schedule;
    const late = actions.flatMap((action) => action.does === "join" ? [action.machine] : []);
    for (const name of this.#names) if (!late.includes(name)) await this.#start(name);
    const begun = this.ms;
    let faultsEndAt = begun;
    for (const action of actions.filter(({ does }) => does !== "copy" && does !== "visit")) {
      await this.#machines.advance(Math.max(0, begun + action.at - this.ms));
      // Skip actions on machines that are not running.
      if (
        "machine" in action && action.does !== "join" && !this.#runningMachines.has(action.machine)
      ) {
        continue;
      }
      this.applied.push({ ...action, at: this.ms });
      if ("for" in action) faultsEndAt = Math.max(faultsEndAt, this.ms + action.for);
      await this.#execute(action);
    }
    await this.#machines.advance(Math.max(0, faultsEndAt - this.ms));
    await this.#machines.world.controls.until("all machines to start", () => this.#allRunning(), {
      within: 2 * START_TIMEOUT_MS,
    });
    const failures = await checkDownloads(this.#machines, this.#running);
    if (failures.length === 0) failures.push(...await this.#agreed());
    for (const action of actions) {
      const canCopy = action.does === "copy" && this.#runningMachines.has(action.machine) &&
        this.#runningMachines.size > 1;
      if (canCopy && failures.length === 0) failures.push(...await this.#copy(action));
      if (action.does !== "visit" || failures.length > 0) continue;
      const { machine } = action;
      if (!this.#runningMachines.has(machine)) continue;
      this.applied.push({ ...action, at: this.ms });
      const [name, options] = [this.#nameOf(machine), this.#optionsOf(machine)];
      failures.push(...await checkVisit(this.#machines, this.#running, name, options, action));
    }
    return failures;
  }

  /** A machine's current name differs from its name in the schedule after a rename. */
  #nameOf(machine: string): string {
    return this.#renamed.get(machine) ?? machine;
  }

  #get(machine: string): SimulatedMachine {
    return this.#machines.get(this.#nameOf(machine));
  }

  /** A peer ID begins with its machine's name, so renaming the machine changes the ID. */
  #peerOf(machine: string, peer: string): string {
    return `${this.#nameOf(machine)}${peer.slice(machine.length)}`;
  }

  /** The current names of the running machines. */
  get #running(): string[] {
    return this.#names.filter((name) => this.#runningMachines.has(name)).map((name) =>
      this.#nameOf(name)
    );
  }

  /** Waits until the running machines agree on a tracker. Returns a failed check if they do not. */
  #agreed(): Promise<FailedCheck[]> {
    return checkAgreement(this.#machines, this.#running);
  }

  /** Checks that a copy of a machine is rejected and that the network still agrees. */
  async #copy(action: MachineFaultAction & { readonly does: "copy" }): Promise<FailedCheck[]> {
    const { machine } = action;
    this.applied.push({ ...action, at: this.ms });
    const options = { ...this.#optionsOf(machine), host: `a copy of ${machine}` };
    const why = await this.#machines.copy(this.#nameOf(machine), options).then(
      () => "it is running",
      toError,
    );
    if ((why as Partial<NetworkError>).problem === "copy") return await this.#agreed();
    return [{ check: "copy-refused", message: `The copy of ${machine} was not rejected: ${why}` }];
  }

  /** Applies one fault action. Any restart that the action includes continues in the background. */
  async #execute(action: MachineFaultAction): Promise<void> {
    const { network, world } = this.#machines;
    switch (action.does) {
      case "cut": {
        const [one, other] = action.between;
        network.cut(one, other);
        world.after(action.for, () => network.cut(one, other, false));
        return;
      }
      case "break":
        return network.reset(...action.between);
      case "crash gateway":
        return this.#machines.crashGateway(this.#nameOf(action.machine));
      case "crash peer":
        return this.#get(action.machine).crashThread(
          peerName(this.#peerOf(action.machine, action.peer)),
        );
      case "lose disk": {
        const machine = this.#get(action.machine);
        const peer = this.#peerOf(action.machine, action.peer);
        // `wipe()` restarts the peer, and rejects if the peer crashes during that restart. Try one
        // more restart. Ignore a second failure, which occurs if the peer's machine was killed.
        return void machine.faults.wipe(peer).catch(() => machine.restart(peer)).catch(() => {});
      }
      case "join":
        return this.#startAfter(0, action.machine);
      case "restart": {
        const folder = await this.#kill(action.machine);
        for (const peer of action.lost) folder.records.delete(this.#peerOf(action.machine, peer));
        return this.#startAfter(action.for, action.machine, folder);
      }
      case "restart in order":
        return this.#stop(action.machine, action.for);
      case "stop together":
        return action.machines.forEach((machine, i, { length }) => {
          if (this.#runningMachines.has(machine)) {
            this.#stop(machine, action.for * (i + 1) / length);
          }
        });
      case "lose folder":
        await this.#kill(action.machine);
        this.#keys.set(action.machine, `${action.machine} ${action.at}`);
        return this.#startAfter(action.for, action.machine);
      case "retire":
        this.#retired.add(action.machine);
        return action.graceful ? this.#stop(action.machine) : void await this.#kill(action.machine);
      case "rename": {
        const folder = await this.#kill(action.machine);
        this.#renamed.set(action.machine, `${this.#nameOf(action.machine)}x`);
        return this.#startAfter(action.for, action.machine, folder);
      }
      case "force voters":
        // Ignore a rejection. The machine refuses to force a new voter set while a quorum still
        // responds, and a later fault may interrupt the request.
        return void this.#get(action.machine).forceVoters({ unsafe: true }).catch(() => {});
      case "firewall":
        return network.shield(action.machine);
      case "move":
        return network.move(action.machine, `${action.machine} at ${action.at}`);
      case "isolate":
        return network.cut(...action.between);
      case "copy":
      case "visit":
        return;
      case "part":
      case "disturb":
        return this.#disturb(action);
    }
  }

  #kill(machine: string): Promise<MachineFolder> {
    this.#runningMachines.delete(machine);
    return this.#machines.kill(this.#nameOf(machine));
  }

  /** Stops a machine gracefully, and restarts it after `downtime` milliseconds if that is given. */
  #stop(machine: string, downtime?: number): void {
    this.#runningMachines.delete(machine);
    this.#machines.stop(this.#nameOf(machine)).then(
      (folder) => downtime === undefined || this.#startAfter(downtime, machine, folder),
      (error) => this.#failure ??= error,
    );
  }

  /**
   * Makes the machine `by` inject a partition or link fault between the peers of two machines. Does
   * nothing if `by` is down or does not know those peers.
   */
  #disturb(
    { does, by, between, for: duration }: MachineFaultAction & {
      readonly does: "part" | "disturb";
    },
  ): void {
    if (!this.#runningMachines.has(by)) return;
    const injector = this.#get(by);
    const [one = [], other = []] = between.map((name) =>
      injector.view().filter(({ machine = this.#nameOf(by) }) => machine === this.#nameOf(name))
        .map((
          { id },
        ) => id)
    );
    if (one.length === 0 || other.length === 0) return;
    const { faults } = injector;
    const fault = does === "part"
      ? faults.partition([one, other])
      : faults.link(one, other, DEGRADED_LINK);
    fault.after(duration);
  }

  /** Starts a machine after `ms` milliseconds, while the schedule continues. */
  #startAfter(ms: number, name: string, folder?: MachineFolder): void {
    this.#pause(ms).then(() => this.#start(name, folder)).catch((error) => this.#failure ??= error);
  }

  /**
   * Returns whether all machines that have not retired are running.
   *
   * @throws the error of a background start or stop that failed
   */
  #allRunning(): boolean {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#runningMachines.size + this.#retired.size === this.#names.length;
  }

  /** Resolves after `ms` milliseconds of virtual time. */
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#machines.world.after(ms, resolve));
  }

  #optionsOf(name: string): MachineOptions {
    const { machines, mutant, oneAddress = [] } = this.#schedule;
    const others = this.#names.filter((other) => other !== name);
    return {
      peers: machines[name]!,
      host: name,
      files: sampleFiles(this.#nameOf(name)),
      join: name === this.#names[0] ? [] : oneAddress.includes(name) ? others.slice(0, 1) : others,
      key: new TextEncoder().encode(this.#keys.get(name) ?? name),
      waits: true,
      allowsFaults: true,
      ...(mutant !== undefined && { peer: mutantPeer(mutant) }),
    };
  }

  /** Starts a machine, and retries after a rejection as a service manager would. */
  async #start(name: string, folder?: MachineFolder): Promise<void> {
    const options = this.#optionsOf(name);
    for (const until = this.ms + START_TIMEOUT_MS;; await this.#pause(START_RETRY_MS)) {
      try {
        await this.#machines.start(this.#nameOf(name), options, folder);
        return void this.#runningMachines.add(name);
      } catch (error) {
        if (this.ms > until) throw error;
      }
    }
  }
}
