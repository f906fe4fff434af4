import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { alone, leftToFullRun, longestFirst } from "./long-tests.ts";
import { mayRepeat, neverRepeated } from "./repeats.ts";
import { readSource, root } from "./workspace.ts";

/** A script that writes these lines as the reporter would, with tabs for their spaces. */
const tally = (...lines: string[]) =>
  `printf '${lines.map((line) => `${line.replaceAll(" ", "\\t")}\\n`).join("")}' >"$TEST_TALLY"`;
const twoPass = tally("passed x a", "passed x b");

/** Fails the files, all repeatable unless `grave` names one. Given a file, as for a repeat, it runs `again`. */
function failing(files: readonly string[], { again = tally("passed again a", "passed again b"), grave = "" } = {}) {
  const lines = files.flatMap((file) => [`failed ${file} late`, `skipped ${file} next`]);
  const repeatable = files.filter((file) => file !== grave).map((file) => `repeatable ${file}`);
  return `if [ $# = 3 ]; then echo "repeats $3"; ${again}; else ${tally("passed x a", ...lines, ...repeatable)}; exit 1; fi`;
}

/** Runs a copy of a script of `.ci` in which shell scripts stand in for the steps. */
function runCi({ script = "run", checks = "", install = "", start = "", tests = twoPass, longTests = twoPass }) {
  const folder = mkdtempSync(join(tmpdir(), "revoada-ci-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, ".ci"));
  const long = script === "run" ? "gate" : "1";
  const scripts = {
    ".ci/script": readSource(`.ci/${script}`),
    ".ci/steps": readSource(".ci/steps"),
    ".ci/install": install,
    git: "",
    node: checks,
    npm: `case "$1 $LONG_TESTS$FAIL_SKIPPED_TESTS" in "start ") ${start};; "test ") ${tests};; "test ${long}1") ${longTests};; *) exit 9;; esac`,
  };
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env["PATH"]}` };
  const { status, stdout } = spawnSync("bash", [join(folder, ".ci/script")], { encoding: "utf8", env });
  return { status, stdout, last: stdout.trimEnd().split("\n").at(-1), repeated: stdout.match(/(?<=^repeats ).*/gm) };
}

describe.runIf(process.platform === "linux")(".ci/run", () => {
  test("ends with the total of all tests and other steps", () => {
    expect(runCi({})).toMatchObject({ status: 0, last: "7 passed, 0 failed" });
  });

  test("puts the installed programs on the path of the long tests only", () => {
    const onPath = `[ "\${PATH%%:*}" = /programs ]`;
    const steps = { install: "echo /programs", tests: `! ${onPath}`, longTests: onPath };
    expect(runCi(steps)).toMatchObject({ status: 0 });
  });

  test("names failed tests at its end, and goes on after them", () => {
    const run = runCi({ tests: `${tally("failed x a", "failed x b", "skipped x c")}; exit 1` });
    expect(run).toMatchObject({ status: 1, last: "5 passed, 2 failed, 1 skipped" });
    expect(run.stdout).toMatch(/FAILED npm test.*\nfailed: a\nfailed: b\nok/);
  });

  test("names a failed test although the name of another has a NUL", () => {
    const tests = `${tally(String.raw`passed x \000`, "failed x a")}; exit 1`;
    expect(runCi({ tests }).stdout).toMatch(/FAILED npm test.*\nfailed: a\nok/);
  });

  test.for([
    ["the installation fails", { install: "exit 1" }, "6 passed, 1 failed"],
    ["the demonstration fails", { start: "exit 1" }, "6 passed, 1 failed"],
    ["the checks fail", { checks: "exit 1" }, "6 passed, 1 failed"],
    ["the test runner crashes", { longTests: "kill -9 $$" }, "5 passed, 1 failed"],
    ["the test runner fails after all tests passed", { longTests: `${twoPass}; exit 1` }, "7 passed, 1 failed"],
  ] as const)("fails when %s", ([, steps, last]) => {
    expect(runCi(steps)).toMatchObject({ status: 1, last });
  });

  test("passes if two failed files pass alone, counts their second run, and names them as flaky", () => {
    const run = runCi({ longTests: failing(["f", "g"]) });
    expect(run).toMatchObject({ status: 0, last: "10 passed, 0 failed", repeated: ["f", "g"] });
    expect(run.stdout).toMatch(/\nok +long tests.*\nFLAKY +f .*after: late\nFLAKY +g .*after: late\n/);
  });

  test("fails with the first failure if a file fails again", () => {
    const run = runCi({ longTests: failing(["f"], { again: "exit 1" }) });
    expect(run).toMatchObject({ status: 1, repeated: ["f"] });
    expect(run.stdout).toMatch(/FAILED long tests.*\nfailed: late\ntook/);
  });

  test.for([
    ["three files have failed", failing(["f", "g", "h"])],
    ["one of the files may not be repeated", failing(["f", "g"], { grave: "g" })],
    ["an error came from outside of the tests", failing(["f", "-"], { grave: "-" })],
    ["the run was cut short", failing(["f"]).replace("exit 1", "exit 124")],
  ] as const)("repeats nothing when %s", ([, longTests]) => {
    expect(runCi({ longTests })).toMatchObject({ status: 1, repeated: null });
  });

  test("repeats two files in all of its steps together", () => {
    const run = runCi({ tests: failing(["f"]), longTests: failing(["g", "h"]) });
    expect(run).toMatchObject({ status: 1, repeated: ["f"] });
  });
});

test.runIf(process.platform === "linux")(".ci/full runs the campaigns too, and repeats nothing", () => {
  expect(runCi({ script: "full", longTests: 'echo "$*"' }).stdout).toMatch(
    /--project !campaigns[^]*--project campaigns/,
  );
  expect(runCi({ script: "full", longTests: failing(["f"]) })).toMatchObject({ status: 1, repeated: null });
});

test.runIf(process.platform === "linux")("only .ci/full installs and tests guests of other suites", () => {
  const steps = { install: 'echo "installs $*." >&2', longTests: 'echo "tests $GUEST_SUITE."' };
  const suitesOf = (script: string) => runCi({ script, ...steps }).stdout.match(/^(installs|tests) \w.*/gm);
  expect(suitesOf("full")).toEqual(["installs bookworm forky.", "tests bookworm.", "tests forky."]);
  expect(suitesOf("run")).toBeNull();
});

test("every entry of the gate's lists names a file", () => {
  const patterns = [...leftToFullRun, ...alone, ...longestFirst, ...neverRepeated];
  const find = (pattern: string) => globSync(pattern.replace("/**", "/*"), { cwd: root });
  expect(patterns.filter((pattern) => find(pattern).length === 0)).toEqual([]);
  // Vitest takes the patterns project by project.
  expect(leftToFullRun.filter((pattern) => /^(packages|apps|examples)\/[^/]*[{*]/.test(pattern))).toEqual([]);
});

test("no failure of a file that judges histories is taken for a race", () => {
  const late = [{ message: "waited 90000 ms for a leader" }];
  expect(mayRepeat("apps/node/test/processes/nomad.long.test.ts", late)).toBe(true);
  expect(mayRepeat("apps/bench/test/torture/etcd-histories.long.test.ts", late)).toBe(false);
  expect(mayRepeat("packages/layers/consensus-raft/test/wal-crash.long.test.ts", late)).toBe(false);
});
