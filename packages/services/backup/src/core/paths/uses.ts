/** Where programs write outside of claims, and what their owners have chosen. */
import {
  containersOf,
  controllerOf,
  hasLabels,
  machinePathsOf,
  type Node,
  type Volume,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, PodSpec } from "@revoada/workload/objects";
import { mountedPlaces } from "../../migrations/project-places.ts";
import type { Choice } from "../choices.ts";
import { textsOf } from "../compose-project.ts";
import { normalName, normalPath } from "../data-names.ts";
import { podSpecOf } from "../omitted.ts";

/** On a pod or a workload: `VOLUME` or `VOLUME/DIRECTORY`, separated by commas. */
export const choiceAnnotations = {
  exclude: "revoada.dev/backup-exclude",
  include: "revoada.dev/backup-include",
} as const;

export interface PathUse {
  readonly namespace: string;
  readonly name: string;
  /** Both are absent for data that no backup can copy. */
  readonly node?: string;
  readonly path?: string;
  /** What such data is. */
  readonly external?: string;
  /** True if a pod has it. Anyone who may edit the namespace can put a path into a template or a record, and no admission sees it there. */
  readonly isAdmitted: boolean;
  /** True if the pod mounts file systems there, which would hang while it is frozen. */
  readonly isServed?: boolean;
}

export interface Uses {
  readonly uses: readonly PathUse[];
  readonly choices: readonly Choice[];
}

export const nfsReason = "an NFS volume; back it up on its server";
export const csiReason = "a CSI volume; back it up in its storage system";

function mountsOf(spec: Partial<PodSpec>, volume: string) {
  const mounts = containersOf({ spec: { containers: [], ...spec } }).flatMap(({ volumeMounts = [] }) => volumeMounts);
  return mounts.filter(({ name }) => name === volume);
}

/** A path without its node. Undefined for a volume that ends with its pod. */
function nameOfVolume(namespace: string, { name, hostPath, nfs, csi, persistentVolumeClaim }: Volume) {
  if (hostPath) return normalPath(hostPath.path);
  if (nfs) return `${nfs.server}:${normalPath(nfs.path)}`;
  if (persistentVolumeClaim) return `${namespace}/${persistentVolumeClaim.claimName}`;
  return csi && `${namespace}/${name}`;
}

function annotatedChoices(object: KubernetesObject, spec: Partial<PodSpec>): readonly Choice[] {
  const { namespace = "default", annotations } = object.metadata;
  const templates = (one: object): readonly (typeof annotations)[] => {
    const { spec: inner } = one as { readonly spec?: Record<"jobTemplate" | "template", KubernetesObject | undefined> };
    const template = inner?.jobTemplate ?? inner?.template;
    return template ? [template.metadata?.annotations, ...templates(template)] : [];
  };
  return (["exclude", "include"] as const).flatMap((value) =>
    [annotations, ...templates(object)]
      .flatMap((one) => one?.[choiceAnnotations[value]]?.split(",") ?? [])
      .flatMap((text) => {
        const [volume, ...below] = normalName(text.trim()).split("/");
        const source = spec.volumes?.find(({ name }) => name === volume);
        const name = source && nameOfVolume(namespace, source);
        return name === undefined ? [] : { namespace, value, name: normalName([name, ...below].join("/")) };
      }),
  );
}

/** The nodes that may have data of a program that has no pod. */
function candidatesFor(spec: Partial<PodSpec>, nodes: readonly Node[]): readonly string[] {
  const named = spec.nodeName ?? spec.nodeSelector?.["kubernetes.io/hostname"];
  if (named !== undefined) return [named];
  return nodes.flatMap(({ metadata }) =>
    hasLabels(metadata.labels ?? {}, spec.nodeSelector ?? {}) ? metadata.name : [],
  );
}

function externalUses(namespace: string, spec: Partial<PodSpec>): readonly PathUse[] {
  return (spec.volumes ?? []).flatMap((volume) => {
    const source = volume.nfs ?? volume.csi;
    const name = nameOfVolume(namespace, volume);
    const mounts = mountsOf(spec, volume.name);
    if (!source || name === undefined || source.readOnly === true || mounts.every(({ readOnly }) => readOnly))
      return [];
    return { namespace, name, external: volume.nfs ? nfsReason : csiReason, isAdmitted: true };
  });
}

/** For objects of the kinds of programs. A workload's paths are on the nodes of its pods. Without pods, they are wherever one could run. */
export function usesOfPrograms(programs: readonly KubernetesObject[], nodes: readonly Node[]): Uses {
  const uses: PathUse[] = [];
  const choices: Choice[] = [];
  const isPod = ({ kind }: KubernetesObject): boolean => kind === "Pod";
  const placed = new Set<string>();
  for (const object of [...programs.filter(isPod), ...programs.filter((one) => !isPod(one))]) {
    const { namespace = "default" } = object.metadata;
    const spec = podSpecOf(object);
    const isAdmitted = isPod(object);
    for (const choice of annotatedChoices(object, spec)) choices.push(choice);
    uses.push(...externalUses(namespace, spec));
    // A pod that waits for a node has written nothing, and its workload speaks for earlier ones.
    if (isAdmitted ? spec.nodeName === undefined : controllerOf(object)?.kind === "CronJob") continue;
    for (const { path: given } of machinePathsOf(spec).filter(({ type, isWritten }) => type === "data" && isWritten)) {
      const path = normalPath(given);
      const candidates = candidatesFor(spec, nodes);
      if (isAdmitted) placed.add(`${namespace} ${path}`);
      else if (candidates.length > 1 && placed.has(`${namespace} ${path}`)) continue;
      const isServed = (spec.volumes ?? [])
        .filter(({ hostPath }) => hostPath !== undefined && normalPath(hostPath.path) === path)
        .some(({ name }) => mountsOf(spec, name).some(({ mountPropagation }) => mountPropagation === "Bidirectional"));
      for (const node of candidates)
        uses.push({ namespace, name: `${node}:${path}`, node, path, isAdmitted, isServed });
    }
  }
  return { uses, choices };
}

/** For the record of a Compose project, which is all that is left of it while it is down. `programs` are those of its namespace. */
export function usesOfProject(record: KubernetesObject, programs: readonly KubernetesObject[]): Uses {
  const { namespace = "default" } = record.metadata;
  const noted = Object.entries(textsOf(record, "backups") ?? {});
  const volumes = programs.flatMap((one) => podSpecOf(one).volumes ?? []);
  const mounted = new Set(volumes.map((volume) => nameOfVolume(namespace, volume)));
  const uses: PathUse[] = [];
  const choices: Choice[] = [];
  for (const [place, value] of noted.length > 0 ? noted : mountedPlaces(record)) {
    const [, type, text = ""] = /^(claim|node|nfs) (.+)$/s.exec(place) ?? [];
    const [, node, path = ""] = /^([^/]+):(\/.*)$/s.exec(normalName(text)) ?? [];
    if (type === undefined || (type === "claim") !== (node === undefined)) continue;
    const name = type === "claim" ? `${namespace}/${normalName(text)}` : `${node}:${path}`;
    if (value === "include" || value === "exclude" || value === "exclude-all") choices.push({ namespace, name, value });
    if (value === "exclude-part") choices.push({ namespace, name, value: "exclude" });
    // Its programs tell better whether they write there.
    const isKnown = noted.length === 0 && mounted.has(type === "node" ? path : name);
    if (node === undefined || isKnown || value === "read" || value === "exclude-part") continue;
    if (type === "nfs") uses.push({ namespace, name, external: nfsReason, isAdmitted: true });
    else if (isDataPath(path)) uses.push({ namespace, name, node, path, isAdmitted: false });
  }
  return { uses, choices };
}

/** False for devices, sockets, and what belongs to the system. */
export function isDataPath(path: string): boolean {
  return machinePathsOf({ volumes: [{ name: "", hostPath: { path } }] })[0]?.type === "data";
}
