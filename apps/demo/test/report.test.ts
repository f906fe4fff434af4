import { expect, test } from "vitest";
import { Timeline } from "../src/report.ts";

test("a timeline prints every message, and keeps only the finished steps for the summary", () => {
  const lines: string[] = [];
  const timeline = new Timeline((line) => lines.push(line));
  timeline.step("starting");
  timeline.note("a remark");
  timeline.done("started");
  expect(lines.join("\n")).toMatch(/^ +[\d.]+ s {2}… starting\n +a remark\n +[\d.]+ s {2}✓ started$/);
  expect(timeline.entries.map(({ text }) => text)).toEqual(["started"]);
});
