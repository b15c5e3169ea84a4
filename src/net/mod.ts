/**
 * Several machines: actors elsewhere, as if they were here.
 *
 * @module
 */
export * from "./errors.ts";
export type { GatewayArgs, GatewayProtocol } from "./gateway_api.ts";
export type { AbsentMachine, ConnectedMachine, Place, RefusedMachine } from "./place.ts";
export { secretOf } from "./secret.ts";
