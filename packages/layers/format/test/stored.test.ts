import { decodeStored, defaultFormats, encodeStored, storedBody, storedValue } from "@revoada/format";
import { encode } from "cborg";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { storedMayHaveField, storedMayHaveText } from "../src/stored.ts";
import { plainValue, textOf } from "./support.ts";

const ref = { kind: "Machine", name: "a" } as const;
const formats = defaultFormats();

describe("a stored resource", () => {
  test("has the bytes that release 0.1.0 wrote", () => {
    const stored = encodeStored("yaml", { ref, value: { kind: "Machine", name: "a" } });
    expect(Buffer.from(stored).toString("hex")).toBe("84016479616d6c00a2646b696e64674d616368696e65646e616d656161");
    const exact = encodeStored("native", { ref, value: null, exact: Uint8Array.of(1, 2, 3) });
    expect(Buffer.from(exact).toString("hex")).toBe("8401666e61746976650143010203");
  });

  test("is decoded to the value that was encoded", async () => {
    await fc.assert(
      fc.property(plainValue, (value) => {
        expect(decodeStored(encodeStored("json", { ref, value }), ref)).toEqual({ format: "json", value });
      }),
    );
  });

  test("keeps U+FEFF in keys and texts, and whole numbers of 64 bits", () => {
    const value = { k: 1, "\ufeffk": "\ufeff", x: ["\ufeffé", `\ufeff${"a".repeat(300)}`], int64: 9007199254740993n };
    expect(decodeStored(encodeStored("json", { ref, value }), ref)).toEqual({ format: "json", value });
    const native = formats.get("native");
    expect(native.decode(native.encode([{ ref, value }]), "x")[0]?.value).toEqual(value);
  });

  test("above a megabyte is compressed and round-trips", () => {
    const value = { text: "a text of one field that is described\n".repeat(50_000) };
    const stored = encodeStored("yaml", { ref, value });
    expect(stored.length).toBeLessThan(100_000);
    expect(decodeStored(stored, ref)).toEqual({ format: "yaml", value });
  });

  test("comes in any format, with sorted keys", () => {
    const stored = decodeStored(
      encodeStored("yaml", { ref, value: { kind: "Machine", name: "a", bb: 1, aaa: 2 } }),
      ref,
    );
    expect(textOf(storedBody(formats, ref, stored, "json"))).toBe(
      '{\n  "aaa": 2,\n  "bb": 1,\n  "kind": "Machine",\n  "name": "a"\n}\n',
    );
  });

  test("that was applied in the native format comes back byte for byte, and its value can be read", () => {
    const value = { kind: "Machine", name: "a", key: Uint8Array.of(1) };
    const exact = formats.get("native").encode([{ ref, value }]);
    const stored = decodeStored(encodeStored("native", { ref, value, exact }), ref);
    expect(storedBody(formats, ref, stored, "native")).toEqual(exact);
    expect(storedValue(formats, ref, stored)).toEqual(value);
  });

  test.each([
    ["bytes that are not CBOR", Uint8Array.of(255), "FACE_STORED_INVALID"],
    ["a value that is no list", encode("text"), "FACE_STORED_INVALID"],
    ["a list that is too short", encode([1, "yaml", 0]), "FACE_STORED_INVALID"],
    ["an unknown type of content", encode([1, "yaml", 2, null]), "FACE_STORED_INVALID"],
    ["a newer version", encode([3, "yaml", 0, null]), "FACE_NEWER_FORMAT"],
    ["compressed and damaged", encode([2, 1_100_000, Uint8Array.of(255)]), "FACE_STORED_INVALID"],
  ])("is refused where it is %s, by the name of the resource", (_, bytes, code) => {
    expect(() => decodeStored(bytes, ref)).toThrow(
      expect.objectContaining({ code, message: expect.stringContaining("Machine a") }),
    );
  });
});

test.each(["node-1", "n".repeat(300), "nó"])(
  "a search for a text in stored bytes finds the value %#, and not a part of it",
  (nodeName) => {
    const stored = encodeStored("json", { ref, value: { spec: { nodeName } } });
    expect([nodeName, "n"].map((text) => storedMayHaveText(stored, text))).toEqual([true, false]);
  },
);

describe("a search for a field in stored bytes", () => {
  test("finds it after any value, and only by its whole name", async () => {
    await fc.assert(
      fc.property(plainValue, (value) => {
        const stored = encodeStored("json", { ref, value: [value, { metadata: { ownerReferences: [] } }] });
        expect(["ownerReferences", "ownerReference"].map((name) => storedMayHaveField(stored, name))).toEqual([
          true,
          false,
        ]);
      }),
    );
  });

  test.each([
    ["exact", () => encodeStored("native", { ref, value: null, exact: Uint8Array.of(1) })],
    ["compressed", () => encodeStored("json", { ref, value: "x".repeat(1_000_001) })],
    ["encrypted", () => Buffer.from("RVDE\0\0\0\0")],
  ])("cannot rule it out in %s content", (_, stored) => {
    expect(storedMayHaveField(stored(), "ownerReferences")).toBe(true);
  });
});
