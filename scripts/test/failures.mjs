/**
 * The maximum number of lines of a failure message in the final summary. The full message is
 * printed earlier, with the output of its file.
 */
const MAX_MESSAGE_LINES = 20;

/**
 * Extracts a short description of each failure from Node or Deno test output, for the final
 * summary. Each has the test's name, its message and the first line of its stack.
 *
 * @param {string} output the test output, without color codes
 * @returns {string[]}
 */
export function failuresIn(output) {
  const [, ofNode] = output.split(/^✖ failing tests:\n/m);
  const [, ofDeno] = output.split(/^ ERRORS ?$|^ FAILURES ?$/m);
  const failures = ofNode?.split(/^test at .*\n/m) ??
    ofDeno?.split(/\n(?=\S.* => \S+:\d+:\d+\n)/) ?? [];
  return failures.map((text) => text.trim()).filter((text) => text !== "").map(shortenFailure);
}

/** @param {string} failure */
function shortenFailure(failure) {
  const lines = failure.split("\n");
  const stack = lines.findIndex((line) => /^\s+at /.test(line));
  const message = lines.slice(0, stack < 0 ? undefined : stack).filter((line) =>
    line.trim() !== ""
  );
  const shown = message.length > MAX_MESSAGE_LINES
    ? [
      ...message.slice(0, MAX_MESSAGE_LINES),
      `  ... and ${message.length - MAX_MESSAGE_LINES} more lines`,
    ]
    : message;
  return [...shown, ...lines.slice(stack, stack < 0 ? 0 : stack + 1)].join("\n");
}
