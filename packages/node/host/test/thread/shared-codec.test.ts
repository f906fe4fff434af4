import { inspect } from "node:util";
import type { FaceControllerContext, ObjectValue } from "@revoada/fabric";
import { memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats, encodeStored } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { expect, test, vi } from "vitest";
import { SharedCodec } from "../../src/thread/shared-codec.ts";
import { runTask } from "../../src/thread/task.ts";
import { testServices } from "./services.ts";

const plain = storedObjectCodec(defaultFormats());
const ref = { kind: "Lamp", name: "a" };

function counted(maxBytes = 1_000_000) {
  const decode = vi.fn<typeof plain.decode>((...given) => plain.decode(...given));
  return { decode, codec: new SharedCodec({ ...plain, decode }, maxBytes) };
}

/** Shows the order of keys, `undefined`, -0 and the type of a number. */
const shown = (value: unknown): string => inspect(value, { depth: null });

test("readers share one decoded value, also of the previous revision", () => {
  const { codec, decode } = counted();
  const read = (watts: number) => codec.decode(plain.encode({ watts }, ref), ref);
  const values = [read(1), read(2)];
  expect(read(1)).toBe(values[0]);
  expect(read(2)).toBe(values[1]);
  expect(decode).toHaveBeenCalledTimes(2);
});

test("a written value is not decoded, and neither its writer nor a reader can change it", () => {
  const { codec, decode } = counted();
  const bulb = { watts: 1 };
  const bytes = codec.encode({ bulbs: [bulb] }, ref);
  bulb.watts = 2;
  const bulbs = codec.decode(bytes, ref)["bulbs"] as [typeof bulb];
  expect(() => bulbs.push(bulb)).toThrow(TypeError);
  expect(() => (bulbs[0].watts = 3)).toThrow(TypeError);
  expect(bulbs).toEqual([{ watts: 1 }]);
  expect(decode).not.toHaveBeenCalled();
});

const oddValues: readonly unknown[] = [
  ...[0, -0, 0.5, 2 ** 60, 7n, 2n ** 60n, null, false, "", "\ud800", "\ufeffé", undefined],
  ...[[], {}, [[]], [0], [0, 1], { 0: 0 }, { length: 0 }, { constructor: {} }, Uint8Array.of(1)],
  { bb: 1, é: 2, c: undefined, a: [{ z: -0, y: 1n }], 10: 1, 9: 1 },
  { "\ud800": 1 },
  JSON.parse('{"__proto__":{"a":1}}'),
  Object.assign(Object.create(null), { a: 1 }),
];

test.each(["written", "read"])("a value that was %s equals a decoded one, whichever came before it", (origin) => {
  for (const pair of oddValues.flatMap((first) => oddValues.map((second) => [first, second]))) {
    const codec = new SharedCodec(plain, 1_000_000);
    for (const spec of pair) {
      const bytes = (origin === "written" ? codec : plain).encode({ spec } as ObjectValue, ref);
      expect(shown(codec.decode(bytes, ref))).toBe(shown(plain.decode(bytes, ref)));
    }
  }
});

test("bytes, which cannot be frozen, are not shared", () => {
  const { codec } = counted();
  const bytes = codec.encode({ data: Uint8Array.of(1) }, ref);
  (codec.decode(bytes, ref)["data"] as Uint8Array).fill(2);
  expect(codec.decode(bytes, ref)).toEqual({ data: Uint8Array.of(1) });
});

test("a document that was stored byte for byte is read in canonical order once it is written back", () => {
  const { codec } = counted();
  const exact = Buffer.from('{"apiVersion":"v1","kind":"Lamp","metadata":{"name":"a"}}');
  const bytes = codec.encode(codec.decode(encodeStored("json", { ref, value: {}, exact }), ref), ref);
  expect(shown(codec.decode(bytes, ref))).toBe(shown(plain.decode(bytes, ref)));
});

test("a revision shares its unchanged parts with the one before", () => {
  const { codec } = counted();
  const read = (status: string) => codec.decode(plain.encode({ spec: { bulbs: [1] }, status }, ref), ref);
  expect(read("on")["spec"]).toBe(read("off")["spec"]);
});

test("a shared part that moves from a map with the key 0 into a list is written", () => {
  const { codec } = counted();
  const before = codec.decode(plain.encode({ bulbs: { 0: { sockets: ["e27"] } } }, ref), ref);
  const bulbs = Object.values(before["bulbs"] as ObjectValue);
  expect(codec.decode(codec.encode({ bulbs }, ref), ref)).toEqual({ bulbs: [{ sockets: ["e27"] }] });
});

test("neither a failed write nor another history with the same revisions is read", async () => {
  const { codec } = counted();
  const one = objectCatalog(memoryCatalog(), codec);
  const other = objectCatalog(memoryCatalog(), codec);
  const create = (watts: number) =>
    ({ expect: [{ ref, revision: 0 }], writes: [{ type: "put", ref, value: { watts } }] }) as const;
  expect(await one.write(create(1))).toEqual(await other.write(create(2)));
  expect(await one.write(create(3))).toMatchObject({ succeeded: false });
  expect((await one.get(ref))?.value).toEqual({ watts: 1 });
  expect((await other.get(ref))?.value).toEqual({ watts: 2 });
});

test("a reader that has only the ciphertext does not get a known value", () => {
  const { codec } = counted();
  codec.encode({ password: "secret" }, ref);
  expect(() => codec.decode(Buffer.from("RVDE\u0001sealed"), ref)).toThrow("encrypted");
});

test("the oldest values leave at the bound, which counts their heap and not their stored bytes", () => {
  const { codec, decode } = counted(200_000);
  const value = { bulbs: Array.from({ length: 100 }, () => ({})) };
  for (let index = 0; index < 50; index++) codec.encode(value, { ...ref, name: `a${index}` });
  // One that is too large displaces nothing.
  for (const name of ["b", "c"]) codec.encode({ text: "x".repeat(100_000) }, { ...ref, name });
  codec.decode(plain.encode(value, ref), { ...ref, name: "a45" });
  expect(decode).toHaveBeenCalledTimes(0);
  codec.decode(plain.encode(value, ref), { ...ref, name: "a25" });
  expect(decode).toHaveBeenCalledTimes(1);
});

test("built-in plugins share a value, and another plugin gets one that it can change", async () => {
  const services = testServices();
  await objectCatalog(services.catalog, plain).write({ writes: [{ type: "put", ref, value: { watts: 1 } }] });
  const readBy = async (packageName: string) => {
    const stop = new AbortController();
    let value: ObjectValue | undefined;
    const start = async ({ objects }: FaceControllerContext) => {
      value = (await objects.get(ref))?.value;
      stop.abort();
    };
    const source = { module: import.meta.url, settings: {} };
    const plugin = { name: "lamps", package: packageName, source, controller: async () => ({ start }) };
    await runTask({ kind: "controller", plugin }, { ...services, signal: stop.signal });
    return value as { watts: number };
  };
  const shared = await readBy("@revoada/one");
  (await readBy("lamps")).watts = 2;
  expect(await readBy("@revoada/another")).toBe(shared);
  expect(shared).toEqual({ watts: 1 });
});
