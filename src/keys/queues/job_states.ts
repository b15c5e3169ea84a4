// The states of a job as its queue sees them, and the transitions between them.
//
// A queue cannot know whether a key is able to run a job: the key may be slow to start, busy, or on a
// replica that has died. An offer is therefore only an invitation. It reserves a slot and a part of
// the rate for a moment, which is enough for most keys. A slower key loses the reservation, and gets
// the next one once it is ready. If the limits keep a ready job waiting for too long, the job
// returns to the line, and its next offer has a longer reservation.
//
// The invariant: only a job with a reservation can begin to run, and a new reservation must fit within
// the limits, together with all slots and other reservations. The one exception is a job that costs
// more than a lowered budget, which runs alone.

export type JobState =
  /** The job's ticket is in the line, or not yet due. */
  | "waiting"
  /** The job's key has just been invited. The job has a reservation. */
  | "offered"
  /** The reservation has expired. The key gets no further offers until it has caught up. */
  | "late"
  /** The key has caught up, but the attempt waits for something else, as a suspect does. */
  | "claimed"
  /** The attempt has asked for a slot, and waits for the limits. It is served before the line. */
  | "ready"
  /** The job has a reservation again, and the attempt is about to ask once more. */
  | "reserved"
  /** The attempt has a slot, and has spent its part of the rate and the budget. */
  | "running"
  /** `holdAborted` keeps the slot of an attempt that has ended. A retry is another waiting job. */
  | "aborted"
  /** An earlier actor of the queue has made the offer, which its key may not have received. */
  | "orphaned";

/** From each state that lists `waiting`, a job also leaves the queue if it needs no more attempts. */
export const TRANSITIONS: Readonly<Record<JobState, readonly JobState[]>> = {
  waiting: ["offered"],
  offered: ["running", "late", "waiting"],
  late: ["ready", "claimed", "waiting"],
  claimed: ["ready", "waiting"],
  ready: ["reserved", "waiting"],
  reserved: ["running", "late", "waiting"],
  running: ["aborted", "waiting"],
  aborted: ["waiting"],
  orphaned: ["waiting"],
};

/** Whether the job counts toward all limits, although it has not spent its rate or budget yet. */
export function hasReservation(state: JobState): boolean {
  return state === "offered" || state === "reserved";
}

/** Whether an attempt has acquired a slot, which the job still holds. */
export function hasSlot(state: JobState): boolean {
  return state === "running" || state === "aborted";
}
