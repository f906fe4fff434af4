import { expect, test } from "vitest";
import { type Task, taskKey, TaskQueue } from "../src/core/engine/tasks.ts";

const task = (rank: number, name: string): Task => ({ controller: String(rank), ref: { kind: "Pod", name } });

/** Takes up to 1,000 tasks, one per turn, and returns their names. `next` gives the tasks that each one triggers. */
function order(first: readonly Task[], next: (done: Task, turn: number) => readonly Task[]): readonly string[] {
  const queue = new TaskQueue(Number, (one) => (one.controller === "0" ? undefined : taskKey(one)));
  const names: string[] = [];
  for (const one of first) queue.add(one, false);
  while (queue.size > 0 && names.length < 1_000) {
    queue.startTurn();
    const done = queue.take() as Task;
    for (const one of next(done, names.push(done.ref.name))) queue.add(one, false);
  }
  return names;
}

test.each([1, 100])("%i tasks that trigger themselves let a higher rank run after four runs each", (count) => {
  const loops = Array.from({ length: count }, (_, index) => task(1, `loop-${index}`));
  expect(order([...loops, task(2, "other")], (done) => [done]).indexOf("other")).toBe(4 * count);
});

test("a postponed task runs again although new tasks keep arriving", () => {
  const loop = task(1, "loop");
  const names = order([loop, task(2, "first")], (done, turn) => [done === loop ? loop : task(2, `new-${turn}`)]);
  expect(names.indexOf("loop", 4)).toBe(25);
});

test("a task that each of many others triggers runs a few times, and once after them", () => {
  const pass = task(2, "pass");
  const deletions = Array.from({ length: 20 }, (_, index) => task(4, `delete-${index}`));
  const names = order(deletions, (done) => (done === pass ? [] : [pass]));
  expect([names.length, names.at(-1)]).toEqual([25, "pass"]);
});

test("a task without a counter is never postponed", () => {
  expect(order([task(0, "failover"), task(1, "other")], (done) => [done])).not.toContain("other");
});
