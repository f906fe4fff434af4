import { type Logger, silentLogger } from "@revoada/fabric";
import { FailureMonitor, onIgnoredDefect } from "@revoada/utils";
import { type Outcome, stackOf, type Violation } from "./outcome.ts";

/** A logger that calls `fail` for each defect, so that a run also finds the bugs which a retry hides. */
export function failingOnDefects(
  fail: (invariant: string, message: string) => void,
  logger: Logger = silentLogger,
): Logger {
  return new FailureMonitor(logger, (task, error) => fail("no-defect", `${task}: ${(error as Error).stack}`)).logger;
}

/** Runs one seed. The first defect that reaches `ignore` meanwhile is its violation, unless it has another. */
export async function failingOnIgnoredDefects(run: () => Outcome | Promise<Outcome>): Promise<Outcome> {
  let violation: Violation | undefined;
  const stop = onIgnoredDefect((reason, error) => {
    violation ??= { invariant: "no-defect", message: `no-defect: ignored (${reason}): ${stackOf(error)}`, latest: [] };
  });
  try {
    const outcome = await run();
    return { ...outcome, violation: outcome.violation ?? violation };
  } finally {
    stop();
  }
}
