/** What was whole before a reboot, and where it ran. */
import { type App, appsKey, replicasOf } from "@revoada/fabric";
import type { VolumeRecord } from "@revoada/standby/internal";
import { sleepOrThrow } from "@revoada/utils";
import { controllerOf, isConditionTrue } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { appsOn } from "./groups.ts";
import type { Step } from "./step.ts";

const askAgainMs = 1_000;

/** The content of a `Layout`. */
export type Whole = {
  readonly voters: number;
  /** By the name of each node that was alive. */
  readonly nodes: Readonly<Record<string, { readonly isReady: boolean; readonly apps: number }>>;
  /** By {@link ownerKey}, the nodes of the workloads whose pods were all ready. */
  readonly homes: Readonly<Record<string, readonly string[]>>;
  /** The ids of the standby volumes that had all their copies. */
  readonly volumes: readonly string[];
  /** The ids of the apps that answered. */
  readonly apps: readonly string[];
};

/** Short, since a layout has one for each workload. */
export function ownerKey(pod: Pod): string {
  return (controllerOf(pod)?.uid ?? pod.metadata.uid ?? "").slice(-12);
}

export function faultOf({ problems }: VolumeRecord): string | undefined {
  return problems.find(({ failsHealth }) => failsHealth)?.message;
}

export function answers({ state }: App): boolean {
  return state === "up" || state === "running" || state === "failing";
}

/** Waits while the states are not known, or a run would wait for no app. */
async function answeringApps(step: Step): Promise<readonly string[]> {
  const checks = step.service(appsKey);
  if (checks === undefined) return [];
  for (; ; await sleepOrThrow(askAgainMs, step)) {
    const { apps, unknown } = await checks.report({ ask: "all" });
    if (unknown === undefined) return apps.filter(answers).map(({ id }) => id);
    step.report(`waiting for the states of the apps: ${unknown}`);
  }
}

export async function noteWhole(step: Step): Promise<Whole> {
  const { state } = step;
  const apps = await answeringApps(step);
  const nodes = state.liveNodes().map(({ metadata: { name }, status }) => {
    return [name, { isReady: isConditionTrue(status?.conditions, "Ready"), apps: appsOn(state, name).length }] as const;
  });
  const homes = [...Map.groupBy(state.activePods(), ownerKey)]
    .filter(([, pods]) => pods.every(isPodReady))
    .map(([key, pods]) => [key, [...new Set(pods.map(({ spec }) => spec.nodeName ?? ""))]] as const);
  return {
    voters: replicasOf(step.nodes.formation(), "voter").length,
    nodes: Object.fromEntries(nodes),
    homes: Object.fromEntries(homes),
    volumes: state.volumes().flatMap((record) => (faultOf(record) === undefined ? record.id : [])),
    apps,
  };
}
