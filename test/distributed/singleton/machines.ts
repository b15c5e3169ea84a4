// Simulated actor systems that are connected through gateways and an in-memory network.

import * as cborg from "cborg";
import * as taglib from "cborg/taglib";
import type {
  ActorDefinition,
  Protocol,
  SimulatedSystem,
  SystemEvent,
  SystemOptions,
} from "../../../src/actor.ts";
import {
  type Connected,
  NOTHING_SHARED,
  startGateway,
} from "../../../src/distributed/net/connect.ts";
import { gatewayWith } from "../../../src/distributed/net/gateway.ts";
import { MemoryNetwork } from "../../../src/distributed/net/transport/memory_transport.ts";
import { MessageCodec } from "../../../src/distributed/net/messages.ts";
import type { Shared } from "../../../src/distributed/net/remote/export_policy.ts";
import { PEER_EXPORT_POLICY } from "../../../src/p2p/cluster/network/peer_exports.ts";
import { proverOf } from "../../../src/distributed/net/membership/secret.ts";
import { SimulatedWorld } from "../../../src/simulation/system.ts";

export interface Machine {
  readonly system: SimulatedSystem;
  readonly connected: Connected;
}

/** Machines that share one virtual time. Each of them joins all of `names`. */
export class Machines implements Disposable {
  readonly network = new MemoryNetwork();
  readonly events: SystemEvent[] = [];
  readonly #time = new SimulatedWorld({ seed: 1 });
  readonly #names: readonly string[];
  #starts = 0;

  constructor(names: readonly string[]) {
    this.#names = names;
  }

  get world() {
    return this.#time.controls;
  }

  async start(
    machine: string,
    options: Pick<SystemOptions, "root" | "threads" | "onCrash">,
    share: Shared = NOTHING_SHARED,
  ): Promise<Machine> {
    const world = new SimulatedWorld({ seed: `${machine} ${++this.#starts}` }, false, this.#time);
    const onEvent = (event: SystemEvent) => void this.events.push(event);
    const system = await world.createSystem({ ...options, onEvent });
    const gateway = gatewayWith({
      offer: PEER_EXPORT_POLICY,
      prove: proverOf,
      open: (_args, ctx) =>
        Promise.resolve({
          transport: this.network.transport(machine, ctx),
          codec: new MessageCodec(cborg, taglib),
        }),
    });
    const definition = world.withSource(
      gateway as ActorDefinition<never, Protocol>,
    ) as typeof gateway;
    const connected = await this.#time.wait(
      "the gateway",
      startGateway(system, definition, {
        machine,
        share,
        join: this.#names.map((name) => `${name}:1`),
        founds: "one",
        terms: "-",
        secret: new Uint8Array(1),
      }),
    );
    return { system, connected };
  }

  [Symbol.dispose](): void {
    this.#time.abandon();
  }
}
