// The names of the checks that the lab provides for a user's own actors.

/** The built-in checks whose names a module cannot use for its own checks. */
export const RESERVED_CHECKS: readonly string[] = ["supervision", "answered", "work"];

/** The built-in check for actors' errors. A module's own check of this name takes precedence. */
export const NO_ERRORS = "no-errors";

/** The built-in check that clients get answers. A module's own check of this name replaces it. */
export const PROGRESS = "progress";

/** The checks for a user's own actors that the user's module does not have to export. */
export const BUILT_IN_CHECKS: readonly string[] = [...RESERVED_CHECKS, NO_ERRORS, PROGRESS];
