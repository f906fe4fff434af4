import { open } from "node:fs/promises";
import { join } from "node:path";
import { sleepAligned, type TaskContext } from "@revoada/utils";

const pollMs = 2_000;
/** A problem is reported after this many checks in a row, so that a restart of containerd moves nothing. */
const checksUntilReport = 6;

export const probeFile = "write-probe";

/** A worker without a log has no other sign that the kernel has remounted its disk read-only. */
export async function directoryProblem(directory: string): Promise<string | undefined> {
  try {
    // access(2) misses ext4's `emergency_ro`. Once the file exists, opening it writes nothing.
    await (await open(join(directory, probeFile), "a", 0o600)).close();
    return undefined;
  } catch (error) {
    return `the directory of pods is not writable: ${(error as Error).message}`;
  }
}

/** Why a node cannot start pods. */
export interface NotReady {
  readonly message: string;
  /** Set if the node's other runtimes work. */
  readonly runtime?: string | undefined;
}

/** Reports a lasting problem that keeps the node from starting pods, and undefined at its end. Runs until the signal aborts. */
export async function watchReadiness(
  check: () => Promise<NotReady | undefined>,
  report: (problem: NotReady | undefined) => void,
  context: TaskContext,
): Promise<void> {
  let reported: NotReady | undefined;
  let failures = 0;
  for (; !context.signal.aborted; await sleepAligned(pollMs, context)) {
    const problem = await check();
    if (context.signal.aborted) return;
    if (problem === undefined && reported !== undefined) {
      context.logger.info("the node can start pods again");
      reported = undefined;
      report(undefined);
    }
    // A new message alone is not reported: those of runtimes have a new id at each attempt.
    const isNew = problem !== undefined && (reported === undefined || reported.runtime !== problem.runtime);
    failures = isNew ? failures + 1 : 0;
    if (problem === undefined || failures < checksUntilReport) continue;
    context.logger.error("the node cannot start pods", { reason: problem.message });
    failures = 0;
    reported = problem;
    report(problem);
  }
}
