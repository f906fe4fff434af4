import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { decodeDirectory, readHeader } from "../src/store/tree/header.ts";
import { LeafCache } from "../src/store/tree/leaf-cache.ts";
import { NodeFile } from "../src/store/tree/node-file.ts";
import { decodeRef, encodeRef } from "../src/store/tree/node.ts";
import { StoredTrees } from "../src/store/tree/stored-trees.ts";
import { TreeWriter } from "../src/store/tree/tree-writer.ts";
import { MemoryFile } from "./doubles/memory-file.ts";
import { show, text } from "./support.ts";

type Rows = Iterable<readonly [index: number, value: string | null]>;

const keyOf = (index: number) => text(`${100_000 + index}`);
const indexes = (count: number) => [...Array(count).keys()];
const sorted = (rows: Rows) => [...rows].toSorted(([one], [other]) => one - other);
const contents = (trees: StoredTrees, range = {}) =>
  Array.from(trees.range("t", range), ({ key, value }) => [Number(show(key)) - 100_000, show(value)]);

/** All generations are read through the same caches, as in a store. */
function open(file: MemoryFile) {
  const writer = new TreeWriter(file);
  const nodes = new NodeFile(file, 10_000_000);
  const leaves = new LeafCache(nodes, 10_000_000);
  return {
    writer,
    leaves,
    write(rows: Rows, readers: number[] = []) {
      const changes = sorted(rows).map(([index, value]) => ({
        key: keyOf(index),
        value: value === null ? null : text(value),
      }));
      return writer.write([{ tree: "t", cleared: false, changes }], readers).rewrittenBytes.get("t");
    },
    read() {
      const { generation, directory } = readHeader(file);
      return new StoredTrees(nodes, generation, decodeDirectory(nodes.read(directory)), leaves);
    },
    usedBytes: () => [...writer.verify()].reduce((sum, bytes) => sum + bytes, 0),
  };
}

const plain = new MemoryFile();
TreeWriter.create(plain);
const upgraded = plain.copy();
const upgrading = new TreeWriter(upgraded);
upgrading.allowMasks();
upgrading.write([], []);

const rows = indexes(1_000).map((index) => [index, `${index}`.padEnd(390)] as const);
const everyTenth = (offset: number) => indexes(100).map((index) => [10 * index + offset, null] as const);

test("a mask follows the bytes of a reference without one", () => {
  const unmasked = ["000000004000", "00000fa0", "01020304", "000000000007", "000000000009"].join("");
  for (const [mask, hex] of [
    [0, unmasked],
    [5, `${unmasked}00000005`],
  ] as const) {
    const ref = { at: 16_384, length: 4_000, check: 0x0102_0304, count: 7, born: 9, mask };
    expect(Buffer.from(encodeRef(ref)).toString("hex")).toBe(hex);
    expect(decodeRef(Buffer.from(hex, "hex"))).toEqual(ref);
  }
});

test("scattered deletions rewrite every leaf in format 1, and only their parent in format 3", () => {
  const [unmasked, masked] = [plain, upgraded].map((file) => {
    const { write } = open(file.copy());
    write(rows);
    return write(everyTenth(3));
  });
  expect(unmasked).toBeGreaterThan(390_000);
  expect(masked).toBeLessThan(8_192);
});

test("masked records take at most as much space as live ones", () => {
  const { write, read, usedBytes } = open(upgraded.copy());
  write(rows);
  const fullBytes = usedBytes();
  for (let left = 9; left >= 0; left--) {
    write(everyTenth(left));
    expect(read().count("t")).toBe(100 * left);
    expect(usedBytes()).toBeLessThanOrEqual(2.01 * fullBytes * (left / 10));
  }
});

test.each([29, 30, 31, 32, 33])(
  "the last and first of %i records in a root leaf are deleted and put again",
  (count) => {
    const { write, read } = open(upgraded.copy());
    const all = indexes(count).map((index) => [index, "value"] as const);
    write(all);
    write([[count - 1, null]]);
    write([[0, null]]);
    expect(contents(read())).toEqual(all.slice(1, -1));
    write([all[0]!, all.at(-1)!]);
    expect(contents(read())).toEqual(all);
  },
);

test.each([1, 2, 3])("random changes match a map, also for older readers and after a power cut (seed %i)", (seed) => {
  const random = seededRandom(seed);
  const below = (limit: number) => random.uint32() % limit;
  const file = upgraded.copy();
  const { write, read } = open(file);
  const model = new Map<number, string>();
  let older = { trees: read(), expected: sorted(model) };
  for (let round = 0; round < 24; round++) {
    const isRefill = round % 12 === 0;
    const changes = new Map<number, string | null>();
    for (let left = isRefill ? 2_000 : below(400); left > 0; left--)
      changes.set(below(1_000), isRefill || below(20) === 0 ? `${round}`.padEnd(below(300 * seed ** 2)) : null);
    const before = sorted(model);
    for (const [index, value] of changes) {
      if (value === null) model.delete(index);
      else model.set(index, value);
    }
    const expected = sorted(model);
    file.beforeSync = () =>
      expect([before, expected]).toContainEqual(contents(open(file.afterPowerCut(() => below(2) === 0)).read()));
    write(changes, [older.trees.generation]);
    const trees = read();
    for (const generation of [{ trees, expected }, older]) {
      const found = indexes(1_000).flatMap((index) => {
        const value = generation.trees.get("t", keyOf(index));
        return value === undefined ? [] : [[index, show(value)]];
      });
      expect(found).toEqual(generation.expected);
      expect(contents(generation.trees, { reverse: true })).toEqual(generation.expected.toReversed());
    }
    for (const start of [...changes.keys()].slice(0, 20)) {
      const range = { start: keyOf(start), end: keyOf(start + 30) };
      const within = expected.filter(([index]) => index >= start && index < start + 30);
      expect(contents(trees, range)).toEqual(within);
      expect(contents(trees, { ...range, reverse: true })).toEqual(within.toReversed());
      expect(trees.count("t", range)).toBe(within.length);
    }
    if (round % 5 === 0) older = { trees, expected };
  }
});

test("a cleared leaf cache reads its leaves again", () => {
  const file = new MemoryFile();
  TreeWriter.create(file);
  const tree = open(file);
  const values = indexes(100).map((index) => `${index}`.padEnd(200));
  tree.write(values.entries());
  const stored = tree.read();
  const lookUp = () => indexes(100).map((index) => show(stored.get("t", keyOf(index))!));
  expect(lookUp()).toEqual(values);
  tree.leaves.clear();
  expect(lookUp()).toEqual(values);
});
