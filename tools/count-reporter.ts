import { writeFileSync, writeSync } from "node:fs";
import { basename, relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type { Reporter, SerializedError, TestCase, TestModule } from "vitest/node";
import { mayRepeat } from "./repeats.ts";

interface Outcome {
  readonly state: "passed" | "failed" | "skipped";
  readonly name: string;
  /** Relative to the working directory. Absent outside of tests. */
  readonly file?: string;
}

/** The note of a test that `sharesCluster` has skipped. The failure before it is counted. */
const afterFailure = "an earlier test has failed";

/**
 * Ends a run with `N passed, N failed`, and before it the name of every test that failed or was skipped.
 *
 * Modules that did not load or finish, and errors outside of any test count as failed. With `FAIL_SKIPPED_TESTS=1`, so does a skipped test: where all
 * programs should be installed, a missing one must not go unnoticed.
 *
 * `TEST_TALLY` names a file for `.ci/steps`. It gets a line with the state, file and name of each outcome, separated by tabs, and one with the state
 * `repeatable` for each failed file that may be run again.
 */
export default class CountReporter implements Reporter {
  #outcomes: readonly Outcome[] = [];
  #repeatable: readonly string[] = [];

  onInit(): void {
    // At the exit of the process, so that nothing can be printed after it.
    process.once("exit", (status) => {
      if (status !== 0 && !this.#outcomes.some(({ state }) => state === "failed")) {
        const name = `outside of tests: exit status ${status}, from an interruption or a global setup or teardown`;
        this.#outcomes = [...this.#outcomes, { state: "failed", name }];
      }
      this.#print();
    });
  }

  onTestRunEnd(modules: readonly TestModule[], errors: readonly SerializedError[]): void {
    this.#outcomes = [...errors.map((error) => failure("outside of tests", error)), ...modules.flatMap(outcomesOf)];
    this.#repeatable = modules.filter((one) => mayRepeat(fileOf(one), errorsOf(one))).map(fileOf);
  }

  #print(): void {
    const linesOf = (wanted: Outcome["state"]): readonly string[] =>
      this.#outcomes.filter(({ state }) => state === wanted).map(({ state, name }) => `${state}: ${oneLine(name)}\n`);
    const passed = linesOf("passed");
    const failed = linesOf("failed");
    const skipped = linesOf("skipped");
    const tally = process.env["TEST_TALLY"];
    if (tally !== undefined) this.#writeTally(tally);
    const total = `${passed.length} passed, ${failed.length} failed${skipped.length === 0 ? "" : `, ${skipped.length} skipped`}`;
    writeSync(1, [...skipped, ...failed, `${total}\n`].join(""));
    if (failed.length > 0) process.exitCode ||= 1;
  }

  #writeTally(path: string): void {
    const outcomes = this.#outcomes.map(({ state, file = "-", name }) => `${state}\t${file}\t${oneLine(name)}\n`);
    writeFileSync(path, [...outcomes, ...this.#repeatable.map((file) => `repeatable\t${file}\n`)].join(""));
  }
}

function oneLine(text: string): string {
  return stripVTControlCharacters(text).replaceAll(/\p{Cc}/gu, " ");
}

function fileOf({ moduleId }: TestModule): string {
  return relative(process.cwd(), moduleId);
}

function errorsOf(testModule: TestModule): readonly SerializedError[] {
  const ofSuites = [testModule, ...testModule.children.allSuites()].flatMap((suite) => suite.errors());
  return [...ofSuites, ...testModule.children.allTests().flatMap((test) => test.result().errors ?? [])];
}

function outcomesOf(testModule: TestModule): readonly Outcome[] {
  const place = `${testModule.project.name}: ${testModule.relativeModuleId}`;
  const suites = [testModule, ...testModule.children.allSuites()];
  const isUnfinished = ["queued", "pending"].includes(testModule.state());
  return [
    ...(isUnfinished ? [{ state: "failed", name: `${place}: did not finish` } as const] : []),
    ...suites.flatMap((suite) => suite.errors().map((error) => failure(place, error))),
    ...testModule.children.allTests().map(outcomeOf),
  ].map((outcome) => ({ ...outcome, file: fileOf(testModule) }));
}

function outcomeOf(test: TestCase): Outcome {
  const result = test.result();
  const name = `${test.project.name}: ${test.fullName}`;
  if (result.state === "passed") return { state: "passed", name };
  if (result.state === "failed") return failure(name, result.errors[0]);
  const note = result.state === "skipped" ? result.note : undefined;
  const named = note ? `${name} (${note})` : name;
  return process.env["FAIL_SKIPPED_TESTS"] === "1" && note !== afterFailure
    ? { state: "failed", name: `${named}: did not run` }
    : { state: "skipped", name: named };
}

function failure(name: string, error: SerializedError | undefined): Outcome {
  const frame = error?.stacks?.find(({ file }) => file.includes(".test."));
  const place = frame === undefined ? "" : ` (${basename(frame.file)}:${frame.line})`;
  return { state: "failed", name: `${name}: ${error?.message.slice(0, 300)}${place}` };
}
