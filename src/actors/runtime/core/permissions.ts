// Queries the permissions of Deno.

import { RUNTIME } from "./platform.ts";

declare const Deno: {
  readonly permissions: { querySync(permission: DenoPermission): { readonly state: string } };
};

type DenoPermission =
  | { readonly name: "env"; readonly variable?: string }
  | { readonly name: "read"; readonly path: string }
  | { readonly name: "sys"; readonly kind: string };

/** Returns whether Deno grants `permission` without a prompt. Always true on Node. */
export function isPermitted(permission: DenoPermission): boolean {
  return RUNTIME === "node" || Deno.permissions.querySync(permission).state === "granted";
}
