import { installedUnit } from "../service/install.ts";
import { failed, type Finding, needsRoot, orOk, warning } from "./finding.ts";
import type { Subject } from "./subject.ts";

const readLog = "read its log: journalctl -u revoada";

/** What the node reports about itself. Nothing on a machine that has none yet. */
export function checkNode({ status, isRunning, isRoot }: Subject): readonly Finding[] {
  if (status === undefined) {
    if (isRunning)
      return [isRoot ? failed("the service runs but does not answer", readLog) : needsRoot("ask the node")];
    if (installedUnit() === undefined) return [];
    return [failed("the service does not run", `systemctl start revoada, and ${readLog}`)];
  }
  const { condition, awaits, reason, members, runtimes, faces } = status;
  const problems = [...runtimes, ...faces].flatMap(({ name, error }) =>
    error === undefined || condition === "forming" ? [] : [failed(`${name}: ${error}`, readLog)],
  );
  const isListed = (message: string): boolean =>
    condition !== "forming" && faces.some(({ error, problem }) => error !== undefined && problem === message);
  // The checks of the paths and of the address have their own.
  for (const { subject, message } of status.problems ?? [])
    if (subject !== "network" && subject !== "node-address" && !isListed(message))
      problems.push(warning(message, "revoada health shows when it is repaired"));
  if (condition === "forming")
    problems.push(warning(awaits ?? "the cluster is forming", "run revoada join on the other machines"));
  if (condition === "degraded") problems.push(warning(`degraded: ${reason}`, "revoada health names the cause"));
  if (condition === "no-quorum") problems.push(failed("no quorum", "revoada health says what it is waiting for"));
  for (const { id, name = id, addresses } of members.filter((one) => one.status === "dead" && one.state !== "removed"))
    problems.push(
      warning(
        `${name} does not answer at ${addresses.join(", ")}`,
        `run revoada doctor there; if it is gone for good: revoada node remove ${name} --gone`,
      ),
    );
  return orOk(problems, condition);
}
