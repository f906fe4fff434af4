/** Stops and starts a workload as the cluster has it, without the project's files. */
import { type Deployment, endingsOf, type Job, restoredDigestsOf } from "@revoada/workload/internal/objects";
import { projectLabel, serviceLabel } from "../../names.ts";
import { isScheduled } from "../../pod/schedule.ts";
import type { ProjectApi } from "../api/project-api.ts";
import type { Step } from "./rollout.ts";
import { needsStart } from "./service-state.ts";
import { deletePods, stopServices } from "./stop.ts";
import { pinned } from "./template-additions.ts";
import {
  containersIn,
  currentEndings,
  digestOf,
  isJob,
  type LiveWorkload,
  replicasAnnotation,
  runningReplicasOf,
  serviceOf,
  type Workload,
} from "./workloads.ts";

/** The labels that the API gives the pods of a Job. */
const jobLabel = /^(batch\.kubernetes\.io\/)?(controller-uid|job-name)$/;
const forgetMs = 30_000;

function scale(api: ProjectApi, live: Deployment, replicas: number): Promise<void> {
  const annotations = { [replicasAnnotation]: String(runningReplicasOf(live)) };
  const metadata = { name: live.metadata.name, annotations };
  const fields = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { replicas } };
  return api.amend(fields);
}

/** The state is in the workload, so it outlasts a failover and is in every backup. */
export function stopWorkload(api: ProjectApi, live: Workload): Promise<void> {
  if (!isJob(live)) return scale(api, live, 0);
  const fields = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: live.metadata.name },
    spec: { suspend: true },
  };
  return api.amend(fields);
}

/** A Job runs once, so another takes its place. */
function copyOf({ metadata, spec }: Job): Job {
  const { selector: _selector, suspend: _suspend, template, ...kept } = spec;
  const { name, labels = {}, annotations = {} } = metadata;
  const ownLabels = Object.entries(labels).filter(([key]) => key === projectLabel || key === serviceLabel);
  const podLabels = Object.entries(template.metadata?.labels ?? {}).filter(([key]) => !jobLabel.test(key));
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, labels: Object.fromEntries(ownLabels), annotations },
    spec: {
      ...kept,
      template: { ...template, metadata: { ...template.metadata, labels: Object.fromEntries(podLabels) } },
    },
  };
}

/** Under Docker, the same container would start again. A Job that takes the place of another can have its bytes only by their digest. */
function withOwnImages({ workload, pods, oldPods }: LiveWorkload): Workload {
  const restored = restoredDigestsOf(workload);
  return containersIn(workload).reduce((job, container) => {
    const { name, image = "" } = container;
    // A later `up` keeps the digest until the next pull, which never comes for an image that is loaded into the nodes.
    const runs = container.imagePullPolicy === "Never" ? [] : [...pods, ...oldPods];
    const digest = restored.get(name) ?? runs.map((pod) => digestOf(pod, name)).find(Boolean);
    return digest?.startsWith("@") && !image.includes("@") ? pinned(job, container, image + digest) : job;
  }, workload);
}

async function replaceJob(api: ProjectApi, live: LiveWorkload, graceSeconds: number | undefined): Promise<void> {
  const job = withOwnImages(live);
  try {
    await stopServices(api, [live], graceSeconds);
  } catch (error) {
    // Without the files, nothing could bring the Job back. Stopped, it cannot overlap the old pod.
    const { spec, ...copy } = copyOf(job);
    await api.uninterrupted().apply({ ...copy, spec: { ...spec, suspend: true } });
    throw error;
  }
  await api.uninterrupted().apply(copyOf(job));
}

/** A new template would start it too, but would not keep its images. */
async function forgetEndings(api: ProjectApi, live: Deployment): Promise<void> {
  await scale(api, live, 0);
  await api.waitFor(`the cluster to reset ${serviceOf(live)}`, forgetMs, async () => {
    const present = await api.get("Deployment", live.metadata.name);
    return present === undefined || endingsOf(present).length === 0;
  });
}

async function renew(api: ProjectApi, live: LiveWorkload, graceSeconds: number | undefined): Promise<void> {
  const { workload, pods, oldPods } = live;
  if (isJob(workload)) return replaceJob(api, live, graceSeconds);
  if (!needsStart(workload)) return deletePods(api, [...pods, ...oldPods], graceSeconds);
  if (currentEndings(workload).length > 0) await forgetEndings(api.uninterrupted(), workload);
  return scale(api.uninterrupted(), workload, runningReplicasOf(workload));
}

/** Starts a service, unless it runs. */
export function startStep(live: LiveWorkload): Step {
  const isChanged = needsStart(live.workload);
  return { ...restartStep(live, undefined), isChanged, isStart: isChanged };
}

export function restartStep(live: LiveWorkload, graceSeconds: number | undefined): Step {
  return { workload: live.workload, live, isChanged: true, start: (api) => renew(api, live, graceSeconds) };
}

function stopped(workload: Workload): Workload {
  if (isJob(workload)) return { ...workload, spec: { ...workload.spec, suspend: true } };
  return { ...workload, spec: { ...workload.spec, replicas: 0 } };
}

/** The steps of `up --no-start`. */
export function withoutStarts(steps: readonly Step[]): readonly Step[] {
  return steps
    .filter(({ isStart }) => !isStart)
    .map((step) =>
      step.isChanged && !isScheduled(step.workload) ? { ...step, workload: stopped(step.workload) } : step,
    );
}
