import { expect, test } from "vitest";
import { parseConformanceCommand } from "../src/conformance/command.ts";
import { focusOn, Transcript } from "../src/conformance/transcript.ts";

function resultsOf(...lines: readonly string[]) {
  const transcript = new Transcript();
  return lines.flatMap((line) => transcript.add(line) ?? []);
}

test("interleaved output gives each test its own verdict, complaint and log", () => {
  const results = resultsOf(
    '[1] {"msg":"Test Suite starting","total":-1}',
    "[2] Jan  1 00:00:01.000: FAIL: Unexpected error:",
    "[1] STEP: one",
    "[2]     timed out",
    '[1] •{"msg":"PASSED one \\"quoted\\" [Conformance]","failures":["earlier"]}',
    "[2] ",
    "[2] Full Stack Trace",
    '[2] {"msg":"FAILED two [Conformance]"}',
    '[2] {"msg":"FAILED three [Conformance]"}',
  );
  expect(results.map(({ name, failure }) => [name, failure])).toEqual([
    ['one "quoted" [Conformance]', undefined],
    ["two [Conformance]", "Unexpected error:\n    timed out"],
    ["three [Conformance]", "see its log"],
  ]);
  expect(results[1]?.log).not.toContain("STEP: one");
});

test("the output of a single process needs no prefix", () => {
  expect(resultsOf("STEP: one", '{"msg":"PASSED one"}')).toEqual([{ name: "one", log: "STEP: one" }]);
});

test("a focus selects the named tests and no others", () => {
  const focus = new RegExp(focusOn(["[a] should (root,0644) [Conformance]", "[b] *not* v1.2 [Conformance]"]));
  const names = [
    "[a] should (root,0644) [Conformance]",
    "[b] *not* v1.2 [Conformance]",
    "[b] *not* v1x2 [Conformance]",
    "a should root,0644 C",
  ];
  expect(names.map((name) => focus.test(`suite ${name}`))).toEqual([true, true, false, false]);
});

test.for([
  [["--focus", "("], /Invalid regular expression/],
  [["--parallel", "0"], /--parallel takes a whole number from 1 to 64, not "0"/],
  [["--clusters", "many"], /--clusters takes/],
  [["DNS"], /Unexpected argument 'DNS'/],
] as const)("the command line %j is refused", ([args, message]) => {
  expect(() => parseConformanceCommand(args)).toThrow(message);
});
