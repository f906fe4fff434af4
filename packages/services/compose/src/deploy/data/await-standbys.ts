/** Waits for the standbys of a project's claims. A Job completes only once they have all earlier writes, so one without work stands for those. */
import { FabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { lostJobsAnnotation, writesCopiedCondition } from "@revoada/workload/internal/agent";
import {
  conditionOf,
  isConditionTrue,
  type Job,
  lostWritesAnnotation,
  noCopyAnnotation,
  type PersistentVolumeClaim,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { isLocal } from "../../storage/claims.ts";
import { warn } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { helperMetadata, idleContainer, removeHelper } from "../cluster/helper-pods.ts";

/** The cluster gives up on a standby sooner. */
const waitMs = 50_000;

function emptyJob(purpose: string): Job {
  const containers = [{ ...idleContainer, name: "none", image: "none" }];
  const template = { spec: { restartPolicy: "Never", containers } } as const;
  // It also goes if this command is killed.
  const spec = { completions: 0, ttlSecondsAfterFinished: 60, template };
  return { apiVersion: "batch/v1", kind: "Job", metadata: helperMetadata(purpose), spec };
}

function isLost({ metadata }: Job): boolean {
  return metadata.annotations?.[lostWritesAnnotation] !== undefined;
}

async function outcomeOf(api: ProjectApi, job: Job): Promise<Job> {
  await api.apply(job);
  return api.waitFor("the standbys", waitMs, async () => {
    const live = await api.get<Job>("Job", job.metadata.name);
    return live !== undefined && (isLost(live) || isConditionTrue(live.status?.conditions, "Complete")) && live;
  });
}

/** Warns if a standby cannot be had. Rejects with `COMPOSE_WRITES_LOST` if a failover comes first. `command` names what has written. */
export async function awaitStandbys(
  api: ProjectApi,
  command: "import" | "update" | "up" | "run" | "down" | "undelete" | "discard",
): Promise<void> {
  const claims = await api.list<PersistentVolumeClaim>("PersistentVolumeClaim");
  if (claims.every((claim) => isLocal(claim) || claim.metadata.annotations?.[noCopyAnnotation] !== undefined)) return;
  const job = emptyJob(command);
  const live = await outcomeOf(api, job).catch((error: unknown) => {
    if (!api.caller.signal.aborted)
      warn(api.caller, `cannot tell whether this ${command} is copied: ${messageOf(error)}`);
  });
  await removeHelper(api, job);
  api.caller.signal.throwIfAborted();
  if (live === undefined) return;
  if (isLost(live)) {
    const message = `a failover has lost the last writes of this ${command}. Repeat the command`;
    throw new FabricError("COMPOSE_WRITES_LOST", message, { retryable: true });
  }
  const copied = conditionOf(live.status?.conditions, writesCopiedCondition);
  const advice = command === "import" ? "Keep the original until it is. See" : "See";
  if (copied?.status === "False")
    warn(api.caller, `this ${command} is not copied yet: ${copied.message}. ${advice}: revoada volume ls`);
}

/** The record counts such an import as done. It cannot just be repeated, since the app has started without the data and has written its own. */
export function warnOfLostImports(api: ProjectApi, claims: readonly KubernetesObject[]): void {
  for (const { name, annotations } of claims.map(({ metadata }) => metadata)) {
    if (annotations?.[lostJobsAnnotation]?.includes("revoada-import-") !== true) continue;
    const remedy = "Check the data, and copy what it lacks with revoada compose cp";
    const forget = `kubectl -n ${api.namespace} annotate pvc ${name} ${lostJobsAnnotation}-`;
    warn(api.caller, `a failover may have lost an import into the claim ${name}. ${remedy}. Then run: ${forget}`);
  }
}
