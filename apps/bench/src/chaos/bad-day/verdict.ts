import { describeFault, type Fault } from "./plan.ts";
import { isJob, replicas, type Start } from "./programs.ts";

export interface InjectedFault extends Fault {
  /** Since the epoch. */
  readonly atMs: number;
  readonly wasSeen: boolean;
  /** From the end of the fault until every node took a write. */
  readonly recoveryMs: number;
}

/** What was observed during a bad day. */
export interface Day {
  readonly plannedFaults: number;
  readonly faults: readonly InjectedFault[];
  readonly starts: readonly Start[];
  readonly jobs: readonly { readonly name: string; readonly hasSucceeded: boolean }[];
  readonly acknowledgedRows: readonly number[];
  readonly storedRows: readonly number[];
}

/** Findings fail the scenario; the report does not. */
export function judgeDay(day: Day): { readonly findings: readonly string[]; readonly report: readonly string[] } {
  const { plannedFaults, faults, starts, jobs, acknowledgedRows, storedRows } = day;
  const startsOf = (name: string): readonly Start[] => starts.filter(({ program }) => program === name);
  const restartsOf = (name: keyof typeof replicas): readonly Start[] => startsOf(name).slice(replicas[name]);
  const nameOf = (fault: InjectedFault): string => `fault ${faults.indexOf(fault) + 1} (${describeFault(fault)})`;
  const when = ({ node, atMs }: Start): string => {
    const fault = faults.findLast((one) => one.atMs <= atMs);
    if (fault === undefined) return `on ${node}, before the first fault`;
    return `on ${node}, ${((atMs - fault.atMs) / 1000).toFixed(1)} s after the start of ${nameOf(fault)}`;
  };
  const startedJobs = [...new Set(starts.map(({ program }) => program).filter(isJob))];
  const reruns = startedJobs.flatMap((name) => startsOf(name).slice(1));
  const unfinished = jobs.filter(({ name, hasSucceeded }) => !hasSucceeded || startsOf(name).length === 0);
  const lost = [...new Set(acknowledgedRows).difference(new Set(storedRows))];
  const unseen = faults.filter(({ wasSeen }) => !wasSeen);
  const slowest = faults.toSorted((a, b) => b.recoveryMs - a.recoveryMs)[0];
  return {
    findings: [
      ...restartsOf("postgres").map((start) => `PostgreSQL was restarted ${when(start)}`),
      ...reruns.map((start) => `${start.program} ran again ${when(start)}`),
      ...unfinished.map(({ name }) => `${name} did not succeed`),
      ...(lost.length > 0 ? [`${lost.length} acknowledged rows are lost, the first is ${lost[0]}`] : []),
      ...unseen.map((fault) => `${nameOf(fault)} was not seen to happen`),
      ...(faults.length < plannedFaults ? [`only ${faults.length} of ${plannedFaults} faults were injected`] : []),
      ...(acknowledgedRows.length === 0 ? ["no row was acknowledged"] : []),
      ...(jobs.length === 0 ? ["no Job was created"] : []),
    ],
    report: [
      `faults: ${faults.length - unseen.length} of ${plannedFaults} seen to happen`,
      ...(slowest === undefined
        ? []
        : [`slowest recovery: ${(slowest.recoveryMs / 1000).toFixed(1)} s, after ${nameOf(slowest)}`]),
      `PostgreSQL: ${restartsOf("postgres").length} restarts, ${acknowledgedRows.length} rows acknowledged, ${lost.length} lost`,
      `Jobs: ${startedJobs.length} started, ${unfinished.length} without success, ${reruns.length} second runs`,
      `Deployment of ${replicas.deployment} pods: ${restartsOf("deployment").length} restarts`,
      ...restartsOf("deployment").map((start) => `  ${when(start)}`),
      `movable singleton: ${restartsOf("singleton").length} restarts`,
      ...restartsOf("singleton").map((start) => `  ${when(start)}`),
    ],
  };
}
