import { expect, test } from "vitest";
import { decodeUtf8 } from "../src/util/bytes.ts";

/** Decodes the text from the middle of a larger array. */
function roundTrip(text: string): string {
  const bytes = Buffer.from(`<${text}>`);
  return decodeUtf8(bytes, 1, bytes.length - 1);
}

test.each([
  { name: "differ only in the middle", texts: ["a-one-end", "a-two-end", "a-one-end"] },
  { name: "are prefixes of each other", texts: Array.from({ length: 70 }, (_, index) => "a".repeat(69 - index)) },
  { name: "consist of zero bytes", texts: ["\0", "\0\0", "", "\0"] },
  { name: "are not ASCII", texts: ["a-xx-end", "a-é-end", "a-xx-end", "\uFEFFa"] },
  { name: "outnumber the cache", texts: Array.from({ length: 5_000 }, (_, index) => `name-${index}`) },
])("texts that $name are decoded correctly, also when they repeat", ({ texts }) => {
  expect([...texts, ...texts].map(roundTrip)).toEqual([...texts, ...texts]);
});

test("an invalid sequence becomes U+FFFD", () => {
  expect(decodeUtf8(Uint8Array.of(0x61, 0xff), 0, 2)).toBe("a\uFFFD");
});
