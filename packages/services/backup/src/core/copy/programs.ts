/** The programs of a copy. They get nothing that the live app has, and do not start if no NetworkPolicy could hold them. */
import {
  type Container,
  controllerOf,
  copyLabel,
  type Job,
  machinePathsOf,
  type PodTemplateSpec,
  runtimeOfPod,
  type Volume,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, PodSpec } from "@revoada/workload/objects";
import { podSpecOf } from "../omitted.ts";

/** Those whose data comes from the copy's own objects. */
const ownSources = ["configMap", "secret", "projected", "downwardAPI", "emptyDir", "persistentVolumeClaim", "image"];
/** Files of the system that hold nothing of an app. */
const systemFiles =
  /^\/(etc\/(localtime|timezone|ssl\/certs)|usr\/share\/(zoneinfo|fonts|ca-certificates))(\/[\w+-]+)*$/;
const strongCapability = /^(CAP_)?(ALL|SYS_ADMIN|SYS_MODULE|SYS_RAWIO|DAC_READ_SEARCH)$/i;
/** No node has this label, so scaling the program up starts nothing either. */
const nowhere = { "revoada.dev/stopped-in-copy": "true" };

export interface CopiedProgram {
  readonly object: KubernetesObject;
  readonly isStopped: boolean;
  readonly notes: readonly string[];
}

const containersOf = ({ initContainers = [], containers }: PodSpec): readonly Container[] => [
  ...initContainers,
  ...containers,
];

function whyStopped(spec: PodSpec): string | undefined {
  const containers = containersOf(spec);
  if (runtimeOfPod({ spec }) === "process") return "it is a process, which no NetworkPolicy binds";
  if (spec.hostNetwork === true) return "it uses the host's network, which no NetworkPolicy binds";
  const isPrivileged = containers.some(
    ({ securityContext: { privileged, capabilities } = {} }) =>
      privileged === true || capabilities?.add?.some((name) => strongCapability.test(name)),
  );
  if (isPrivileged || spec.hostPID === true || spec.hostIPC === true) return "it has privileges on its machine";
  const requested = containers.flatMap(({ resources }) =>
    Object.keys({ ...resources?.limits, ...resources?.requests }),
  );
  const usesDevice =
    machinePathsOf(spec).some(({ type }) => type === "device") ||
    requested.some((name) => name.includes("/")) ||
    "resourceClaims" in spec;
  return usesDevice ? "it would take a device from the live app" : undefined;
}

function isShared(volume: Volume, spec: PodSpec): boolean {
  const mounts = containersOf(spec).flatMap(({ volumeMounts = [] }) => volumeMounts);
  if (volume.hostPath === undefined)
    return Object.keys(volume).some((key) => key !== "name" && !ownSources.includes(key));
  return (
    !systemFiles.test(volume.hostPath.path) || mounts.some(({ name, readOnly }) => name === volume.name && !readOnly)
  );
}

function withoutHostPorts(container: Container): Container {
  const ports = container.ports?.map(({ hostPort: _port, hostIP: _address, ...port }) => port);
  return { ...container, ...(ports && { ports }) };
}

function sealedSpec(given: PodSpec, isStopped: boolean): PodSpec {
  // With a priority, it could take the place of a live pod.
  const { priorityClassName: _class, priority: _priority, ephemeralContainers: _debug, nodeName, ...spec } = given;
  const volumes = spec.volumes?.map((one) => (isShared(one, given) ? { name: one.name, emptyDir: {} } : one));
  return {
    ...spec,
    ...(volumes && { volumes }),
    ...(spec.initContainers && { initContainers: spec.initContainers.map(withoutHostPorts) }),
    containers: spec.containers.map(withoutHostPorts),
    ...(isStopped ? { nodeSelector: nowhere } : nodeName && { nodeName }),
  };
}

/** Changes a pod, or the template of a workload. */
function withPod<T extends object>(object: T, change: (pod: PodTemplateSpec) => PodTemplateSpec): T {
  const { spec } = object as { readonly spec: { readonly jobTemplate?: object; readonly template?: object } };
  if (spec.jobTemplate) return { ...object, spec: { ...spec, jobTemplate: withPod(spec.jobTemplate, change) } };
  if (spec.template) return { ...object, spec: { ...spec, template: withPod(spec.template, change) } };
  return change(object as unknown as PodTemplateSpec) as unknown as T;
}

function withSpec(object: KubernetesObject, fields: object): KubernetesObject {
  return { ...object, spec: { ...(object as { readonly spec?: object }).spec, ...fields } } as KubernetesObject;
}

function hasEnded({ status }: Job): boolean {
  return status?.conditions?.some((one) => ["Complete", "Failed"].includes(one.type) && one.status === "True") === true;
}

/** For a pod or a workload. `from` is the namespace that is copied. */
export function copiedProgram(saved: KubernetesObject, from: string): CopiedProgram {
  const { kind, metadata } = saved;
  const spec = podSpecOf(saved) as PodSpec;
  const why = whyStopped(spec);
  const isStopped = why !== undefined;
  const isOver = kind === "Job" && hasEnded(saved as Job);
  // The status of a Job keeps it from running again. Others describe pods and revisions that the copy lacks.
  const { status: _status, ...fresh } = saved as KubernetesObject & { readonly status?: object };
  let object = withPod(isOver ? saved : fresh, (pod) => ({
    ...pod,
    metadata: { ...pod.metadata, labels: { ...pod.metadata?.labels, [copyLabel]: from } },
    spec: sealedSpec(pod.spec, isStopped),
  }));
  const isSuspended = kind === "CronJob" || (kind === "Job" && !isOver);
  if (isSuspended) object = withSpec(object, { suspend: true });
  else if (isStopped && !["Pod", "Job", "DaemonSet"].includes(kind)) object = withSpec(object, { replicas: 0 });
  const name = `${kind} ${metadata.name}`;
  const emptied = (spec.volumes ?? []).filter((one) => isShared(one, spec));
  const places = emptied.map((one) => one.hostPath?.path ?? one.nfs?.path ?? `its volume ${one.name}`).join(", ");
  const notes = [
    isStopped && `stopped in the copy: ${name}, because ${why}`,
    !isStopped && isSuspended && `suspended in the copy: ${name}`,
    !isStopped && places !== "" && `in the copy, ${name} has an empty directory in place of ${places}`,
  ];
  const isTold = !isOver && controllerOf(saved) === undefined;
  return { object, isStopped, notes: isTold ? notes.filter((note) => note !== false) : [] };
}
