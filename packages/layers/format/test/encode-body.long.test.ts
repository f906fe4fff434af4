import { encodeCbor } from "@revoada/fabric/internal";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { encodeStoredBody } from "../src/encode-body.ts";
import { encodeTape, maxTapeBytes, parseTape } from "../src/json-tape.ts";
import { JsonReader } from "../src/json-text.ts";
import { jsonFormat } from "../src/json.ts";
import { PlainFault } from "../src/plain.ts";
import { encodeStored } from "../src/stored.ts";

const json = jsonFormat();
const utf8 = (text: string) => new TextEncoder().encode(text);

/** Undefined if the tape refuses the text. */
function converted(text: string): Uint8Array | undefined {
  try {
    return encodeTape(parseTape(utf8(text)), new Uint8Array());
  } catch (error) {
    if (error instanceof PlainFault) return undefined;
    throw error;
  }
}

const exact = (text: string) => encodeCbor(new JsonReader(text, "test").value());

function outcome(run: () => unknown): unknown {
  try {
    return run();
  } catch (error) {
    return String(error);
  }
}

/** The results of the direct conversion and of decoding first, or their errors. */
function both(body: Uint8Array): [unknown, unknown] {
  const decoded = () => json.decode(body, "test").map((one) => ({ ref: one.ref, value: encodeStored("json", one) }));
  return [outcome(() => encodeStoredBody(json, body, "test")), outcome(decoded)];
}

const strings = String.raw`"" "a" "\u0062" "ab" "ba" "é" "__proto__" "\"" "x\\" "abc\n" "\ud83d\ude00" "\u0000" "10" "9"`;
const numbers = "0 -0 23 24 255 256 65535 65536 999999999 4294967296 -1 -25 1.5 1.0 1e2 -9007199254740991";
const texts = [...strings.split(" "), ...[23, 24, 65, 256].map((length) => `"${"t".repeat(length)}"`)];
const space = fc.constantFrom("", " ", "\r\n\t");
const { value } = fc.letrec<{ value: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(...texts, ...numbers.split(" "), "null", "true", "false"),
    fc.tuple(fc.array(tie("value"), { maxLength: 4 }), space).map(([items, gap]) => `[${gap}${items.join(",")}${gap}]`),
    fc
      .tuple(fc.uniqueArray(fc.tuple(fc.constantFrom(...texts), tie("value")), { selector: ([key]) => key }), space)
      .map(([fields, gap]) => `{${gap}${fields.map((field) => field.join(`${gap}:`)).join(`${gap},${gap}`)}}`),
  ),
}));

test("the tape encodes valid JSON to the same bytes as encodeCbor", async () => {
  const samples = (await fc.sample(value, { seed: 1, numRuns: 600 })).filter(
    (text) => utf8(text).length <= maxTapeBytes,
  );
  expect(samples.length).toBeGreaterThan(500);
  for (const text of samples) expect(Buffer.compare(converted(text) ?? utf8("refused"), exact(text)), text).toBe(0);
});

test.each([
  ["the most nodes", `[${"1,".repeat(maxTapeBytes / 2 - 2)}10]`],
  ["the longest output", `[${"1.5,".repeat(maxTapeBytes / 4 - 1)}10]`],
  ["one text", `"${"t".repeat(maxTapeBytes - 2)}"`],
])("input of the largest size with %s is encoded whole", (_, text) => {
  expect(text.length).toBe(maxTapeBytes);
  expect(Buffer.compare(converted(text) as Uint8Array, exact(text))).toBe(0);
});

test("a text that is not closed does not continue into the previous input", () => {
  converted('["abcdefghijklmnopqrstuvwxyz"]');
  expect(['"a', '"\\', '"é', '"abc\\"'].map(converted)).toEqual([undefined, undefined, undefined, undefined]);
});

const manifest = String.raw`{"apiVersion":"apps/v1", "kind":"Web","metadata":{"name":"a","namespace":"b","labels":{"x":"y"}},"n":[0,-1.5,120,true,null],"é":"\u00e9\n"}`;

test("a manifest with any one byte changed, added or removed has the same result or error as when it is decoded", () => {
  const original = [...utf8(manifest)];
  const bytes = [...utf8(' "\\,:{}[]0-.ex\n'), 0, 0x1f, 0x7f, 0xc3, 0xff];
  const bodies = original.flatMap((_, at) => [
    original.slice(0, at),
    original.toSpliced(at, 1),
    ...bytes.flatMap((byte) => [original.with(at, byte), original.toSpliced(at, 0, byte)]),
  ]);
  const results = bodies.map((body) => both(Uint8Array.from(body)).map((result) => JSON.stringify(result)));
  expect(results.filter(([direct, decoded]) => direct !== decoded)).toEqual([]);
});

const configMap = (rest: string, metadata = "") =>
  `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"${metadata}}${rest}}`;

test.each([
  ["a duplicate key", configMap(String.raw`,"a":1,"\u0061":2`)],
  ["half of a surrogate pair", configMap(String.raw`,"a":"\ud800"`)],
  ["an integer of 64 bits", configMap(',"a":9223372036854775807')],
  ["an infinite number", configMap(',"a":1e400')],
  ["64 levels", configMap(`,"a":${"[".repeat(63)}${"]".repeat(63)}`)],
  ["65 levels", configMap(`,"a":${"[".repeat(64)}${"]".repeat(64)}`)],
  ["100 fields", configMap(Array.from({ length: 100 }, (_, index) => `,"f${index}":0`).join(""))],
  ["a label that is a number", configMap("", ',"labels":{"a":"b","c":1}')],
  ["an annotation that is a map", configMap("", ',"annotations":{"a":{}}')],
  ["labels that are a list", configMap("", ',"labels":[]')],
  ["a null namespace", configMap("", ',"namespace":null')],
  ["no metadata", '{"apiVersion":"v1","kind":"ConfigMap","name":"a"}'],
  ["metadata but no apiVersion", '{"kind":"ConfigMap","metadata":{"name":"a"}}'],
  ["a null apiVersion", '{"apiVersion":null,"kind":"A","name":"a"}'],
  ["its name at the top", '{"group":"example.com","kind":"A","namespace":"b","name":"a"}'],
  ["a list of resources", `{"apiVersion":"v1","kind":"List","metadata":{"name":"l"},"items":[${configMap("")}]}`],
  ["two objects", `${configMap("")}\n{"kind":"A","name":"b"}`],
  ["more than 32 KiB", configMap(`,"a":"${"t".repeat(maxTapeBytes)}"`)],
])("a body with %s has the same result or error as when it is decoded", (_, text) => {
  const [direct, decoded] = both(utf8(text));
  expect(JSON.stringify(direct)).toBe(JSON.stringify(decoded));
});

test("an adapter that replaces the decoder of JSON is used", () => {
  const document = { ref: { kind: "Other", name: "b" }, value: 1 };
  const documents = encodeStoredBody({ ...json, decode: () => [document] }, utf8(manifest), "test");
  expect(documents).toEqual([{ ref: document.ref, value: encodeStored("json", document) }]);
});
