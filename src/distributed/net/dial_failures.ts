// Describes the socket error of a failed connection attempt.

/** Returns whether the socket error `cause` means that no process listens at the address. */
export function isConnectionRefused(cause: unknown): boolean {
  return Object(cause).code === "ECONNREFUSED";
}

/** Describes the socket error `cause`, without advice about the command line. */
export function describeDialFailure(address: string, cause: unknown): string {
  return `Cannot reach ${address}: ${explain(cause)}`;
}

function explain(cause: unknown): string {
  if (isConnectionRefused(cause)) return "connection refused";
  if (Object(cause).code === "ENETUNREACH") return "no route to that network";
  return "no response. Check the address and the firewall";
}
