import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { V8Policy } from "../src/tuning/v8-tuning.ts";

const small = 4 * 2 ** 20;
const large = 32 * 2 ** 20;

test("a start keeps V8's defaults for 15 s, and the flags then stay the same however long it is quiet", () => {
  const policy = new V8Policy();
  const flags = Array.from({ length: 600 }, () => policy.flagsFor(small));
  expect(flags.lastIndexOf("")).toBe(14);
  expect(new Set(flags).size).toBe(2);
});

test("a large young generation stops growing, also during the start, until V8 has shrunk it", () => {
  const policy = new V8Policy();
  expect(policy.flagsFor(large)).toContain("--semi-space-growth-factor=1");
  expect(policy.flagsFor(small)).toContain("--semi-space-growth-factor=2");
});

test("this version of V8 knows every flag", () => {
  const flags = new V8Policy().flagsFor(large).split(" ");
  const run = spawnSync(process.execPath, [...flags, "--eval", "0"], { encoding: "utf8", timeout: 10_000 });
  expect(run).toMatchObject({ status: 0, stderr: "" });
});
