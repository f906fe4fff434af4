/** The data that programs keep outside of claims, and that a backup does not hold. */
import { controllerOf, type Volume, workerAnnotation } from "@revoada/workload/internal/objects";
import type { KubernetesObject, PodSpec } from "@revoada/workload/objects";
import { normalPath } from "./data-names.ts";
import { someOf } from "./kinds.ts";

/** A CronJob, or a workload that is scaled to zero, has its data also while it has no pod. */
export const programKinds: readonly string[] = [
  "Pod",
  "ReplicationController",
  "apps/DaemonSet",
  "apps/Deployment",
  "apps/StatefulSet",
  "batch/CronJob",
  "batch/Job",
];

type Spec = Partial<PodSpec> & { readonly template?: Specified; readonly jobTemplate?: Specified };
type Specified = { readonly spec?: Spec };

export function podSpecOf(object: object): Partial<PodSpec> {
  const { spec } = object as Specified;
  const inner = spec?.jobTemplate ?? spec?.template;
  return inner ? podSpecOf(inner) : (spec ?? {});
}

function whyOmitted({ hostPath, nfs, csi }: Volume): string | undefined {
  if (hostPath) return `the hostPath ${hostPath.path}; back it up on its node`;
  if (nfs) return "an NFS volume; back it up on its server";
  return csi && "a CSI volume; back it up in its storage system";
}

/** For a backup that has the `paths` to which programs write, and names their shares itself. */
function whyNoEntry(
  { hostPath }: Volume,
  paths: readonly { readonly path?: string | undefined }[],
): string | undefined {
  if (hostPath === undefined || paths.some(({ path }) => path === normalPath(hostPath.path))) return undefined;
  return `the hostPath ${hostPath.path}, where it keeps no data of its own`;
}

/** The same for a workload and its pods. A ReplicaSet is named after its Deployment. */
function programOf(object: KubernetesObject): string {
  const { namespace = "default", labels } = object.metadata;
  const { kind = object.kind, name = object.metadata.name } = controllerOf(object) ?? {};
  const suffix = `-${labels?.["pod-template-hash"]}`;
  if (kind === "ReplicaSet" && name.endsWith(suffix)) return `Deployment ${namespace}/${name.slice(0, -suffix.length)}`;
  return `${kind} ${namespace}/${name}`;
}

/** One line for each such volume of the objects of {@link programKinds}. Backups of earlier releases have no `paths`. */
export function omittedData(
  programs: readonly KubernetesObject[],
  paths?: Parameters<typeof whyNoEntry>[1],
): readonly string[] {
  const lines = new Set<string>();
  const temporary = new Set<string>();
  const ofFaces = new Set<string>();
  for (const object of programs.filter((one) => controllerOf(one)?.kind !== "Job")) {
    const program = programOf(object);
    if (object.metadata.annotations?.[workerAnnotation] !== undefined) ofFaces.add(program);
    for (const volume of podSpecOf(object).volumes ?? []) {
      const why = paths === undefined ? whyOmitted(volume) : whyNoEntry(volume, paths);
      if (why) lines.add(`volume ${volume.name} of ${program}: ${why}`);
      if (volume.emptyDir) temporary.add(program);
    }
  }
  if (temporary.size > 0) lines.add(`the emptyDir volumes of ${someOf([...temporary])}`);
  if (ofFaces.size > 0) lines.add(`the files on the nodes of ${someOf([...ofFaces])}`);
  return [...lines];
}
