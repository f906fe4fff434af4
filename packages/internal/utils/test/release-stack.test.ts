import { expect, test } from "vitest";
import { ReleaseStack } from "../src/release-stack.ts";

test("a release stack releases everything in reverse order and reports the first failure", async () => {
  const stack = new ReleaseStack();
  const released: number[] = [];
  for (const number of [1, 2, 3]) {
    stack.defer(() => {
      released.push(number);
      if (number > 1) throw new Error(`release ${number}`);
    });
  }
  await expect(stack.release()).rejects.toThrow("release 3");
  expect(released).toEqual([3, 2, 1]);
  await stack.release();
  expect(released).toEqual([3, 2, 1]);
});
