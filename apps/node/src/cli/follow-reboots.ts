/** Prints the steps of a run of reboots while it lasts. */
import { FabricError, isFabricError } from "@revoada/fabric";
import type { RunReport } from "@revoada/reboot";
import { rebootStatus } from "@revoada/reboot/internal";
import type { Invocation } from "./command.ts";
import { outputOf, pause, withNode } from "./commands/common.ts";
import { oneLine } from "./output.ts";

const pollMs = 500;

export function logLine({ atMs, text }: RunReport["log"][number]): string {
  return `${new Date(atMs).toTimeString().slice(0, 8)}  ${oneLine(text)}\n`;
}

/** Each call has its own connection, because this daemon may be among those that reboot. */
async function readRun(invocation: Invocation): Promise<RunReport | undefined> {
  const { signal } = invocation.io;
  const report = await withNode(invocation, ({ control }) =>
    rebootStatus.call(control, { isFollowing: true }, { signal }),
  );
  return report.run;
}

/** Resolves with the run once it has ended. `printed` is the number of the last line that the user has seen. */
export async function followRun(invocation: Invocation, first: RunReport, printed = 0): Promise<RunReport> {
  const { stdout, stderr, signal } = invocation.io;
  const output = outputOf(invocation) === undefined ? stdout : stderr;
  let run = first;
  let seen = printed;
  let doing: string | undefined;
  let answeredMs = performance.now();
  for (;;) {
    for (const line of run.log) if (line.number > seen) output.write(logLine(line));
    seen = Math.max(seen, run.log.at(-1)?.number ?? 0);
    if (run.state !== "running") return run;
    if (run.doing !== undefined && run.doing !== doing) output.write(`          ${oneLine(run.doing)}\n`);
    doing = run.doing;
    await pause(pollMs, signal);
    let next: RunReport | undefined;
    try {
      next = await readRun(invocation);
      answeredMs = performance.now();
    } catch (error) {
      // The daemon, or the quorum, is away for a reboot.
      if (signal.aborted || !isFabricError(error) || performance.now() - answeredMs > 2 * run.timeoutMs) throw error;
      continue;
    }
    if (next?.id === run.id) run = next;
    // A replica that has just started may be behind.
    else if (next === undefined || next.startedMs > run.startedMs)
      throw new FabricError(
        "REBOOT_STOPPED",
        "the run was replaced by a restore or another run: see revoada reboot status",
      );
  }
}
