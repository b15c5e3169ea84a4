// The name that the system, its supervisors and the lab use for the root actor.

/** The name under which the `root` actor of a system is registered. */
export const ROOT_NAME = "troupe.root";
