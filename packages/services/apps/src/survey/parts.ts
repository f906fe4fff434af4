/** Finds the programs that are meant to keep running or to run again. */
import type { CatalogObject } from "@revoada/fabric";
import {
  at,
  type Cache,
  labelsOf,
  listAt,
  ownerOf,
  type ProgramName,
  type StoredProgram,
  textAt,
} from "@revoada/workload/internal/objects";
import { readDeclared, readInstance } from "@revoada/workload/internal/programs";
import { faceHealthOf } from "./face-health.ts";
import { healthOf } from "./health.ts";
import type { Part } from "./part.ts";
import { isReady, type Pod, type Subject } from "./subject.ts";

/** Those that `@revoada/compose` sets. */
export const projectLabel = "compose.revoada.dev/project";
const serviceLabel = "compose.revoada.dev/service";
const launchSuffix = /\/periodic-\d+$/;
const maxListedPods = 20;

export interface Surroundings {
  readonly cache: Cache;
  /** The names of the machines that do not answer. */
  readonly lost: ReadonlySet<string>;
  /** Lets other work run, if enough was done since the last time. */
  readonly pause: () => Promise<void> | undefined;
}

const distinct = (texts: readonly string[]): readonly string[] => [...new Set(texts)].filter(Boolean).toSorted();
const createdMsOf = (object: unknown): number => Date.parse(textAt(object, "metadata", "creationTimestamp"));

/** Work that runs once, by hand, is its starter's to watch. */
function isLasting({ row }: StoredProgram): boolean {
  if (row.face === "systemd") return row.name.endsWith(".service");
  if (row.face === "nomad") return !["batch", "sysbatch"].includes(row.labels["type"] ?? "");
  return row.kind !== "Job" || projectLabel in row.labels;
}

/** Compose names an Ingress after its service, and declares only the ports that it publishes. */
function isVisited({ namespace, name }: ProgramName, object: unknown, cache: Cache): boolean {
  const containers = listAt(object, "spec", "template", "spec", "containers");
  const ingress = cache.get({ group: "networking.k8s.io", kind: "Ingress", namespace, name });
  return ingress !== undefined || containers.some((container) => listAt(container, "ports").length > 0);
}

function claimsIn(spec: unknown): readonly string[] {
  return listAt(spec, "volumes").map((volume) => textAt(volume, "persistentVolumeClaim", "claimName"));
}

function partOf({ id, face, kind, namespace, name }: ProgramName, subject: Subject): Part {
  const { object, label, pods } = subject;
  const active = pods.filter(({ row }) => !row.isFinished);
  const template = at(object, "spec", "template") ?? at(object, "spec", "jobTemplate", "spec", "template");
  const specs = [at(template, "spec"), ...active.map(({ value }) => at(value, "spec"))];
  const claimNamespace = namespace || textAt(active[0]?.value, "metadata", "namespace") || "default";
  const health = faceHealthOf(subject) ?? healthOf(subject);
  return {
    ...health,
    id,
    program: { face, kind, namespace, name, pods: active.slice(0, maxListedPods).map(({ row }) => row.id) },
    label,
    isJob:
      ["Job", "CronJob"].includes(kind) || subject.launches.length > 0 || subject.hasTimer || health.isDone === true,
    changedMs: pods.reduce((latest, pod) => Math.max(latest, changedMsOf(pod)), 0),
    createdMs: createdMsOf(object ?? pods[0]?.value) || Infinity,
    labels: labelsOf(template ?? active[0]?.value),
    nodes: distinct(active.map(({ row }) => row.node)),
    claims: distinct(specs.flatMap(claimsIn)).map((claim) => `${claimNamespace}/${claim}`),
    readyPods: active.filter(isReady).map(({ row: { id: pod, node, address } }) => ({ id: pod, node, address })),
  };
}

async function podsByProgram({ cache, lost, pause }: Surroundings): Promise<ReadonlyMap<string, readonly Pod[]>> {
  const groups = new Map<string, Pod[]>();
  for (const pod of cache.list({ group: "", kind: "Pod" })) {
    const { row } = readInstance(pod, cache);
    const group = groups.get(row.program.id) ?? [];
    group.push({ row, value: pod.value, isLost: lost.has(row.node) });
    groups.set(row.program.id, group);
    await pause();
  }
  return groups;
}

function changedMsOf({ value, isLost }: Pod): number {
  const stopMs = Date.parse(textAt(value, "metadata", "deletionTimestamp"));
  const graceMs = 1000 * Number(at(value, "metadata", "deletionGracePeriodSeconds") ?? 0);
  return (!isLost && stopMs - graceMs) || createdMsOf(value) || 0;
}

export async function readParts(surroundings: Surroundings): Promise<readonly Part[]> {
  const { cache, pause } = surroundings;
  const groups = await podsByProgram(surroundings);
  const keyOf = ({ ref, value }: CatalogObject): string =>
    `${ownerOf(value).kind}/${ref.namespace}/${ownerOf(value).name}`;
  const jobs = Map.groupBy(cache.list({ group: "batch", kind: "Job" }), keyOf);
  const declared = readDeclared(cache);
  const parts: Part[] = [];
  const children = Map.groupBy(
    declared.map(({ row }) => row).filter(({ face, name }) => face === "nomad" && launchSuffix.test(name)),
    ({ id }) => id.replace(launchSuffix, ""),
  );
  const timers = declared.filter(
    ({ row }) => row.face === "systemd" && row.name.endsWith(".timer") && row.tone === "good",
  );
  const timed = new Set(timers.map(({ row }) => row.id.replace(/timer$/, "service")));
  for (const { row, ref } of declared.filter((one) => isLasting(one) || children.has(one.row.id))) {
    const object = cache.get(ref)?.value;
    if (textAt(object, "metadata", "deletionTimestamp") !== "") continue;
    const own = jobs.get(`${row.kind}/${row.namespace}/${row.name}`)?.map(({ value }) => value) ?? [];
    const label = row.labels[serviceLabel] ?? row.name;
    parts.push(
      partOf(row, {
        row,
        object,
        label,
        pods: groups.get(row.id) ?? [],
        jobs: own,
        launches: children.get(row.id) ?? [],
        hasTimer: timed.has(row.id),
        isVisited: isVisited(row, object, cache),
      }),
    );
    await pause();
  }
  const ids = new Set(declared.map(({ row }) => row.id));
  // The pods of a Deployment that was deleted are on their way out.
  const isOwnerless = ({ row, value }: Pod): boolean =>
    row.program.face === "kubernetes" &&
    !["Deployment", "StatefulSet", "DaemonSet"].includes(row.program.kind) &&
    !row.isFinished &&
    (at(value, "spec", "restartPolicy") ?? "Always") === "Always" &&
    textAt(value, "metadata", "deletionTimestamp") === "";
  for (const [id, all] of groups) {
    const pods = ids.has(id) ? [] : all.filter(isOwnerless);
    const program = pods[0]?.row.program;
    if (program === undefined) continue;
    parts.push(
      partOf(program, {
        row: undefined,
        object: undefined,
        label: program.name,
        pods,
        jobs: [],
        launches: [],
        hasTimer: false,
      }),
    );
    await pause();
  }
  return parts;
}
