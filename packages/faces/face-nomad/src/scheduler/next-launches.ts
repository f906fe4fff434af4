// Where the next launches of periodic jobs could run.
import type { ScheduledRun } from "@revoada/workload/internal";
import type { Pod } from "@revoada/workload/objects";
import { own } from "../decode.ts";
import type { TaskGroup } from "../job/types.ts";
import { isClaim } from "../job/volumes.ts";
import { objectName } from "../names.ts";
import type { Job } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { isInScope, isSchedulable, mismatch, taintAgainst } from "./placement.ts";
import { claimVolumes } from "./pods.ts";

function nextLaunch(state: State, job: Job, group: TaskGroup): ScheduledRun {
  const { Namespace: namespace, ID } = job;
  // Claims tie it to no node here: a standby volume moves, and the prediction knows which volumes stay down.
  const nodes = state
    .all("nodes")
    .filter((node) => isSchedulable(node) && isInScope(job, node))
    .filter((node) => (mismatch(job, group, node) ?? taintAgainst(group, node)) === undefined);
  const hostVolumes = Object.entries(group.Volumes).flatMap(([name, request]) => {
    const path = isClaim(request) ? undefined : own(nodes[0]?.HostVolumes ?? {}, request.Source)?.Path;
    return path === undefined ? [] : { name, hostPath: { path } };
  });
  const pod: Pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: objectName(ID), namespace },
    spec: { containers: [], volumes: [...claimVolumes(group, 0), ...hostVolumes] },
  };
  return {
    kind: "NomadJob",
    name: `${objectName(ID)}/${objectName(group.Name)}`,
    programs: [`${namespace}/${ID}`],
    pod,
    nodes: nodes.map(({ Name }) => Name),
  };
}

export function nextLaunches(state: State): readonly ScheduledRun[] {
  return state
    .all("jobs")
    .filter(({ Periodic, Stop }) => Periodic?.Enabled === true && !Stop)
    .flatMap((job) => job.TaskGroups.filter(({ Count }) => Count > 0).map((group) => nextLaunch(state, job, group)));
}
