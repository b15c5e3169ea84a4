import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import * as fc from "fast-check";
import {
  allocateOutputPage,
  OutputReader,
  OutputWriter,
} from "../../../../src/actors/runtime/threads/output_buffer.ts";

/** `printed` lists runs of text, each with its stream. */
function connect() {
  const memory = allocateOutputPage();
  const [messages, printed] = [[], []];
  const writer = new OutputWriter(memory, (message) => void messages.push(message));
  const reader = new OutputReader(
    memory,
    (stream, bytes) => append(printed, stream, Buffer.from(bytes).toString()),
  );
  const deliver = (count) => messages.splice(0, count).forEach((each) => reader.receive(each));
  return { writer, messages, printed, deliver };
}

function append(runs, stream, text) {
  if (runs.at(-1)?.stream === stream) runs.at(-1).text += text;
  else if (text !== "") runs.push({ stream, text });
}

test("the writes to both streams arrive once and in order, however far the reader lags", async () => {
  const write = fc.record({
    stream: fc.constantFrom(0, 1),
    characters: fc.constantFrom(0, 1, 7, 20_000, 2 ** 15, 2 ** 15 + 1),
    isText: fc.boolean(),
    deliveries: fc.nat(2),
  });
  await fc.assert(
    fc.property(fc.array(write, { maxLength: 12 }), (writes) => {
      const { writer, printed, deliver } = connect();
      const expected = [];
      for (const [index, { stream, characters, isText, deliveries }] of writes.entries()) {
        // Each of these characters has two bytes.
        const text = String.fromCodePoint(0x3b1 + index).repeat(characters);
        assert.equal(writer.write(stream, isText ? text : Buffer.from(text)), 2 * characters);
        append(expected, stream, text);
        deliver(deliveries);
      }
      deliver(Infinity);
      assert.deepEqual(printed, expected);
    }),
    { seed: 1 },
  );
});

test("a burst of short lines needs one message", () => {
  const { writer, messages, printed, deliver } = connect();
  for (let line = 0; line < 1_000; line++) writer.write(0, "line\n");
  assert.equal(messages.length, 1);
  deliver(1);
  assert.deepEqual(printed, [{ stream: 0, text: "line\n".repeat(1_000) }]);
});
