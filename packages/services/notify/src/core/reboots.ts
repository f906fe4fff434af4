/** What an ordered reboot explains, and the message for a run that has stopped. */
import type { Reboots } from "@revoada/fabric";
import type { Draft } from "./message.ts";
import type { NodeProblem } from "./problems.ts";
import { mentions } from "./same-cause.ts";

/** The subjects of the problems that the absence of a machine causes on the others. */
const subjects = new Set(["address", "network", "path", "pods", "standby"]);

/** True for a problem that the reboot of this machine explains. */
export function isOfReboot(problem: NodeProblem, node: string): boolean {
  if (problem.subject === "cluster") return /^1 of \d+ voters is down/.test(problem.message);
  return subjects.has(problem.subject) && mentions(problem, node);
}

/** The stop has a message of its own, which does not wait for five minutes. */
export function isStop({ subject, message }: NodeProblem): boolean {
  return subject === "reboot" && message.startsWith("the reboots have stopped");
}

export function stopDraft({ reason }: NonNullable<ReturnType<Reboots["stopped"]>>): Draft {
  return {
    event: "problem",
    severity: "critical",
    title: `the reboots have stopped: ${reason.split(": ")[0]}`,
    lines: [reason, "No other machine is rebooted until that is resolved."],
    action: "For the steps, run: revoada reboot status",
  };
}
