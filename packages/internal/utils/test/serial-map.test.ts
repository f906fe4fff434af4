import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { SerialMap } from "../src/serial-map.ts";

test.each([
  ["ascending", 1],
  ["colliding", 2 ** 32],
])("a serial map matches a Map under random changes of %s keys", (_, stride) => {
  const random = seededRandom(1);
  const map = new SerialMap<object>();
  const model = new Map<number, object>();
  for (let step = 0; step < 3_000; step++) {
    const key = stride * Math.floor(step / 4 + 40 * random.float());
    expect(map.get(key)).toBe(model.get(key));
    const value = random.float() < 0.3 ? { step } : undefined;
    for (const each of [map, model]) {
      if (value === undefined) each.delete(key);
      else each.set(key, value);
    }
    expect(map.size).toBe(model.size);
  }
  const visited = new Map();
  map.forEach((value, key) => {
    visited.set(key, value);
    map.delete(key);
  });
  expect(visited).toEqual(model);
  expect(map.size).toBe(0);
});
