import assert from "node:assert/strict";
import { test } from "node:test";
import { limitFrames } from "../../../../src/distributed/net/transport/yamux_internals.ts";

/** Sends ten bytes in frames of the sizes `limits`, over a stream that accepts `room` bytes. */
function send(limits: number[], room: number) {
  const frames: string[] = [];
  const stream = {
    sendData(text: string) {
      const sent = text.slice(0, room);
      frames.push(sent);
      room -= sent.length;
      return { sentBytes: sent.length, canSendMore: sent === text };
    },
  };
  limitFrames(stream, () => limits.shift() ?? 0);
  const data = { byteLength: 10, sublist: (start, end) => "0123456789".slice(start, end) };
  const { sentBytes, canSendMore } = stream.sendData(data);
  return [frames, sentBytes, canSendMore];
}

test("limitFrames() reports room for more data only after it has sent all data", () => {
  assert.deepEqual(send([4, 4, 4], 100), [["0123", "4567", "89"], 10, true]);
  assert.deepEqual(send([4, 3], 100), [["0123", "456"], 7, false]);
  assert.deepEqual(send([4, 4, 4], 6), [["0123", "45"], 6, false]);
});
