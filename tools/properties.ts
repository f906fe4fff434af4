/** Runs before every test file. */
import * as fc from "fast-check";
import { afterEach, beforeAll } from "vitest";
import { onIgnoredDefect } from "../packages/fabric/src/failures/handlers.ts";

// Properties are tried with the same values each time, so that a test which passes today passes tomorrow.
const seed = Number(process.env["REVOADA_PROPERTY_SEED"] ?? 20_260_101);
fc.configureGlobal({ ...fc.readConfigureGlobal(), seed });

let firstDefect: Error | undefined;

function failOnDefect(): void {
  const defect = firstDefect;
  firstDefect = undefined;
  if (defect !== undefined) throw defect;
}

// A defect that reaches `ignore` fails the test. One from a test's clean-up fails the next test, or the file.
beforeAll(() => {
  const stop = onIgnoredDefect((reason, cause) => {
    firstDefect ??= new Error(`ignored a defect (${reason}): ${cause.message}`, { cause });
  });
  return () => {
    stop();
    failOnDefect();
  };
});
afterEach(failOnDefect);
