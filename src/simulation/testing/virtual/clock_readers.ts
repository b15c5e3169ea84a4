// Gives virtual time to the APIs that read the system's clock without `Date` or `performance.now()`.

import { SIMULATION_EPOCH_MS } from "../../thread_loop.ts";
import { ENVIRONMENT, type Fn, patchFunctions, wrapFunction, wrapGetter } from "./patch.ts";

/** Call it only once. */
export function patchClockReaders(): void {
  patchTemporal();
  patchDateTimeFormat();
  patchTimeline();
}

function patchTemporal(): void {
  // Node can be built without `Temporal`.
  if (typeof Temporal === "undefined") return;
  const { Now, Instant } = Temporal;
  const instant = () =>
    Instant.fromEpochMilliseconds(Math.floor(ENVIRONMENT.getStore()!.clock.wall()));
  const inZone = (zone: Temporal.TimeZoneLike = Now.timeZoneId()): Temporal.ZonedDateTime =>
    instant().toZonedDateTimeISO(zone);
  patchFunctions(Now, {
    instant,
    zonedDateTimeISO: (_, zone) => inZone(zone),
    plainDateTimeISO: (_, zone) => inZone(zone).toPlainDateTime(),
    plainDateISO: (_, zone) => inZone(zone).toPlainDate(),
    plainTimeISO: (_, zone) => inZone(zone).toPlainTime(),
  });
}

function patchDateTimeFormat(): void {
  const { prototype } = Intl.DateTimeFormat;
  const withVirtualDate = (real: Fn): Fn =>
    function (this: unknown, date = ENVIRONMENT.getStore()?.clock.wall()) {
      return real.call(this, date);
    };
  wrapFunction(prototype, "formatToParts", withVirtualDate);

  // `format` is a getter, which returns the same bound function each time.
  const formats = new WeakMap<Fn, Fn>();
  wrapGetter(prototype, "format", (real: Fn) => {
    return formats.getOrInsertComputed(real, () => withVirtualDate(real));
  });
}

function patchTimeline(): void {
  wrapGetter(
    Object.getPrototypeOf(performance),
    "timeOrigin",
    (real: number) => ENVIRONMENT.getStore() === undefined ? real : SIMULATION_EPOCH_MS,
  );
  const { mark, measure } = performance as unknown as Record<"mark" | "measure", Fn>;
  patchFunctions(performance, {
    mark: ({ environment: { clock } }, name, options) =>
      mark.call(performance, name, { ...options, startTime: options?.startTime ?? clock.now() }),
    measure({ environment: { clock }, real }, name, start, end) {
      const options = typeof start === "string" ? { start } : { ...start };
      const hasEnd = (end ?? options.end ?? options.duration) !== undefined;
      return hasEnd ? real() : measure.call(performance, name, { ...options, end: clock.now() });
    },
  });
}
