import { contentHash } from "@revoada/content-p2p";
import { blake3 } from "hash-wasm";
import { expect, test } from "vitest";
import { bytesOf, group, mebibyte } from "./kit.ts";

/** The input lengths of BLAKE3's official test vectors. The contract kit pins some of their digests. */
const vectorLengths = [
  0, 1, 2, 3, 4, 5, 6, 7, 8, 63, 64, 65, 127, 128, 129, 1023, 1024, 1025, 2048, 2049, 3072, 3073, 4096, 4097, 5120,
  5121, 6144, 6145, 7168, 7169, 8192, 8193, 16_384, 31_744, 102_400,
];

test("the inputs of the official vectors hash as in hash-wasm", async () => {
  for (const length of vectorLengths) {
    const input = Uint8Array.from({ length }, (_, index) => index % 251);
    expect(await contentHash([input]), `${length} bytes`).toBe(await blake3(input));
  }
});

test("unaligned inputs around the boundaries of groups and batches hash as in hash-wasm", async () => {
  const bytes = bytesOf(2 * mebibyte + 2);
  for (const length of [1, 2, 3, 7, 16, 17, 32].flatMap((groups) => [-1, 0, 1].map((off) => groups * group + off))) {
    const input = bytes.subarray(1, 1 + length);
    expect(await contentHash([input.subarray(0, 999), input.subarray(999)]), `${length} bytes`).toBe(
      await blake3(input),
    );
  }
});

test(
  "inputs that share the worker, one of more than 2,048 groups, hash as in hash-wasm",
  { timeout: 120_000 },
  async () => {
    const inputs = [bytesOf(2048 * group + 1), bytesOf(12 * mebibyte, 1)];
    const hashes = await Promise.all(inputs.map((input) => contentHash([input])));
    expect(hashes).toEqual([await blake3(inputs[0]!), await blake3(inputs[1]!)]);
  },
);
