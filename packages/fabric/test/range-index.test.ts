import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { isInSpaceRange } from "../src/key-space/check.ts";
import { encodeUtf8 } from "../src/util/bytes.ts";
import { type IndexedRange, RangeIndex } from "../src/util/range-index.ts";

const keys = ["a", "a\0", "aa", "b", "c", "d", "e", "f", "g"].map(encodeUtf8);

test("after random additions and deletions, it finds exactly the ranges that share a key", () => {
  const random = seededRandom(1);
  const anyRange = (): IndexedRange => {
    const key = random.pick(keys);
    return { key, end: random.pick([undefined, undefined, new Uint8Array(0), ...keys.slice(keys.indexOf(key) + 1)]) };
  };
  const index = new RangeIndex<number>();
  const model = new Map<number, IndexedRange>();
  for (let item = 0; item < 2_000; item++) {
    const added = anyRange();
    model.set(item, added);
    index.add(added, item);
    if (model.size > 20) {
      const [removed, range] = random.pick([...model]);
      model.delete(removed);
      index.delete({ ...range }, removed);
    }
    const asked = anyRange();
    const expected = [...model].filter(([, one]) => isInSpaceRange(one.key, asked) || isInSpaceRange(asked.key, one));
    expect(index.overlapping([asked, asked]).toSorted((a, b) => a - b)).toEqual(expected.map(([one]) => one));
  }
});

test("keys that are added in order do not overflow the stack", () => {
  const index = new RangeIndex<number>();
  for (let item = 100_000; item < 130_000; item++) index.add({ key: encodeUtf8(`${item}`) }, item);
  expect(index.overlapping([{ key: encodeUtf8("123456") }])).toEqual([123_456]);
});
