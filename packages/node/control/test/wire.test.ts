import { Encoder } from "cbor-x";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeWire, WireFault } from "../src/wire/decode.ts";
import { encodeWire } from "../src/wire/encode.ts";

/** A key that would reach for the prototype comes back as one that does not; a text of the same letters is a text. */
function withoutProto(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key === "__proto__" ? "__proto_" : key, inner]),
  );
}

test("plain values round-trip", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), fc.uint8Array(), (value, bytes) => {
      const back = decodeWire(encodeWire([value, bytes])) as [unknown, Uint8Array];
      expect(JSON.stringify(back[0])).toBe(JSON.stringify(value, withoutProto));
      expect(Buffer.from(back[1])).toEqual(Buffer.from(bytes));
    }),
  );
});

test("messages are exchanged both ways with the codec of older releases", async () => {
  const older = new Encoder({ useRecords: false, variableMapSize: true, tagUint8Array: false });
  const edges = [23, 24, 255, 256, 65_535, 65_536, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1];
  const fixed = [
    ...edges.flatMap((edge) => [edge, -edge, -edge - 1]),
    ...[23, 24, 128, 129, 256, 65_536].flatMap((length) => [
      "a".repeat(length),
      "é".repeat(length),
      Buffer.alloc(length),
    ]),
    [0.5, Number.NaN, Number.POSITIVE_INFINITY, undefined, { absent: undefined }],
  ];
  expect(older.decode(encodeWire(fixed))).toEqual(fixed);
  expect(encodeWire(decodeWire(older.encode(fixed)))).toEqual(encodeWire(fixed));
  await fc.assert(
    fc.property(fc.jsonValue({ stringUnit: "grapheme" }), (value) => {
      const expected = JSON.stringify(value, withoutProto);
      expect(JSON.stringify(older.decode(encodeWire(value)))).toBe(expected);
      expect(JSON.stringify(decodeWire(older.encode(value)))).toBe(expected);
    }),
  );
});

test("any bytes are a value or a fault, and never anything else", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
      try {
        decodeWire(bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(WireFault);
      }
    }),
    { numRuns: 2_000 },
  );
});

test("input that would expand disproportionately is refused", () => {
  const refused: Readonly<Record<string, readonly number[]>> = {
    "the bytes end in the middle of an item": [0x5a, 0xff, 0xff, 0xff, 0xff],
    "a list or map claims more items than there are bytes": [0x9a, 0xff, 0xff, 0xff, 0xff],
    "tags are refused": [0xc1, 0x00],
    "indefinite lengths are refused": [0x9f, 0xff],
    "a key is not text": [0xa1, 0x01, 0x01],
    "a number is beyond 2^53 - 1": [0x1b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
    "bytes follow the item": [0x01, 0x01],
    "a simple value is refused": [0xe0],
  };
  for (const [reason, bytes] of Object.entries(refused)) {
    expect(() => decodeWire(Uint8Array.from(bytes))).toThrow(reason);
  }
  expect(() => decodeWire(new Uint8Array(100_000).fill(0x81))).toThrow("more than 72 levels");
});
