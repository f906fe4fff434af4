import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { root } from "./workspace.ts";

const tests = `
test("runs", () => {});
describe.skipIf(true)("with helm", () => test("installs", () => {}));
test("pushes", ({ skip }) => skip("needs skopeo"));`;

function report(failSkipped: string) {
  const cwd = mkdtempSync(join(tmpdir(), "revoada-reporter-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, "some.test.mjs"), tests);
  const tally = join(cwd, "tally");
  const { status, stdout } = spawnSync(
    process.execPath,
    [join(root, "node_modules/vitest/vitest.mjs"), "run", "--globals", `--reporter=${root}/tools/count-reporter.ts`],
    { cwd, encoding: "utf8", env: { TEST_TALLY: tally, FAIL_SKIPPED_TESTS: failSkipped } },
  );
  return { status, lines: stdout.trimEnd().split("\n"), tally: readFileSync(tally, "utf8").match(/^\w+/gm) };
}

test("a skipped test is named and counted, and the run passes", () => {
  expect(report("")).toEqual({
    status: 0,
    lines: ["skipped: : with helm > installs", "skipped: : pushes (needs skopeo)", "1 passed, 0 failed, 2 skipped"],
    tally: ["passed", "skipped", "skipped"],
  });
});

test("with FAIL_SKIPPED_TESTS, a skipped test fails the run", () => {
  expect(report("1")).toEqual({
    status: 1,
    lines: [
      "failed: : with helm > installs: did not run",
      "failed: : pushes (needs skopeo): did not run",
      "1 passed, 2 failed",
    ],
    tally: ["passed", "failed", "failed"],
  });
});
