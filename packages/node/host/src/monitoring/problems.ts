import type { Metrics, ServiceProblem } from "@revoada/fabric";

/** The problems of services in the answers of `health` and `/healthz`. `backup` is older than the list, and scripts read it. */
export function problemFields(problems: readonly ServiceProblem[]): {
  readonly problems?: readonly ServiceProblem[];
  readonly backup?: string;
} {
  if (problems.length === 0) return {};
  const backup = problems.find(({ subject, failsHealth }) => subject === "backup" && failsHealth);
  return backup === undefined ? { problems } : { problems, backup: backup.message };
}

/** A collector that counts the problems which fail health, by subject. A subject that has recovered reads 0. */
export function problemGauges(read: () => readonly ServiceProblem[]): (page: Metrics) => void {
  const subjects = new Set<string>();
  return (page) => {
    const failing = read().filter(({ failsHealth }) => failsHealth);
    for (const { subject } of failing) subjects.add(subject);
    for (const subject of subjects)
      page.gauge("revoada_health_problems", failing.filter((one) => one.subject === subject).length, { subject });
  };
}
