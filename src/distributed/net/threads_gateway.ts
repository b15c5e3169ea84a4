// The gateway of a real machine.

import type { GatewayDefinition } from "./gateway_api.ts";
import { gatewayWith } from "./gateway.ts";
import { createLibp2pTransport } from "./transport/libp2p_transport.ts";
import type { ExportPolicy } from "./remote/export_policy.ts";
import { proverOf } from "./membership/secret.ts";
import { loadMessageCodec } from "./transport/load_codec.ts";

/** Other machines may call the actors in `offer`, unless the `share` argument replaces it. */
export function tcpGateway(offer: ExportPolicy): GatewayDefinition {
  return gatewayWith({
    offer,
    prove: proverOf,
    async open({ machine, listen = [], join, net, key, port, announce, known, share }) {
      const follows = listen.length === 0;
      const before = known?.cards.find(({ name }) => name === machine)?.addresses;
      // A machine that relies only on LAN discovery listens on all interfaces, because it does not
      // know yet which interface leads to the other machines.
      const anywhere = follows && join.length === 0 && net !== undefined;
      const listening = anywhere ? { listen: ["[::]:0"] } : { listen, follows, before };
      // Only `connectMachines()` sets `share`, and its machines download no files.
      const options = { net, key, startsWide: share !== undefined };
      const transport = await createLibp2pTransport({ ...listening, port, announce }, options);
      return { transport, codec: await loadMessageCodec() };
    },
  });
}
