import { Budget, spend } from "@revoada/format";
import { hclToJson } from "@revoada/format/hcl";
import { expect, test } from "vitest";
import { BudgetExceededError, ifBrief } from "../src/budget.ts";
import { readYaml } from "../src/yaml/reader.ts";

test("stages share a budget, and work between them is free", () => {
  const budget = new Budget(10, "the test");
  budget.run(() => spend(10));
  spend(100);
  expect(budget.spent).toBe(10);
  expect(() => budget.run(() => spend(1))).toThrow("the test takes more than 10 steps");
  expect(Budget.running).toBeUndefined();
});

test("work that catches the refusal is still refused", () => {
  const swallowing = (): void => expect(() => spend(2)).toThrow(BudgetExceededError);
  expect(() => new Budget(1).run(swallowing)).toThrow(BudgetExceededError);
});

test("a fork starts with what is left, and pays once for a cached result", () => {
  const budget = new Budget();
  budget.spend(1);
  const fork = budget.fork();
  for (const key of ["a", "b", "a"]) fork.spendOnce(key, 10);
  expect([budget.spent, fork.spent]).toEqual([1, 21]);
});

test("brief work gives its result or its error, and long work nothing", () => {
  const read = (text: string): unknown => ifBrief(() => [...readYaml(text)].length);
  expect(read("[1]")).toBe(1);
  expect(() => read("[1")).toThrow("not closed");
  expect(read(`[${"1,".repeat(20_000)}]`)).toBeUndefined();
});

test.for([`[${"1,".repeat(5_000)}`, "[for a in range(99): [for b in range(99): 1]]"])(
  "HCL is charged while it is parsed and evaluated (%#)",
  (text) => expect(() => new Budget(20_000).run(() => hclToJson(`a = ${text}`, "a"))).toThrow(BudgetExceededError),
);
