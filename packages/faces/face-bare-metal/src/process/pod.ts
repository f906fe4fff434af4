import { admissionRefusalOf } from "@revoada/workload/internal/controller";
import {
  processAnnotation,
  singletonAnnotation,
  timestamp,
  workerAnnotation,
} from "@revoada/workload/internal/objects";
import { controllerReference, pendingPod, type Pod } from "@revoada/workload/objects";
import { processConfig } from "../config/process-config.ts";
import {
  apiGroup,
  type Assignment,
  assignmentAnnotation,
  assignmentOf,
  containerName,
  podNamespace,
  type Process,
  programRef,
  reportOf,
} from "../objects.ts";
import type { ProcessStatus } from "./state.ts";

/** The pod that hosts a process. It also exists while the process is stopped, and keeps its logs. */
export function newPod(process: Process, uid: string, nowMs: number): Pod {
  const { command, nodes, zones, ports, isSingleton, stopWaitSeconds, user } = processConfig(process.spec.options);
  const matchExpressions = Object.entries({ "kubernetes.io/hostname": nodes, "topology.kubernetes.io/zone": zones })
    .filter(([, values]) => values.length > 0)
    .map(([key, values]) => ({ key, operator: "In" as const, values }));
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
  };
  const assignment: Assignment = { spec: process.spec, previous: process.status.report };
  return pendingPod({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: `${process.metadata.name}-${uid.slice(0, 5)}`,
      namespace: podNamespace,
      uid,
      creationTimestamp: timestamp(nowMs),
      labels: { [`${apiGroup}/program`]: programRef(process.spec.group).name },
      annotations: {
        [workerAnnotation]: "supervisor",
        [singletonAnnotation]: String(isSingleton),
        [assignmentAnnotation]: JSON.stringify(assignment),
        // For admission policies. The worker reads the assignment.
        ...(user === undefined ? {} : { [processAnnotation]: JSON.stringify({ user }) }),
      },
      ownerReferences: [controllerReference(process)],
    },
    spec: {
      containers: [
        {
          name: containerName,
          command,
          stdin: true,
          ports: ports.map((port) => ({ containerPort: port, hostPort: port })),
        },
      ],
      terminationGracePeriodSeconds: stopWaitSeconds + 1,
      automountServiceAccountToken: false,
      ...(matchExpressions.length > 0 ? { affinity: { nodeAffinity } } : {}),
    },
  });
}

/** The pod with the latest request of its process. */
export function withRequest(pod: Pod, { spec }: Process): Pod {
  const assignment = assignmentOf(pod);
  if (assignment.spec.request.serial === spec.request.serial) return pod;
  const annotations = { ...pod.metadata.annotations, [assignmentAnnotation]: JSON.stringify({ ...assignment, spec }) };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

export function statusFromPod({ status }: Process, pod: Pod | undefined): ProcessStatus {
  if (pod === undefined) return { report: status.report, waiting: "waiting for a pod" };
  const condition = (type: string) => pod.status?.conditions?.find((one) => one.type === type);
  const node = pod.spec.nodeName;
  const obstacle = admissionRefusalOf(pod) ?? condition("PodScheduled")?.message;
  if (!node) return { report: status.report, waiting: obstacle ?? "waiting for a node" };
  const report = reportOf(pod);
  const placed = { report: report ?? status.report, placement: { node, pod: pod.metadata.name } };
  const { reason, message = `node ${node} does not answer` } = condition("Ready") ?? {};
  const silent = { ...placed, waiting: message };
  if (reason === "NodeLost") return { ...silent, isUnknown: true };
  if (reason === "WaitingForSessionEnd") return silent;
  if (pod.metadata.deletionTimestamp !== undefined) return { ...placed, waiting: `moving away from node ${node}` };
  return report === undefined ? { ...placed, waiting: `waiting for node ${node}` } : placed;
}
