/** What is not whole again. Each line completes "waiting for …". */
import { appsKey, replicasOf } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { reportsKey, type VolumeRecord } from "@revoada/standby/internal";
import { logVoters, unableVoters } from "@revoada/what-if/internal/voters";
import { sessionKey } from "@revoada/workload/conventions";
import { conditionOf, workloadKeys } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { isTask, programName } from "./groups.ts";
import { answers, faultOf, ownerKey, type Whole } from "./layout.ts";
import type { Step } from "./step.ts";

async function missingNodes({ nodes, state, catalog, signal }: Step, before: Whole): Promise<readonly string[]> {
  const keys = privateCatalog(catalog, workloadKeys);
  const lines: string[] = [];
  for (const { name, isAlive } of nodes.list()) {
    const noted = before.nodes[name];
    const ready = conditionOf(state.node(name)?.status?.conditions, "Ready");
    if (noted !== undefined && !isAlive) lines.push(`node ${name} to answer`);
    else if (noted?.isReady !== true) continue;
    else if (ready?.status !== "True") lines.push(`node ${name} to be ready: ${ready?.message ?? "it has no Node"}`);
    // A node takes its session after a linearizable read, for which its replica has to catch up.
    else if ((await keys.get(sessionKey(name), { signal })) === undefined) lines.push(`node ${name} to catch up`);
  }
  return lines;
}

async function missingVotes(step: Step, before: Whole): Promise<readonly string[]> {
  const members = step.nodes.list();
  const voters = replicasOf(step.nodes.formation(), "voter");
  if (voters.length < before.voters) return [`${before.voters} voters, of which the cluster has ${voters.length}`];
  const isApplied = logVoters(step.cluster).every(
    (set) => set.length === voters.length && set.every((id) => voters.includes(id)),
  );
  if (!isApplied) return ["the change of the voters to end"];
  const unable = await unableVoters(step);
  return members
    .filter(({ id, name }) => unable.has(id) && before.nodes[name] !== undefined)
    .map(({ id, name }) => `the vote of node ${name}, which ${unable.get(id)}`);
}

/** The record's problems are some seconds old, and allow a copy that has not been updated since its node went down. */
async function missingCopies(step: Step, record: VolumeRecord): Promise<readonly string[]> {
  const { claim, standbys, since, final } = record;
  const name = `${claim.namespace}/${claim.name}`;
  const nodes = standbys.map(({ node }) => node);
  const reports = await step.service(reportsKey)?.(nodes, record);
  const behind = standbys.filter(({ node, snapshot }) => {
    const report = reports?.get(node);
    if (report === undefined) return reports !== undefined;
    return (
      !(snapshot !== undefined && snapshot === final) && (report.copy?.since !== since || report.ageMs === undefined)
    );
  });
  if (standbys.length - behind.length < record.settings.copies && behind.length > 0)
    return behind.map(({ node }) => `the copy of ${name} on node ${node} to catch up`);
  const fault = faultOf(record);
  return fault === undefined ? [] : [`the volume ${name}: ${fault}`];
}

/** The pods that are not ready, of the workloads whose pods all were. */
export function unreadyPods({ state }: Step, before: Whole): readonly Pod[] {
  return state
    .activePods()
    .filter((pod) => !isPodReady(pod) && before.homes[ownerKey(pod)] !== undefined && !isTask(state, pod));
}

export function describeUnready({ state }: Step, pod: Pod): string {
  const { nodeName } = pod.spec;
  const name = `pod ${pod.metadata.name} of ${programName(state, pod)}`;
  return nodeName ? `${name} to be ready on node ${nodeName}` : `a node for ${name}`;
}

async function missingApps(step: Step, before: Whole): Promise<readonly string[]> {
  if (before.apps.length === 0) return [];
  const report = await step.service(appsKey)?.report({ ask: before.apps });
  if (report?.unknown !== undefined) return [`the states of the apps: ${report.unknown}`];
  const wanted = new Set(before.apps);
  return (report?.apps ?? [])
    .filter((app) => wanted.has(app.id) && !answers(app) && app.state !== "stopped")
    .map(({ name, fault }) => `app ${name} to answer${fault === undefined ? "" : `: ${fault.message}`}`);
}

/** Stops at the first kind of thing that is missing, since the others follow from it. So apps are asked only when they should answer. */
export async function whatIsMissing(step: Step, before: Whole): Promise<readonly string[]> {
  const volumes = step.state.volumes().filter(({ id, isDeleted }) => !isDeleted && before.volumes.includes(id));
  const looks = [
    () => missingNodes(step, before),
    () => missingVotes(step, before),
    async () => [
      ...(await Promise.all(volumes.map((record) => missingCopies(step, record)))).flat(),
      ...unreadyPods(step, before).map((pod) => describeUnready(step, pod)),
    ],
    () => missingApps(step, before),
  ];
  for (const look of looks) {
    const lines = await look();
    if (lines.length > 0) return lines;
  }
  return [];
}
