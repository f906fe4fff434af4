import { runInNewContext } from "node:vm";

/** Linear work on the inputs of these tests takes about a hundredth of this, and quadratic work minutes. */
const deadlineMs = 20_000;

/**
 * Runs a parser, and returns normally if it gives a result or an error that `isTyped` accepts.
 *
 * A test's own timeout cannot interrupt a loop or a regular expression. This one can.
 */
export function withinDeadline(parse: () => unknown, isTyped: (error: unknown) => boolean): void {
  try {
    runInNewContext("parse()", { parse }, { timeout: deadlineMs });
  } catch (error) {
    if (!isTyped(error) || isStackOverflow(error)) throw error;
  }
}

function isStackOverflow(error: unknown): boolean {
  return error instanceof Error && error.message.includes("Maximum call stack size");
}
