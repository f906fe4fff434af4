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

function report(failSkipped: string, files: Readonly<Record<string, string>> = { "some.test.mjs": tests }) {
  const cwd = mkdtempSync(join(tmpdir(), "revoada-reporter-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const tally = join(cwd, "tally");
  const { status, stdout } = spawnSync(
    process.execPath,
    [join(root, "node_modules/vitest/vitest.mjs"), "run", "--globals", `--reporter=${root}/tools/count-reporter.ts`],
    { cwd, encoding: "utf8", env: { TEST_TALLY: tally, FAIL_SKIPPED_TESTS: failSkipped } },
  );
  const text = readFileSync(tally, "utf8");
  const repeatable = text.match(/(?<=^repeatable\t).*/gm) ?? undefined;
  return { status, lines: stdout.trimEnd().split("\n"), tally: text.match(/^\w+/gm), repeatable };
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

test("control characters in the name of a test become spaces", () => {
  const { lines } = report("", { "some.test.mjs": String.raw`test.skip("a\0b\rc", () => {});` });
  expect(lines[0]).toBe("skipped: : a b c");
});

test("a failure names its line", () => {
  const { lines } = report("", { "some.test.mjs": '\ntest("fails", () => { throw new Error("broken"); });' });
  expect(lines[0]).toBe("failed: : fails: broken (some.test.mjs:2)");
});

test("a failure after the last test is counted", () => {
  const files = {
    "some.test.mjs": 'test("runs", () => {});',
    "vitest.config.mjs": 'export default { test: { globalSetup: "./setup.mjs" } };',
    "setup.mjs": 'export function teardown() { throw new Error("broken"); }',
  };
  expect(report("", files)).toMatchObject({ status: 1, tally: ["passed", "failed"] });
});

test("a failed file is repeatable, unless one of its failures is a lost write, two holders or a defect", () => {
  const failing = (body: string) => `test("first", () => { throw new Error("late"); }); test("second", ${body});`;
  const files = {
    "race.test.mjs": failing("() => {}"),
    "lost.test.mjs": failing('() => expect.poll(() => 1, { message: "lost write", timeout: 1 }).toBe(2)'),
    "held.test.mjs": failing('() => { throw new Error("a step failed", { cause: new Error("two holders: a, b") }); }'),
    "defect.test.mjs": failing(
      '({ onTestFinished }) => onTestFinished(() => { throw new Error("a has logged a defect"); })',
    ),
    "passing.test.mjs": 'test("runs", () => {});',
  };
  expect(report("1", files).repeatable).toEqual(["race.test.mjs"]);
});

test("a file whose daemon has died of a bug fails, and is not repeatable", () => {
  const name = `crashed-${process.pid}`;
  onTestFinished(() => rmSync(join(root, "test-logs", name), { recursive: true, force: true }));
  const file = `import { spawnSync } from "node:child_process";
    import { watchLogs } from "${root}/apps/node/test/processes/logs.ts";
    test("first", () => watchLogs(() => ({ a: String(spawnSync(process.execPath, ["-e", "null.field"]).stderr) })));`;
  expect(report("1", { [`${name}.test.ts`]: file })).toMatchObject({ status: 1, repeatable: undefined });
});

const breaking = '() => { log += ", then broke"; throw new Error("broken"); }';

test.each([
  ["a test", breaking],
  ["a clean-up", `({ onTestFinished }) => onTestFinished(${breaking})`],
])("in a file that shares a cluster, the failure of %s skips the rest, and keeps the logs", (_, second) => {
  const name = `shared-${process.pid}`;
  const kept = join(root, "test-logs", name);
  onTestFinished(() => rmSync(kept, { recursive: true, force: true }));
  const file = `import { sharesCluster } from "${root}/apps/node/test/processes/shared-cluster.ts";
    let log = "";
    sharesCluster({ start: async () => (log = "started"), logs: () => ({ a: log }), stop: () => (log = "gone") });
    test("first", () => {});
    test("second", ${second});
    test("third", () => {});`;
  expect(report("1", { [`${name}.test.ts`]: file }).lines.at(-1)).toBe("1 passed, 1 failed, 1 skipped");
  expect(readFileSync(join(kept, "a.log"), "utf8")).toBe("started, then broke");
});
