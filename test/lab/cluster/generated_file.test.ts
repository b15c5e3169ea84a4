import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { describe, it } from "node:test";
import { GeneratedFile } from "../../../src/lab/cluster/generated_file.ts";

const generate = () => new GeneratedFile("1", "a.bin", 200_001);

describe("GeneratedFile", () => {
  it("has the contents of earlier releases, on which the file IDs in saved runs depend", () => {
    assert.equal(
      createHash("sha256").update(toBytes(generate())).digest("hex"),
      "201210cf0301d9d61e4bb1f5495b07d5d70572a025546ab8e54483e2a1a5f4b8",
    );
  });

  it("reads any range in any order", () => {
    const [file, whole] = [generate(), toBytes(generate())];
    for (const [from, to] of [[199_999, 200_001], [65_535, 131_075], [0, 3], [7, 7]]) {
      const into = new Uint8Array(to - from);
      file.read(into, from);
      assert.deepEqual(into, whole.subarray(from, to));
    }
  });

  it("detects a changed bit and a wrong length", async () => {
    const file = generate();
    const split = (bytes: Uint8Array) => [bytes.subarray(0, 70_000), bytes.subarray(70_000)];
    assert.ok(await file.equals(split(toBytes(file))));
    assert.ok(!await file.equals(split(toBytes(file).subarray(0, -1))));
    assert.ok(!await file.equals([toBytes(file), Uint8Array.of(0)]));
    for (const at of [0, 65_536, 200_000]) {
      const bytes = toBytes(file);
      bytes[at] ^= 1;
      assert.ok(!await file.equals(split(bytes)), `byte ${at}`);
    }
  });
});

function toBytes(file: GeneratedFile): Uint8Array {
  return new Uint8Array(Buffer.concat([...file.parts(50_000)]));
}
