import { expect, test } from "vitest";
import { RepairSchedule } from "../src/pods/repair-schedule.ts";

/** The seconds at which a pass repairs, with one pass a second. */
function repairs(isChanging: (second: number) => boolean, schedule = new RepairSchedule(0)): readonly number[] {
  let services = [{}];
  return Array.from({ length: 41 }, (_, second) => second).filter((second) => {
    if (isChanging(second)) services = [{}];
    return schedule.take([...services], second * 1000);
  });
}

test("a quiet node repairs every ten seconds", () => {
  expect(repairs(() => false)).toEqual([10, 20, 30, 40]);
});

test("a repair waits for the end of a rolling update, but not for ever", () => {
  expect(repairs((second) => second >= 8 && second <= 12)).toEqual([15, 25, 35]);
  expect(repairs(() => true)).toEqual([20, 40]);
});

test("a requested repair does not wait", () => {
  const schedule = new RepairSchedule(0);
  schedule.request();
  expect(repairs(() => true, schedule)[0]).toBe(0);
});
