import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { Space } from "../src/store/tree/space.ts";

const unit = 512;

test("an allocation takes the next free extent that fits, and a release starts the search over", () => {
  const space = new Space(unit);
  space.reserve({ at: 2 * unit, length: 1 });
  space.reserve({ at: 70 * unit, length: unit + 1 });
  expect([space.take(2 * unit), space.take(1), space.take(65 * unit)]).toEqual([3 * unit, 5 * unit, 72 * unit]);
  space.release([]);
  expect([space.take(unit), space.take(64 * unit)]).toEqual([unit, 6 * unit]);
});

test("a large allocation at the end leaves smaller free extents to later ones", () => {
  const space = new Space(unit);
  space.reserve({ at: 10 * unit, length: unit });
  expect([space.take(1_000 * unit), space.take(unit)]).toEqual([11 * unit, unit]);
});

test("an extent beyond 4 GiB is reserved and released", () => {
  const space = new Space(unit);
  const far = { at: 5 * 2 ** 30, length: unit };
  space.reserve(far);
  expect(space.end).toBe(far.at + unit);
  space.release([far]);
  expect(space.end).toBe(unit);
});

test("random allocations never overlap, and the end follows the last one in use", () => {
  const random = seededRandom(7);
  const below = (limit: number) => Math.floor(limit * random.float());
  const space = new Space(unit);
  let used: { at: number; length: number; isKept: boolean }[] = [];
  for (let round = 0; round < 200; round++) {
    for (let count = 0; count < 20; count++) {
      const length = 1 + below(below(20) === 0 ? 2_000_000 : 20_000);
      used.push({ at: space.take(length), length, isKept: below(4) > 0 });
    }
    used.sort((one, other) => one.at - other.at);
    const ends = [unit, ...used.map(({ at, length }) => at + unit * Math.ceil(length / unit))];
    expect(used.filter(({ at }, index) => at < ends[index]! || at % unit !== 0)).toEqual([]);
    expect(space.end).toBe(ends.at(-1));
    space.release(used.filter(({ isKept }) => !isKept));
    used = used.filter(({ isKept }) => isKept).map((extent) => ({ ...extent, isKept: below(4) > 0 }));
  }
  space.release(used);
  expect(space.end).toBe(unit);
});
