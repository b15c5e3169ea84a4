// Parses stack traces, and folds the frames of troupe itself so that the user's code stands out.

/** A stack frame. `util.inspect` appends ` {` or `,` to the last frame of an error. */
const FRAME = /^(\s+)at (?:.*? \((.+)\)|(?:async )?(.+?))( \{|,)?$/;
/** The location of a frame in Node.js, in Deno or in a built-in function. */
const PLATFORM_LOCATION = /^(node:|ext:|native$|<anonymous>$|index \d+$)/;
/** The path of this module inside the package: in a bundle, or as a source file. */
const OWN_PATH =
  /(dist[\\/](lib[\\/](chunk|part|src|up)-|workers[\\/])[^\\/]+|src[\\/](?!.*[\\/]src[\\/]).*stack_frames\.ts):\d+:\d+$/;
const PACKAGE_FOLDER = /^(dist[\\/](lib|src|workers)|src|workers)[\\/]/;

/** The URL or path of the package, or `null` if troupe was bundled into another program. */
let packageRoot: string | null | undefined;

/** Returns the locations of the frames in `stack`, such as `file:///srv/cart.js:3:9`. */
export function listLocations(stack: string): string[] {
  return stack.split("\n").flatMap((line) => locationOf(line) ?? []);
}

function locationOf(line: string): string | undefined {
  const frame = FRAME.exec(line);
  return frame?.[2] ?? frame?.[3];
}

export function isOwnLocation(location: string): boolean {
  if (packageRoot === undefined) {
    const [here = ""] = listLocations(String(new Error().stack));
    packageRoot = OWN_PATH.test(here) ? toPath(here).replace(OWN_PATH, "") : null;
  }
  const path = toPath(location);
  return packageRoot !== null && path.startsWith(packageRoot) &&
    PACKAGE_FOLDER.test(path.slice(packageRoot.length));
}

/** CommonJS modules and source maps report paths, whereas ES modules report URLs. */
function toPath(location: string): string {
  return location.replace(/^file:\/\//, "");
}

/**
 * Replaces each run of troupe's frames in `text`, including adjacent frames of the platform, with a
 * line that counts them. A trace without a frame of the user keeps its first frame.
 */
export function foldOwnFrames(text: string): string {
  return text.replace(/(?:^[ \t]+at .*(?:\n|$))+/gm, (trace) => {
    const frames = trace.trimEnd().split("\n");
    const isUsers = frames.map((frame) => isUserLocation(locationOf(frame) ?? ""));
    if (!isUsers.includes(true)) isUsers[0] = true;
    const lines: string[] = [];
    for (let start = 0; start < frames.length;) {
      const change = isUsers.indexOf(!isUsers[start], start);
      const end = change === -1 ? frames.length : change;
      const run = frames.slice(start, end);
      lines.push(...isUsers[start] ? run : foldRun(run));
      start = end;
    }
    return lines.join("\n") + (trace.endsWith("\n") ? "\n" : "");
  });
}

export function isUserLocation(location: string): boolean {
  return !PLATFORM_LOCATION.test(location) && !isOwnLocation(location);
}

function foldRun(frames: readonly string[]): readonly string[] {
  if (!frames.some((frame) => isOwnLocation(locationOf(frame) ?? ""))) return frames;
  const [, indent, , , suffix = ""] = FRAME.exec(frames.at(-1)!) ?? [];
  const count = frames.length === 1 ? "1 frame" : `${frames.length} frames`;
  return [`${indent}... ${count} in troupe${suffix}`];
}
