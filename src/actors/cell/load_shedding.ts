// The interface through which a node asks whether to reject a call because of overload.

import type { ActorId } from "../ids.ts";
import type { NamedCallOptions } from "../refs/make_ref.ts";
import type { ActorCell } from "./actor_cell.ts";
import type { Request } from "./request.ts";

export interface LoadShedding {
  /** Returns the error with which the mailbox of `cell` must reject `request`, if any. */
  checkMailbox(cell: ActorCell, at: "entry" | "exit", request: Request): Error | undefined;
  /** Like {@linkcode checkMailbox} for an ask by name, before the cost of sending it. */
  checkAsk(
    to: ActorId,
    method: string,
    options: NamedCallOptions,
    leftMs: number,
  ): Error | undefined;
  /** Called when `request` leaves the mailbox of `cell` because its caller has given up. */
  abandoned(cell: ActorCell, request: Request, wasFirst: boolean): void;
}
