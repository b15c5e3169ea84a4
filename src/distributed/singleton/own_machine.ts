// Tracks this machine's name and addresses, which change when it connects to other machines.

import { hostname } from "node:os";
import process from "node:process";
import type { ActorContext, ActorRef } from "../../actors/mod.ts";
import type { GatewayProtocol } from "../net/gateway_api.ts";
import { MACHINE_NAME } from "../net/singleton_names.ts";

export interface MachineInfo {
  readonly machine: string;
  /** The addresses, separated by spaces. Empty if the machine does not listen. */
  readonly addresses: string;
}

export interface Connection extends MachineInfo {
  readonly gateway: ActorRef<GatewayProtocol>;
  /** Whether the keys of `postgresStorage()` move to other replicas before the gateway stops. */
  readonly movesKeys: boolean;
}

/** Calls `changed` when this machine connects, and with undefined when it disconnects. */
export function watchConnection(
  ctx: ActorContext,
  changed: (connection: Connection | undefined) => void,
): void {
  ctx.registry.watch({ name: MACHINE_NAME }, (event) => {
    if (event.type === "synced") return;
    if (event.type === "unregistered") return changed(undefined);
    const { ref, meta } = event.entry;
    changed({
      machine: String(meta["machine"]),
      addresses: String(meta["addresses"] ?? ""),
      gateway: ref.as<GatewayProtocol>(),
      movesKeys: meta["movesKeys"] === true,
    });
  });
}

/** Returns the name of a process that has not called `connectMachines()`. */
export function processName(): string {
  return `${hostname()}-${process.pid}`;
}
