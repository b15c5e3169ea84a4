// Reports what the simulations of this thread are doing, so that another thread can explain a hang.

export interface ActivityListener {
  /** Called before each event. `thread` is undefined for an event that belongs to no thread. */
  onEvent(now: number, thread: string | undefined): void;
  /** Called before an actor's method or callback runs. */
  onWork(actor: string, method: string): void;
}

export const activity: { listener: ActivityListener | undefined } = { listener: undefined };
