/** Tells the pods, Secrets and ConfigMaps that a face keeps in a namespace from those of the namespace's users. */
import { processAnnotation, workerAnnotation } from "../../contract/pod-marks.ts";
import { containersOf } from "../../helpers/pods.ts";
import type { ObjectMeta } from "../../types/meta.ts";
import type { PodSpec } from "../../types/pod.ts";
import { isolationAnnotation } from "../agent/isolation.ts";
import { referencedSources } from "../agent/volume-files.ts";
import { refusalAnnotation } from "./gate.ts";

type Marked = Partial<Pick<ObjectMeta, "labels" | "annotations" | "ownerReferences">>;

const facePrefix = /^(nomad|supervisor|systemd)\.revoada\.dev\//;
const reservedNames: readonly (readonly [kind: string, prefix: string, face: string])[] = [
  ["Secret", "nomad-variable.", "nomad"],
  ["Secret", "nomad-token.", "nomad"],
  ["ConfigMap", "systemd-shim-", "systemd"],
];

/** The built-in face whose API group prefixes an `apiVersion`, a label or an annotation. */
export function faceOfPrefix(text: string): string | undefined {
  return facePrefix.exec(text)?.[1];
}

/** The face whose program a pod runs; undefined for a Kubernetes pod. */
export function faceOfPod({ metadata }: { readonly metadata: Marked }): string | undefined {
  const [owning] = (metadata.ownerReferences ?? []).flatMap(({ apiVersion }) => faceOfPrefix(apiVersion) ?? []);
  return metadata.annotations?.[workerAnnotation] ?? owning;
}

/** The face for which the name of a core Secret or ConfigMap is reserved. */
export function faceOfName(kind: string, name: string): string | undefined {
  return reservedNames.find(([reserved, prefix]) => kind === reserved && name.startsWith(prefix))?.[2];
}

/** The annotations, labels and owners of a pod that only a face may set: the value of each by its description. */
export function faceMarksOf({ labels, annotations, ownerReferences }: Marked = {}): ReadonlyMap<string, string> {
  const entries = (type: string, values: Marked["labels"]): (readonly [string, string])[] =>
    Object.entries(values ?? {})
      .filter(
        ([key]) => [workerAnnotation, refusalAnnotation, isolationAnnotation].includes(key) || facePrefix.test(key),
      )
      .map(([key, value]) => [`the ${type} ${key}`, value]);
  const owners = (ownerReferences ?? [])
    .filter(({ apiVersion }) => facePrefix.test(apiVersion))
    .map(({ kind, name, uid, controller }) => [`the owner ${kind} ${name}`, `${uid} ${controller}`] as const);
  return new Map([...entries("annotation", annotations), ...entries("label", labels), ...owners]);
}

/** The annotation takes precedence on the node, so it must not contradict the ids that admission sees. */
function identityConflict(annotations: Marked["annotations"], spec: PodSpec): string | undefined {
  let options: { readonly user?: unknown; readonly group?: unknown } | null;
  try {
    options = JSON.parse(annotations?.[processAnnotation] ?? "null") as typeof options;
  } catch {
    // The node reports it, and starts nothing.
    return undefined;
  }
  for (const container of containersOf({ spec })) {
    const { runAsUser, runAsGroup } = { ...spec.securityContext, ...container.securityContext };
    const conflict = (field: string): string =>
      `the annotation ${processAnnotation} would replace ${field} of container "${container.name}": set only one of them`;
    if (options?.user !== undefined && runAsUser !== undefined && options.user !== String(runAsUser))
      return conflict("runAsUser");
    if ((options?.group ?? options?.user) !== undefined && runAsGroup !== undefined)
      if (options?.group !== String(runAsGroup)) return conflict("runAsGroup");
  }
  return undefined;
}

/** The reasons why a user may not ask for a pod: it claims to be a face's, reads a face's Secret, or would not run as its spec says. */
export function userPodRefusals(pod: { readonly metadata?: Marked; readonly spec: PodSpec }): readonly string[] {
  const conflict = identityConflict(pod.metadata?.annotations, pod.spec);
  return [
    ...faceMarksOf(pod.metadata)
      .keys()
      .map((mark) => `${mark} is reserved for the pods of other faces`),
    ...[...referencedSources(pod).secrets].flatMap((name) => {
      const face = faceOfName("Secret", name);
      return face === undefined ? [] : `the Secret ${name} belongs to the ${face} face`;
    }),
    ...(conflict === undefined ? [] : [conflict]),
  ];
}
