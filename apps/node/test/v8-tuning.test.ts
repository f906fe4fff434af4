import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { V8Policy } from "../src/tuning/v8-tuning.ts";

const small = 4 * 2 ** 20;
const large = 32 * 2 ** 20;

test("a start keeps V8's defaults for 15 s, and the flags then stay the same however long it is quiet", () => {
  const policy = new V8Policy();
  const flags = Array.from({ length: 600 }, () => policy.flagsFor(small, 0));
  expect(flags.lastIndexOf("")).toBe(14);
  expect(new Set(flags).size).toBe(2);
});

test("a large young generation stops growing, also during the start, until V8 has shrunk it", () => {
  const policy = new V8Policy();
  expect(policy.flagsFor(large, 1)).toContain("--semi-space-growth-factor=1");
  expect(policy.flagsFor(small, 0)).toContain("--semi-space-growth-factor=2");
});

test("a young generation of half the limit doubles only while the process is busy", () => {
  const policy = new V8Policy();
  for (let second = 0; second < 16; second += 1) policy.flagsFor(small, 0);
  expect(policy.flagsFor(large / 2, 0.05)).toContain("--semi-space-growth-factor=1");
  expect(policy.flagsFor(large / 2, 0.6)).toContain("--semi-space-growth-factor=2");
});

test("this version of V8 knows every flag", () => {
  const flags = new V8Policy().flagsFor(large, 1).split(" ");
  const run = spawnSync(process.execPath, [...flags, "--eval", "0"], { encoding: "utf8", timeout: 10_000 });
  expect(run).toMatchObject({ status: 0, stderr: "" });
});
