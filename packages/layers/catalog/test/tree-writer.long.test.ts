import { seededRandom } from "@revoada/fabric/memory";
import { describe, expect, test } from "vitest";
import { Memtable } from "../src/store/memtable.ts";
import { decodeDirectory, readHeader } from "../src/store/tree/header.ts";
import { NodeFile } from "../src/store/tree/node-file.ts";
import { DamagedNodeError } from "../src/store/tree/node.ts";
import { StoredTrees } from "../src/store/tree/stored-trees.ts";
import { TreeWriter } from "../src/store/tree/tree-writer.ts";
import { MemoryFile } from "./doubles/memory-file.ts";

type Model = ReadonlyMap<string, string>;

function created(): MemoryFile {
  const file = new MemoryFile();
  TreeWriter.create(file);
  return file;
}

const opened = (file: MemoryFile): StoredTrees => {
  const nodes = new NodeFile(file, 1_000_000);
  const { generation, directory } = readHeader(file);
  return new StoredTrees(nodes, generation, decodeDirectory(nodes.read(directory)));
};

const contents = (trees: StoredTrees, reverse = false): [string, string][] =>
  Array.from(trees.range("t", { reverse }), ({ key, value }) => [
    Buffer.from(key).toString(),
    Buffer.from(value).toString(),
  ]);

/** Changes as they come from the main thread: `null` removes. */
function changesOf(changes: ReadonlyMap<string, string | null>, cleared = false) {
  const table = new Memtable();
  if (cleared) table.clear("t");
  for (const [key, value] of sorted(changes))
    table.put("t", Buffer.from(key), value === null ? null : Buffer.from(value));
  return table.image();
}

function sorted<V>(map: ReadonlyMap<string, V>): [string, V][] {
  return [...map].toSorted(([one], [other]) => (one < other ? -1 : 1));
}

/** Random changes over a few thousand keys, with some values that need nodes of their own. */
function randomChanges(random: ReturnType<typeof seededRandom>, count: number): Map<string, string | null> {
  const changes = new Map<string, string | null>();
  for (let index = 0; index < count; index++) {
    const key = `key ${random.uint32() % 4_000}`;
    const length = random.float() < 0.02 ? 9_000 : random.uint32() % 120;
    changes.set(key, random.float() < 0.4 ? null : String(random.uint32()).padEnd(length, "x"));
  }
  return changes;
}

function changed(model: Model, changes: ReadonlyMap<string, string | null>): Model {
  const next = new Map(model);
  for (const [key, value] of changes) {
    if (value === null) next.delete(key);
    else next.set(key, value);
  }
  return next;
}

test("a tree matches a map after any changes, forwards, backwards, by key and by position", () => {
  const random = seededRandom(7);
  const file = created();
  const writer = new TreeWriter(file);
  let model: Model = new Map();
  for (let round = 0; round < 30; round++) {
    const isCleared = round % 15 === 14;
    const changes = randomChanges(random, 1 + (random.uint32() % (round % 3 === 0 ? 1_500 : 30)));
    model = changed(isCleared ? new Map() : model, changes);
    writer.write(Memtable.changesOf(changesOf(changes, isCleared)), []);
    const trees = opened(file);
    const expected = sorted(model);
    expect(contents(trees)).toEqual(expected);
    expect(contents(trees, true)).toEqual(expected.toReversed());
    for (let look = 0; look < 10; look++) {
      const [one, other] = [`key ${random.uint32() % 4_000}`, `key ${random.uint32() % 4_000}`].toSorted() as [
        string,
        string,
      ];
      const found = trees.get("t", Buffer.from(one));
      expect(found === undefined ? undefined : Buffer.from(found).toString()).toBe(model.get(one));
      const range = { start: Buffer.from(one), end: Buffer.from(other) };
      const within = expected.filter(([key]) => key >= one && key < other).map(([key]) => key);
      expect(trees.count("t", range)).toBe(within.length);
      expect(Array.from(trees.range("t", range), ({ key }) => Buffer.from(key).toString())).toEqual(within);
      expect([...trees.range("t", { ...range, reverse: true })].map(({ key }) => Buffer.from(key).toString())).toEqual(
        within.toReversed(),
      );
    }
  }
  // Freed space is reused.
  expect(file.length).toBeLessThan(4_000_000);
});

test("an emptied tree is removed and its space is freed", () => {
  const file = created();
  const writer = new TreeWriter(file);
  const keys = Array.from({ length: 20_000 }, (_, index) => `key ${index}`);
  writer.write(Memtable.changesOf(changesOf(new Map(keys.map((key) => [key, "v".repeat(200)])))), []);
  expect(file.length).toBeGreaterThan(4_000_000);
  writer.write(Memtable.changesOf(changesOf(new Map(keys.map((key) => [key, null])))), []);
  expect(opened(file).trees()).toEqual([]);
  for (let round = 0; round < 4; round++) writer.write(Memtable.changesOf(changesOf(new Map([["k", "v"]]))), []);
  expect(file.length).toBeLessThan(100_000);
});

test("a generation with a reader stays intact while later ones are written", () => {
  const random = seededRandom(9);
  const file = created();
  const writer = new TreeWriter(file);
  const first = randomChanges(random, 2_000);
  writer.write(Memtable.changesOf(changesOf(first)), []);
  const reader = opened(file);
  for (let round = 0; round < 20; round++)
    writer.write(Memtable.changesOf(changesOf(randomChanges(random, 500))), [reader.generation]);
  expect(contents(reader)).toEqual(sorted(changed(new Map(), first)));
});

test("readers that come and go each keep their generation, and hold no space beyond it", () => {
  const random = seededRandom(13);
  const file = created();
  const writer = new TreeWriter(file);
  let model: Model = new Map();
  const readers: { trees: StoredTrees; model: Model }[] = [];
  for (let round = 0; round < 60; round++) {
    const changes = randomChanges(random, round % 2 === 0 ? 1_000 : 20);
    model = changed(model, changes);
    const generations = readers.map(({ trees }) => trees.generation);
    writer.write(Memtable.changesOf(changesOf(changes)), generations);
    for (const reader of readers) expect(contents(reader.trees)).toEqual(sorted(reader.model));
    // The first reader stays to the end.
    if (readers.length === 3) readers.splice(1 + (random.uint32() % 2), 1);
    if (round % 3 === 0) readers.push({ trees: opened(file), model });
  }
  const liveBytes = [...writer.verify()].reduce((sum, bytes) => sum + bytes);
  expect(file.length).toBeLessThan(5 * liveBytes);
});

test("packing keeps the content through a power cut at any sync, for readers too", () => {
  const random = seededRandom(17);
  const file = created();
  const writer = new TreeWriter(file);
  writer.allowMasks();
  const all = new Map(Array.from({ length: 2_000 }, (_, index) => [`key ${1_000 + index}`, "x".repeat(900)]));
  const deleted = new Map([...all.keys()].filter((_, at) => at < 1_700 || at % 4 === 0).map((key) => [key, null]));
  for (const changes of [all, deleted]) writer.write(Memtable.changesOf(changesOf(changes)), []);
  const expected = sorted(changed(all, deleted));
  file.beforeSync = () => expect(contents(opened(file.afterPowerCut(() => random.float() < 0.5)))).toEqual(expected);
  const reader = opened(file);
  const before = file.length;
  for (let step = 0; step < 4; step++) writer.pack(before, file.length, [reader.generation]);
  expect(contents(reader)).toEqual(expected);
  for (let step = 0; step < 4; step++) writer.pack(before, file.length, []);
  expect(file.length).toBeLessThan(before / 2);
});

describe("a verification between writes", () => {
  // Long keys make the tree three levels deep.
  const keyOf = (index: number) => `${10_000 + index}`.padEnd(400, "k");
  const rows = (indexes: number[], value: string) =>
    Memtable.changesOf(changesOf(new Map(indexes.map((index) => [keyOf(index), value]))));
  const filled = created();
  new TreeWriter(filled).write(rows([...Array(2_000).keys()], "old"), []);

  function verify(file: MemoryFile): number {
    const writer = new TreeWriter(file);
    let steps = 0;
    for (const _ of writer.verify()) writer.write(rows([500, 1_500, 2_000 + steps++], "new"), []);
    return steps;
  }

  test("reports no damage when the space of its generation is reused", () => {
    expect(verify(filled.copy())).toBeGreaterThan(10);
  });

  test("finds any damaged leaf", () => {
    for (let index = 0; index < 2_000; index += 9) {
      const file = filled.copy();
      let leafAt = 0;
      file.beforeRead = (at) => void (leafAt = at);
      opened(file).get("t", Buffer.from(keyOf(index)));
      file.flip(8 * (leafAt + 100));
      expect(() => verify(file)).toThrow(DamagedNodeError);
    }
  });
});

describe("damage", () => {
  const random = seededRandom(11);
  const file = created();
  const writer = new TreeWriter(file);
  let model: Model = new Map();
  for (let round = 0; round < 4; round++) {
    const changes = randomChanges(random, 1_000);
    model = changed(model, changes);
    writer.write(Memtable.changesOf(changesOf(changes)), []);
  }
  const expected = sorted(model);

  test("of any single bit is detected before wrong data is returned", () => {
    let found = 0;
    for (let round = 0; round < 400; round++) {
      const damaged = file.copy();
      damaged.flip(random.uint32() % (8 * file.length));
      try {
        const trees = opened(damaged);
        const sample = expected.filter((_, index) => index % 37 === round % 37);
        for (const [key, value] of sample)
          expect(Buffer.from(trees.get("t", Buffer.from(key)) ?? "").toString()).toBe(value);
        expect(contents(trees)).toEqual(expected);
      } catch (error) {
        if (!(error instanceof DamagedNodeError)) throw error;
        found += 1;
        expect(() => [...new TreeWriter(damaged).verify()]).toThrow(DamagedNodeError);
      }
    }
    expect(found).toBeGreaterThan(50);
  });

  test("from an unreadable sector affects no other data", () => {
    const broken = file.copy();
    const places: number[] = [];
    broken.beforeRead = (from) => void places.push(from);
    opened(broken).get("t", Buffer.from("key 2000"));
    const at = places.at(-1) as number;
    broken.beforeRead = (from, length) => {
      if (from <= at && at < from + length) throw new Error("EIO");
    };
    const trees = opened(broken);
    const read = ([key, value]: readonly [string, string]): boolean => {
      try {
        expect(Buffer.from(trees.get("t", Buffer.from(key)) ?? "").toString()).toBe(value);
        return true;
      } catch (error) {
        expect(error).toBeInstanceOf(DamagedNodeError);
        return false;
      }
    };
    const readable = expected.filter(read).length;
    expect(readable).toBeGreaterThan(0.9 * expected.length);
    expect(readable).toBeLessThan(expected.length);
  });

  test("of one copy of a header changes nothing", () => {
    const { generation } = readHeader(file);
    const damaged = file.copy();
    damaged.flip(8 * ((generation % 2) * 4_096 + 20));
    expect(readHeader(damaged).generation).toBe(generation);
    const unreadable = file.copy();
    unreadable.beforeRead = (at) => {
      if (at === (generation % 2) * 4_096) throw new Error("EIO");
    };
    expect(readHeader(unreadable).generation).toBe(generation);
  });
});

describe("a write that fails", () => {
  test.each([1, 2])("at its sync number %i can be repeated, and is whole on the disk afterwards", (failing) => {
    const random = seededRandom(failing);
    const file = created();
    const writer = new TreeWriter(file);
    let model: Model = new Map();
    for (let round = 0; round < 30; round++) {
      const changes = randomChanges(random, 300);
      const before = model;
      model = changed(model, changes);
      const at = file.syncs + failing;
      file.beforeSync = (sync) => {
        if (sync === at) throw new Error("EIO");
      };
      expect(() => writer.write(Memtable.changesOf(changesOf(changes)), [])).toThrow("EIO");
      // Whichever writes reached the disk, one of the two states is intact.
      const left = contents(opened(file.afterPowerCut(() => random.float() < 0.5)));
      expect([sorted(before), sorted(model)]).toContainEqual(left);
      writer.write(Memtable.changesOf(changesOf(changes)), []);
      expect(contents(opened(file))).toEqual(sorted(model));
    }
  });
});

test("a power cut at any sync leaves the last state that was written, or the one under way", () => {
  const random = seededRandom(21);
  const file = created();
  const writer = new TreeWriter(file);
  let model: Model = new Map();
  for (let round = 0; round < 40; round++) {
    const changes = randomChanges(random, 200);
    const before = sorted(model);
    const after = sorted(changed(model, changes));
    file.beforeSync = () => {
      for (const share of [0, 0.5, 1]) {
        const left = contents(opened(file.afterPowerCut(() => random.float() < share)));
        expect([before, after]).toContainEqual(left);
      }
    };
    writer.write(Memtable.changesOf(changesOf(changes)), []);
    model = changed(model, changes);
    expect(contents(opened(file.afterPowerCut(() => false)))).toEqual(after);
  }
});

test("a write leaves the state of the other header intact", () => {
  const random = seededRandom(5);
  const file = created();
  const writer = new TreeWriter(file);
  let newest: Model = new Map();
  let fallback: Model = new Map();
  for (let round = 0; round < 60; round++) {
    const changes = randomChanges(random, 200);
    writer.write(Memtable.changesOf(changesOf(changes)), []);
    [newest, fallback] = [changed(newest, changes), newest];
    expect(contents(opened(file))).toEqual(sorted(newest));
    const damaged = file.copy();
    for (const copy of [0, 2]) damaged.flip(8 * ((copy + (readHeader(file).generation % 2)) * 4_096 + 20));
    expect(contents(opened(damaged))).toEqual(sorted(fallback));
  }
});

test("a replacement is invisible until committed, and its space is freed if it is abandoned", () => {
  const file = created();
  const writer = new TreeWriter(file);
  writer.write(Memtable.changesOf(changesOf(new Map([["old", "1"]]))), []);
  const rows = (name: string, count: number): Map<string, string> =>
    new Map(Array.from({ length: count }, (_, index) => [`${name} ${index}`, "v".repeat(100)]));
  writer.fill(Memtable.changesOf(changesOf(rows("a", 3_000))), []);
  expect(contents(opened(file))).toEqual([["old", "1"]]);
  writer.abandon();
  const { length } = file;
  writer.fill(Memtable.changesOf(changesOf(rows("b", 1_500))), []);
  writer.fill(Memtable.changesOf(changesOf(rows("c", 1_500))), []);
  writer.write(Memtable.changesOf(changesOf(new Map([["late", "1"]]))), []);
  writer.replace([]);
  expect(contents(opened(file))).toEqual(sorted(new Map([...rows("b", 1_500), ...rows("c", 1_500)])));
  expect(file.length).toBeLessThan(1.5 * length);
});

test("an insertion into a tree of full leaves rewrites only its own path", () => {
  const file = created();
  const writer = new TreeWriter(file);
  const keys = Array.from({ length: 50_000 }, (_, index) => `key ${100_000 + 2 * index}`);
  writer.write(Memtable.changesOf(changesOf(new Map(keys.map((key) => [key, "v".repeat(40)])))), []);
  const { length } = file;
  writer.write(Memtable.changesOf(changesOf(new Map([["key 100001", "v".repeat(40)]]))), []);
  expect(file.length - length).toBeLessThan(32_768);
});
