/**
 * Exports the gateway actor, which holds a machine's connections to other machines. `thread.ts`
 * loads this module. The actor is defined in `src/distributed/net/gateway.ts`.
 */
import { PEER_EXPORT_POLICY } from "../src/p2p/cluster/network/peer_exports.ts";
import type { GatewayDefinition } from "../src/distributed/net/gateway_api.ts";
import { tcpGateway } from "../src/distributed/net/threads_gateway.ts";

const gateway: GatewayDefinition = tcpGateway(PEER_EXPORT_POLICY);
export default gateway;
