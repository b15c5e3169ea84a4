// Simulated processes that connect as `connectMachines()` does, over an in-memory network.

import * as cborg from "cborg";
import * as taglib from "cborg/taglib";
import type { ActorDefinition, Protocol } from "../../../src/actors/mod.ts";
import { gatewayWith } from "../../../src/distributed/net/gateway.ts";
import { proverOf } from "../../../src/distributed/net/membership/secret.ts";
import { MessageCodec } from "../../../src/distributed/net/messages.ts";
import { exportPolicyOf } from "../../../src/distributed/net/remote/export_policy.ts";
import { MemoryNetwork } from "../../../src/distributed/net/transport/memory_transport.ts";
import type { ActorSystem } from "../../../src/actors/runtime/mod.ts";
import { SimulatedWorld } from "../../../src/simulation/system.ts";

/** Processes that share one virtual time. The machine `name` has the address `name:1`. */
export class Processes implements Disposable {
  readonly network = new MemoryNetwork();
  /** Every address that any machine has dialed. */
  readonly dialed: string[] = [];
  readonly #time = new SimulatedWorld({ seed: 1 });
  readonly #share;
  #starts;

  /** @param seed the seed of the first machine, minus one */
  constructor(methods: readonly string[] = ["say"], seed: number = 0) {
    this.#share = { prefix: "chat.", methods };
    this.#starts = seed;
  }

  get now(): number {
    return this.#time.controls.now;
  }

  advance(ms: number) {
    return this.#time.controls.advance(ms);
  }

  /** Starts a machine and waits until it is in a network. `prepare` runs before it connects. */
  async start(
    machine: string,
    join: readonly string[] = [],
    prepare?: (system: ActorSystem, world: SimulatedWorld) => Promise<unknown>,
  ) {
    const share = this.#share;
    const world = new SimulatedWorld({ seed: ++this.#starts }, false, this.#time);
    const system = await world.createSystem({});
    await prepare?.(system, world);
    const typed = gatewayWith({
      offer: exportPolicyOf(share),
      prove: proverOf,
      open: (_args, ctx) => {
        const transport = this.network.transport(machine, ctx);
        const connect = transport.connect.bind(transport);
        transport.connect = (address, signal) => {
          this.dialed.push(address);
          return connect(address, signal);
        };
        return Promise.resolve({ transport, codec: new MessageCodec(cborg, taglib) });
      },
    });
    const definition = world.withSource(typed as ActorDefinition<never, Protocol>) as typeof typed;
    const args = { machine, share, join, founds: "one", terms: "-", secret: new Uint8Array(1) };
    const gateway = await system.spawn(definition, args, { placement: "thread" });
    await gateway.with({ timeout: Infinity }).ask.opened();
    const connected = async () => (await gateway.ask.machines()).map(({ name }) => name);
    const spawnInThread = <P extends Protocol>(start: ActorDefinition<void, P>, name: string) => {
      const loadable = world.withSource(start as ActorDefinition<never, Protocol>) as typeof start;
      return system.spawn(loadable, undefined, { name, placement: "thread" });
    };
    return { system, gateway, connected, spawnInThread, controls: world.controls };
  }

  [Symbol.dispose](): void {
    this.#time.abandon();
  }
}
