import { expect, test } from "vitest";
import { decodeLossyText, decodeTextFile } from "../src/text.ts";

const text = "a: Küche 🍳\r\n";
const utf16 = (given: string) => Buffer.from(given, "utf16le");
const utf32 = (given: string) => Buffer.from(Uint32Array.from(given, (one) => one.codePointAt(0) ?? 0).buffer);
const decode = (bytes: Uint8Array) => decodeTextFile(bytes, (reason) => new Error(reason));

test.for<[string, Buffer]>([
  ["UTF-8", Buffer.from(text)],
  ["UTF-8 with a mark", Buffer.from(`\ufeff${text}`)],
  ["UTF-16 with a mark", utf16(`\ufeff${text}`)],
  ["big-endian UTF-16 with a mark", utf16(`\ufeff${text}`).swap16()],
])("%s is decoded", ([, bytes]) => {
  expect(decode(bytes)).toBe(text);
});

test("a replacement character that the author has written is kept", () => {
  expect(decode(Buffer.from("a\ufffd"))).toBe("a\ufffd");
});

test.for<[string, Buffer]>([
  ["a code page", Buffer.from("Küche", "latin1")],
  ["UTF-16 without a mark", utf16("zone: a")],
  ["UTF-16 that is cut short", utf16(`\ufeff${text}`).subarray(0, -1)],
  ["UTF-16 with half a pair", utf16("\ufeffa\ud83c")],
  ["UTF-32", utf32(`\ufeff${text}`)],
  ["big-endian UTF-32", utf32(`\ufeff${text}`).swap32()],
])("%s is refused", ([, bytes]) => {
  expect(() => decode(bytes)).toThrow("save it as UTF-8");
});

test("lossy decoding replaces invalid bytes", () => {
  expect(decodeLossyText(Buffer.from("# Küche", "latin1"))).toBe("# K\ufffdche");
});
