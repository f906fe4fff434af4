/** What a rollback changes and leaves alone, for people. */
import { podSpecOf } from "@revoada/backup/internal";
import {
  type Deployment,
  endingsOf,
  type HistoryRequestStatus,
  isSame,
  type Job,
  type Volume,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { type Capture, imagesByService } from "./capture.ts";
import { hostsOf } from "./hosts.ts";
import { isFinishedJob, isWorkload, type Objects, type Workload } from "./kinds.ts";
import { isRecord, serviceOf } from "./names.ts";
import type { Plan } from "./plan.ts";
import { changedSettings } from "./settings.ts";

type Changes = NonNullable<HistoryRequestStatus["changes"]>;

/** How many pods it starts. */
export function replicasOf(workload: Workload): number {
  const spec: Partial<Deployment["spec"] & Job["spec"]> = workload.spec;
  const { replicas = 1, parallelism = 1, suspend } = spec;
  if (workload.kind !== "Job") return Math.max(0, replicas - endingsOf(workload).length);
  return suspend === true || isFinishedJob(workload) ? 0 : parallelism;
}

function restOf(workload: Workload): string {
  return isFinishedJob(workload) || endingsOf(workload).length > 0 ? "ended" : "stopped";
}

function actionOf(next: Workload, now: Workload | undefined, newImage: string | undefined): string {
  if (replicasOf(next) === 0) {
    if (now === undefined) return `create, as ${restOf(next)}`;
    return next.metadata.uid === now.metadata.uid && replicasOf(now) === 0 ? "keep" : `set to ${restOf(next)}`;
  }
  if (now === undefined) return "create";
  if (newImage !== undefined) return `recreate with ${newImage.replace(/(@sha\d+:.{12}).*/, "$1")}`;
  if (replicasOf(now) === 0) return "start";
  return isSame(next.spec.template.spec, now.spec.template.spec) ? "restart" : "recreate";
}

function changedHosts(before: Objects, after: Objects): Changes {
  const hostsIn = (objects: Objects) => new Set(objects.filter(({ kind }) => kind === "Ingress").flatMap(hostsOf));
  const lines = (one: Objects, other: Objects, action: string): Changes =>
    Array.from(hostsIn(one).difference(hostsIn(other)), (host) => ({ subject: `host ${host}`, action }));
  return [...lines(after, before, "add"), ...lines(before, after, "remove")];
}

export function changesOf(now: Capture, saved: Capture, { project }: Plan, claim: string | undefined): Changes {
  const byService = (objects: Objects) => new Map(objects.filter(isWorkload).map((one) => [serviceOf(one), one]));
  const before = byService(now.objects);
  const after = byService(project);
  const imagesNow = imagesByService(now);
  const images = imagesByService(saved);
  const settings = changedSettings(now.objects.find(isRecord), project.find(isRecord));
  return [
    ...(claim === undefined ? [] : [{ subject: `claim ${claim}`, action: "bring back its files" }]),
    ...[...before.keys()]
      .filter((name) => !after.has(name))
      .map((name) => ({ subject: `service ${name}`, action: "remove" })),
    ...Array.from(after, ([name, workload]) => ({
      subject: `service ${name}`,
      action: actionOf(workload, before.get(name), images[name] === imagesNow[name] ? undefined : images[name]),
    })),
    ...changedHosts(now.objects, project),
    ...settings.map((path) => ({ subject: `setting ${path}`, action: "set back" })),
  ];
}

function outsideData({ persistentVolumeClaim, nfs, hostPath }: Volume, claim: string | undefined): string | undefined {
  if (nfs) return `the NFS share ${nfs.server}:${nfs.path}`;
  if (hostPath)
    return /^\/(dev|etc\/(localtime|timezone))\b/.test(hostPath.path) ? undefined : `the path ${hostPath.path}`;
  const name = persistentVolumeClaim?.claimName;
  return name === undefined || name === claim ? undefined : `the claim ${name}`;
}

/** The data that stays as it is, and the services that may not come back as they were. */
export function warningsOf(saved: Capture, claim: string | undefined): readonly string[] {
  const workloads = saved.objects.filter(isWorkload);
  const placesOf = (one: KubernetesObject) =>
    (podSpecOf(one).volumes ?? []).flatMap((v) => outsideData(v, claim) ?? []);
  const starting = workloads.filter((one) => replicasOf(one) > 0);
  const unpinned = saved.images
    .filter(({ kind, name }) => starting.some((one) => one.kind === kind && one.metadata.name === name))
    .flatMap(({ containers }) => containers.filter(({ digest }) => digest === undefined));
  return [
    ...Array.from(new Set(workloads.flatMap(placesOf)), (place) => {
      const users = workloads.filter((one) => placesOf(one).includes(place)).map(serviceOf);
      return `${place} of ${users.join(" and ")} is not rolled back, and keeps its present data`;
    }),
    ...starting
      .filter(({ kind }) => kind === "Job")
      .map((one) => `${serviceOf(one)} had not finished then, and runs again`),
    ...unpinned.map(({ name, image }) => `no digest is known for ${name}, so it runs what ${image} names now`),
  ];
}
