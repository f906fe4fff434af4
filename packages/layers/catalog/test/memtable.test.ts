import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import type { Layer } from "../src/store/layer.ts";
import { Memtable } from "../src/store/memtable.ts";

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

test("keys that collide in the hash index are all found, and none is inserted twice", () => {
  // Flipping the top bit of a word changes bits 31 and 16 of the next step's input, which the next word cancels.
  const keyOf = (number: number) => {
    const words = new Int32Array(18);
    for (let bit = 0; bit < 9; bit++) if (number & (1 << bit)) words.set([0x8000_0000, 0x8001_0000], 2 * bit);
    return new Uint8Array(words.buffer);
  };
  const numbers = Array.from({ length: 400 }, (_, number) => number);
  const table = new Memtable();
  for (const round of [1, 2]) for (const number of numbers) table.put("t", keyOf(number), Uint8Array.of(round, number));
  expect(numbers.map((number) => table.latest.get("t", keyOf(number)))).toEqual(
    numbers.map((number) => Uint8Array.of(2, number)),
  );
  expect([...table.latest.tree("t")!.entries({})]).toHaveLength(400);
  expect(table.latest.get("t", keyOf(511))).toBeUndefined();
});

test("ascending inserts before appended keys keep the list in order", () => {
  const keyOf = (number: number) => Uint8Array.of(number >> 16, number >> 8, number);
  const table = new Memtable(undefined, 0);
  const numbers: number[] = [];
  for (let step = 0; step < 3_000; step++)
    numbers.push(100_000 + step, 2 * step, ...(step % 7 === 6 ? [2 * step - 5] : []));
  for (const number of numbers) table.put("t", keyOf(number), null);
  const list = table.latest.tree("t")!;
  const sorted = numbers.toSorted((a, b) => a - b).map((number) => hex(keyOf(number)));
  // A reverse walk searches for every key from the top level.
  expect([...list.entries({ reverse: true })].map(({ key }) => hex(key))).toEqual(sorted.toReversed());
  expect(numbers.filter((number) => table.latest.get("t", keyOf(number)) !== null)).toEqual([]);
});

test("appended keys are found, replaced and rolled back like others, also if they are out of order", () => {
  const random = seededRandom(4);
  const below = (bound: number) => Math.floor(random.float() * bound);
  const keyOf = (number: number) => Uint8Array.of(7, 7, 7, 7, number >> 8, number);
  const table = new Memtable();
  const model = new Map<number, Uint8Array | null>();
  const fail = (number: number) => {
    table.append("t", keyOf(number), Uint8Array.of(0));
    throw new Error("rolled back");
  };
  for (let highest = 500; highest < 3_000; highest += below(3)) {
    if (below(20) === 0) expect(() => table.atomically(() => fail(highest))).toThrow("rolled back");
    const number = below(4) === 0 ? below(highest + 5) : highest;
    const value = below(5) === 0 ? null : random.bytes(3);
    if (value === null) table.put("t", keyOf(number), value);
    else table.append("t", keyOf(number), value);
    model.set(number, value);
  }
  const numbers = Array.from({ length: 3_010 }, (_, number) => number);
  expect(numbers.map((number) => table.latest.get("t", keyOf(number)))).toEqual(numbers.map((one) => model.get(one)));
  expect(Array.from(table.latest.tree("t")!.entries({}), ({ key }) => key)).toEqual(
    numbers.filter((number) => model.has(number)).map(keyOf),
  );
});

test("ascending runs with small and large gaps keep the list in order", () => {
  const random = seededRandom(2);
  const keyOf = (number: number) => Uint8Array.of(7, 7, 7, 7, 7, number >> 16, number >> 8, number);
  const table = new Memtable(undefined, 0);
  const numbers = new Set<number>();
  for (const gap of [300, 30, 3_000, 100, 10_000, 20, 1_000])
    for (let number = 0; number < 30_000; number += 1 + Math.floor(random.float() * gap)) {
      numbers.add(number);
      table.put("t", keyOf(number), null);
    }
  const keys = (reverse: boolean) => [...table.latest.tree("t")!.entries({ reverse })].map(({ key }) => hex(key));
  const sorted = [...numbers].toSorted((a, b) => a - b).map((number) => hex(keyOf(number)));
  expect(keys(false)).toEqual(sorted);
  expect(keys(true)).toEqual(sorted.toReversed());
});

test("an image and a copy hold keys and values of every length, and nothing that was rolled back", () => {
  const random = seededRandom(3);
  const table = new Memtable();
  const copy = new Memtable();
  const written = Array.from({ length: 200 }, (_, length) => ({
    key: Uint8Array.of(length + 1, ...random.bytes(length)),
    value: length % 7 === 3 ? null : random.bytes(length),
  }));
  for (const { key, value } of written) table.put("t", key, value);
  const fail = () => {
    for (const key of [0, 1, 50, 254, 255]) table.put("t", Uint8Array.of(key), Uint8Array.of(9));
    throw new Error("rolled back");
  };
  expect(() => table.atomically(fail)).toThrow("rolled back");
  table.copyTo(copy, "t");
  const shown = (changes: Iterable<{ key: Uint8Array; value: Uint8Array | null }>) =>
    Array.from(changes, ({ key, value }) => [hex(key), value && hex(value)]);
  expect([...Memtable.changesOf(table.image())].map(({ changes }) => shown(changes))).toEqual([shown(written)]);
  expect(shown(copy.latest.tree("t")!.entries({}))).toEqual(shown(written));
});

test("snapshots of a memtable match a sorted map after random writes, rollbacks and growth", () => {
  const random = seededRandom(1);
  const below = (bound: number) => Math.floor(random.float() * bound);
  // Zero bytes and all lengths around a word exercise the padding.
  const randomKey = () => Uint8Array.from({ length: 1 + below(9) }, () => [0, 1, 255][below(3)] as number);
  const table = new Memtable();
  const snapshots: [Layer, Map<string, string | null>][] = [];
  let model = new Map<string, string | null>();
  for (let round = 0; round < 30; round++) {
    const next = new Map(model);
    const write = () => {
      for (let count = 0; count < 200; count++) {
        const key = randomKey();
        const value = below(5) === 0 ? null : random.bytes(below(20));
        table.put("t", key, value);
        table.put("other", key, key);
        next.set(hex(key), value && hex(value));
      }
    };
    if (round % 3 === 2) {
      const fail = () => {
        write();
        table.clear("t");
        throw new Error("rolled back");
      };
      expect(() => table.atomically(fail)).toThrow("rolled back");
    } else {
      table.atomically(write);
      model = next;
    }
    snapshots.push([table.snapshot(), model]);
  }
  for (const [layer, expected] of snapshots) {
    const [start, end] = [randomKey(), randomKey()].toSorted((a, b) => Buffer.compare(a, b)) as [
      Uint8Array,
      Uint8Array,
    ];
    const sorted = [...expected]
      .filter(([key]) => key >= hex(start) && key < hex(end))
      .toSorted(([a], [b]) => (a < b ? -1 : 1));
    const read = (reverse: boolean) =>
      [...(layer.tree("t")?.entries({ start, end, reverse }) ?? [])].map(({ key, value }) => [
        hex(key),
        value && hex(value),
      ]);
    expect(read(false)).toEqual(sorted);
    expect(read(true)).toEqual(sorted.toReversed());
    const keys = Array.from({ length: 100 }, randomKey);
    const found = keys.map((key) => layer.get("t", key)).map((value) => value && hex(value));
    expect(found).toEqual(keys.map((key) => expected.get(hex(key))));
  }
});
