import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { readSource } from "./workspace.ts";

const twoPass = `printf 'passed: a\\npassed: b\\n' >"$TEST_TALLY"`;

/** Runs a copy of `.ci/run` in which shell scripts stand in for the steps. */
function runCi({ verify = "", install = "", start = "", tests = twoPass, longTests = twoPass }) {
  const folder = mkdtempSync(join(tmpdir(), "revoada-ci-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, ".ci"));
  const scripts = {
    ".ci/run": readSource(".ci/run"),
    ".ci/install": install,
    node: verify,
    npm: `case "$1 $LONG_TESTS$FAIL_SKIPPED_TESTS" in "start ") ${start};; "test ") ${tests};; "test 11") ${longTests};; *) exit 9;; esac`,
  };
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env["PATH"]}` };
  const { status, stdout } = spawnSync("bash", [join(folder, ".ci/run")], { encoding: "utf8", env });
  return { status, stdout, last: stdout.trimEnd().split("\n").at(-1) };
}

describe.runIf(process.platform === "linux")(".ci/run", () => {
  test("ends with the total of all tests and other steps", () => {
    expect(runCi({})).toMatchObject({ status: 0, last: "8 passed, 0 failed" });
  });

  test("puts the installed programs on the path of the long tests only", () => {
    const onPath = `[ "\${PATH%%:*}" = /programs ]`;
    const steps = { install: "echo /programs", tests: `! ${onPath}`, longTests: onPath };
    expect(runCi(steps)).toMatchObject({ status: 0 });
  });

  test("names failed tests at its end, and goes on after them", () => {
    const tests = `printf 'failed: a\\nfailed: b\\nskipped: c\\n' >"$TEST_TALLY"; exit 1`;
    const run = runCi({ tests });
    expect(run).toMatchObject({ status: 1, last: "6 passed, 2 failed, 1 skipped" });
    expect(run.stdout).toMatch(/FAILED npm test.*\nfailed: a\nfailed: b\nok/);
  });

  test("names a failed test although the name of another has a NUL", () => {
    const tests = String.raw`printf 'passed: \000\nfailed: a\n' >"$TEST_TALLY"; exit 1`;
    expect(runCi({ tests }).stdout).toMatch(/FAILED npm test.*\nfailed: a\nok/);
  });

  test.for([
    ["the installation fails", { install: "exit 1" }, "7 passed, 1 failed"],
    ["the demonstration fails", { start: "exit 1" }, "7 passed, 1 failed"],
    ["the checks fail", { verify: "exit 1" }, "6 passed, 2 failed"],
    ["the test runner crashes", { longTests: "kill -9 $$" }, "6 passed, 1 failed"],
    ["the test runner fails after all tests passed", { longTests: `${twoPass}; exit 1` }, "8 passed, 1 failed"],
  ] as const)("fails when %s", ([, steps, last]) => {
    expect(runCi(steps)).toMatchObject({ status: 1, last });
  });
});
