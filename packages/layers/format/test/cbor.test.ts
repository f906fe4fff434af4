import { decodeCbor, encodeCbor } from "@revoada/fabric/internal";
import { allocateBytes, encodeUtf8 } from "@revoada/utils";
import { encode, rfc8949EncodeOptions } from "cborg";
import * as fc from "fast-check";
import { expect, test } from "vitest";

const text = fc.oneof(
  fc.string({ maxLength: 300, size: "max" }),
  fc.string({ unit: "binary", maxLength: 70, size: "max" }),
  fc.constantFrom("", "\ufeffk", "k", "é", "zz", "__proto__", "10", "9", `${"a".repeat(60)}é`),
);
const edges = [23, 255, 65_535, 2 ** 32 - 1, 2 ** 53 - 1].flatMap((edge) => [
  edge,
  edge + 1,
  -edge,
  -edge - 1,
  -edge - 2,
]);
const { plain } = fc.letrec((tie) => ({
  plain: fc.oneof(
    { maxDepth: 3 },
    text,
    fc.constantFrom(null, true, false, 2n ** 53n, -(2n ** 53n), 2n ** 64n - 1n, -(2n ** 64n), ...edges),
    fc.maxSafeInteger(),
    fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0),
    fc.uint8Array({ maxLength: 300, size: "max" }),
    fc.array(tie("plain")),
    fc.array(fc.tuple(text, tie("plain"))).map((fields) => Object.fromEntries(fields)),
  ),
}));
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

test("plain data encodes to the same bytes as with cborg, and decodes to itself", async () => {
  const examples: [unknown][] = [
    [["x".repeat(70_000), "é".repeat(70_000), new Uint8Array(200_000)]],
    [edges],
    [Object.fromEntries(edges.map((edge) => [edge, 1]))],
  ];
  await fc.assert(
    fc.property(plain, (value) => {
      const bytes = encodeCbor(value);
      expect(hex(bytes)).toBe(hex(encode(value, { ...rfc8949EncodeOptions, float64: true })));
      expect(decodeCbor(bytes)).toEqual(value);
    }),
    { numRuns: 1000, seed: 1, examples },
  );
});

test.each([
  ["no item", ""],
  ["trailing bytes", "0000"],
  ["a truncated string", "4201"],
  ["an array longer than its input", "9b00000001000000000000"],
  ["an overlong 8-bit integer", "1817"],
  ["an overlong 16-bit integer", "1900ff"],
  ["an overlong 32-bit integer", "1a0000ffff"],
  ["an overlong 64-bit integer", "1b00000000ffffffff"],
  ["an indefinite length", "9fff"],
  ["a tag", "c100"],
  ["undefined", "f7"],
  ["NaN", "fb7ff8000000000000"],
  ["a duplicate key", "a2616100616101"],
  ["a number as key", "a10000"],
  ["10,000 levels", `${"81".repeat(10_000)}00`],
])("decoding rejects %s", (_, bytes) => {
  expect(() => decodeCbor(Buffer.from(bytes, "hex"))).toThrow(
    expect.objectContaining({ code: "FABRIC_INVALID_VALUE" }),
  );
});

test("encoding rejects values that could not be decoded", () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  for (const value of [[undefined], Number.NaN, 2n ** 64n, new Date(0), new Map([[1, 2]]), () => 1, cycle])
    expect(() => encodeCbor(value)).toThrow(expect.objectContaining({ code: "FABRIC_INVALID_VALUE" }));
});

test("16-bit and 32-bit floats of other encoders are decoded", () => {
  const floats = [1.5, -0.25, 2 ** -24, 100_000.5];
  expect(decodeCbor(encode(floats))).toEqual(floats);
});

test("undefined fields are omitted", () => {
  expect(encodeCbor({ a: 1, b: undefined })).toEqual(encodeCbor({ a: 1 }));
});

test("encodeUtf8 agrees with TextEncoder", async () => {
  await fc.assert(
    fc.property(text, (value) => hex(encodeUtf8(value)) === hex(Buffer.from(value))),
    { seed: 1 },
  );
});

test("pooled arrays do not overlap", () => {
  const arrays = Array.from({ length: 200 }, (_, index) => allocateBytes(30 * index).fill(index));
  expect(arrays.filter((bytes, index) => bytes.some((byte) => byte !== index))).toEqual([]);
});

test("a long encoding is not overwritten by later ones", () => {
  const values = [65_000, 200_000, 200_000, 65_000, 10].map((length, at) => [String(at).repeat(length), at]);
  expect(values.map(encodeCbor).map(decodeCbor)).toEqual(values);
});
