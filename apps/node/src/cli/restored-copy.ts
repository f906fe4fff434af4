import type { BackupReport } from "@revoada/backup";
import { renderReport } from "./backup-report.ts";
import type { Invocation } from "./command.ts";
import { show } from "./commands/common.ts";
import { checkApps, exitCodeAfter, renderOutcome } from "./restored-apps.ts";

/** Waits for the apps of a copy, and says what to do with it. `source` names what it was made from, unless that is a backup. */
export async function showCopy(
  invocation: Invocation,
  report: BackupReport,
  timeoutMs: number | undefined,
  source?: string,
): Promise<number | void> {
  const { namespace, look = [], remove } = report.copy ?? {};
  if (invocation.has("dry-run"))
    return show(invocation, report, (paint) =>
      renderReport(`would make the copy ${namespace} from`, report, paint, source),
    );
  const checked = await checkApps(invocation, timeoutMs, (app) => app.namespace === namespace);
  const advice = [
    "It reaches nothing outside itself, and nothing reaches it. To look at it:",
    ...look.map((command) => `  ${command}`),
    "To remove it, with its data:",
    `  ${remove}\n`,
  ];
  show(
    invocation,
    { ...report, ...checked },
    (paint) =>
      renderReport(`made the copy ${namespace} from`, report, paint, source) +
      renderOutcome(checked, paint) +
      advice.join("\n"),
  );
  return exitCodeAfter(invocation, checked);
}
