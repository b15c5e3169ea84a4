// The state of the observer page, and its requests to the server.

import { type Signal, signal } from "@preact/signals";
import { ObservedHistory } from "../../../actors/observer/history.ts";
import type { ObserverUpdate, ProgramInfo, Snapshot } from "../../../actors/observer/protocol.ts";
import type { TableView } from "../../../actors/observer/visible_actors.ts";
import { fetchPromptly } from "../client/fetch_promptly.ts";

const POLL_INTERVAL_MS = 250;
/** Keeps the URL of a poll within the limits of the server. */
const MAX_SEARCH_LENGTH = 500;

/** `disconnected` means that the page's own server, `troupe watch`, cannot be reached. */
export type Status = "connecting" | "live" | "unresponsive" | "disconnected";

interface Selection {
  readonly key: string;
  readonly label: string;
  /** The label again, if the actor is a member of a group. */
  readonly member: string | undefined;
}

/** Holds the latest snapshot, the history and the user's choices. */
export class ObserverStore {
  readonly program: ProgramInfo;
  /** Not a signal, but it changes only when the `snapshot` signal does. */
  readonly history: ObservedHistory = new ObservedHistory();
  readonly snapshot: Signal<Snapshot | undefined> = signal();
  readonly status: Signal<Status> = signal<Status>("connecting");
  readonly view: Signal<TableView> = signal<TableView>({
    order: "tree",
    search: "",
    expanded: new Map(),
  });
  readonly selected: Signal<Selection | undefined> = signal();
  #sequence = 0;

  constructor(program: ProgramInfo) {
    this.program = program;
  }

  /** Polls until the page closes. A failed request sets the status to `disconnected`. */
  startPolling(): void {
    void this.#poll()
      .catch(() => this.status.value = "disconnected")
      .finally(() => setTimeout(() => this.startPolling(), POLL_INTERVAL_MS));
  }

  async #poll(): Promise<void> {
    const query = new URLSearchParams({ after: String(this.#sequence) });
    // A group lists only some of its members, so the system must know which ones the user wants.
    for (const search of [this.view.value.search.trim(), this.selected.value?.member]) {
      if (search) query.append("find", search.slice(0, MAX_SEARCH_LENGTH));
    }
    const response = await fetchPromptly(`update?${query}`);
    const { responding, sequence, snapshot } = await response.json() as ObserverUpdate;
    this.#sequence = sequence;
    if (snapshot !== undefined) {
      this.history.add(snapshot);
      this.snapshot.value = snapshot;
    }
    this.status.value = !responding ? "unresponsive" : sequence === 0 ? "connecting" : "live";
  }

  changeView(change: Partial<TableView>): void {
    this.view.value = { ...this.view.value, ...change };
  }

  /** Crashes an actor. Rejects with the reason if the system refuses. */
  async crash(actorId: string): Promise<void> {
    const response = await fetch("crash", { method: "POST", body: actorId }).catch(() => {});
    if (!response?.ok) throw new Error("The program does not answer. Check that it still runs.");
    const { error } = await response.json() as { readonly error?: string };
    if (error !== undefined) throw new Error(error);
  }
}
