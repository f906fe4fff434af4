import { expect, test } from "vitest";
import { disposeAll, useOrDispose } from "../src/disposal.ts";

test("disposeAll runs every action in reverse order and rejects with the first failure", async () => {
  const stack = new AsyncDisposableStack();
  const released: number[] = [];
  for (const number of [1, 2, 3, 4]) {
    stack.defer(() => {
      released.push(number);
      if (number > 1) throw new Error(`release ${number}`);
    });
  }
  await expect(disposeAll(stack)).rejects.toThrow("release 4");
  await disposeAll(stack);
  expect(released).toEqual([4, 3, 2, 1]);
});

test("a resource that arrives during or after the disposal is disposed of at once", async () => {
  const stack = new AsyncDisposableStack();
  const released: string[] = [];
  const resource = (name: string): AsyncDisposable => ({ [Symbol.asyncDispose]: async () => void released.push(name) });
  useOrDispose(stack, resource("early"));
  stack.defer(() => void useOrDispose(stack, resource("during")));
  expect(released).toEqual([]);
  await disposeAll(stack);
  useOrDispose(stack, resource("after"));
  expect(released).toEqual(["during", "early", "after"]);
});
