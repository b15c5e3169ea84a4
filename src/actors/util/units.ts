// Formats byte counts, times, counts and shares for display.

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"] as const;

/** Formats a byte count in binary units, such as `0 B`, `912 KiB` or `1.4 MiB`. */
export function formatBytes(bytes: number): string {
  if (!Number.isFinite(bytes) || bytes < 0) return "?";
  let unit = 0;
  let value = bytes;
  // 1023.95 and above would be shown as 1024.0 of the smaller unit.
  while (value >= 1023.95 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  const digits = unit === 0 || value >= 99.95 ? 0 : 1;
  return `${value.toFixed(digits)} ${UNITS[unit]}`;
}

/** Formats a duration in milliseconds, such as `490 ms`, `1.21 s`, `12.4 s`, `4m12s` or `2h05m`. */
export function formatDuration(ms: number): string {
  if (!Number.isFinite(ms) || ms < 0) return "?";
  if (ms < 999.5) return `${Math.round(ms)} ms`;
  if (ms < 9_995) return `${(ms / 1_000).toFixed(2)} s`;
  if (ms < 59_950) return `${(ms / 1_000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1_000);
  const [hours, minutes] = [Math.floor(seconds / 3_600), Math.floor(seconds / 60) % 60];
  return hours > 0
    ? `${hours}h${padTwoDigits(minutes)}m`
    : `${minutes}m${padTwoDigits(seconds % 60)}s`;
}

/** Rounds to whole milliseconds, such as `2500 ms`, except for durations below 1 ms. */
export function formatMs(ms: number): string {
  return `${ms < 1 ? ms : Math.round(ms)} ms`;
}

/** Formats a moment of a run, given in milliseconds, such as `1.250 s`. */
export function formatSeconds(ms: number, suffix = " s"): string {
  // Rounding first avoids `-0.000`.
  return `${(Math.round(ms) / 1_000).toFixed(3)}${suffix}`;
}

/** Formats a fraction as the nearest whole percentage. */
export function formatShare(share: number): string {
  return `${Math.round(100 * share)}%`;
}

/** Formats progress as a percentage, rounded down so that 100% means complete. */
export function formatPercent(share: number): string {
  return `${Math.floor(share * 100)}%`;
}

/** Formats a count, such as `1,204`, or `1.2M` from 100,000 on. */
export function formatCount(count: number): string {
  return count < 100_000
    ? Math.round(count).toLocaleString("en")
    : count.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });
}

function padTwoDigits(value: number): string {
  return String(value).padStart(2, "0");
}
