import { open } from "node:fs/promises";
import { join } from "node:path";
import { sleepAligned } from "@revoada/fabric/util";
import { type TaskContext } from "@revoada/workload/controller";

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

/** Reports a lasting problem that keeps the node from starting pods, and an empty message at its end. Runs until the signal aborts. */
export async function watchReadiness(
  check: () => Promise<string | undefined>,
  report: (message: string) => void,
  context: TaskContext,
): Promise<void> {
  for (let failures = 0; !context.signal.aborted; await sleepAligned(pollMs, context)) {
    const problem = await check();
    if (context.signal.aborted) return;
    if (problem === undefined && failures >= checksUntilReport) {
      context.logger.info("the node can start pods again");
      report("");
    }
    failures = problem === undefined ? 0 : failures + 1;
    if (problem !== undefined && failures === checksUntilReport) {
      context.logger.error("the node cannot start pods", { reason: problem });
      report(problem);
    }
  }
}
