/** The shapes that controllers and agents rely on. The Kubernetes face validates far more; this covers objects stored without it. */
import type { ObjectValue, ResourceRef } from "@revoada/fabric";
import { hasLabels, matchesLabels } from "../../helpers/selectors.ts";
import type { PodTemplateSpec } from "../../types/pod.ts";
import { claimSpec, fencingSetting, inlineCsi, nfs, nodeTerm, relatedShapes, selector } from "./related-shapes.ts";
import {
  atMost,
  count,
  type Findings,
  int32Count,
  int64,
  listOf,
  mapOf,
  oneOf,
  quantity,
  record,
  type Shape,
  text,
  uid,
  withoutNulls,
} from "./shape.ts";

/** Each container and volume multiplies what a pod's variables and files expand to. */
const maxPodParts = 256;

const anyMap = record({});
const texts = listOf(text);
const labels = mapOf(text);
const ownerReferences = listOf(record({ apiVersion: text, kind: text, name: text, uid: text }));
const metadata = record({}, { uid, labels, annotations: labels, finalizers: texts, ownerReferences });

const probe = record(
  {},
  { exec: record({}, { command: texts }), initialDelaySeconds: count, periodSeconds: count, timeoutSeconds: count },
  "httpGet tcpSocket grpc successThreshold failureThreshold terminationGracePeriodSeconds",
);

const container = record(
  { name: text },
  {
    image: text,
    command: texts,
    args: texts,
    workingDir: text,
    env: listOf(record({ name: text }, { value: text, valueFrom: anyMap }, "")),
    envFrom: listOf(anyMap),
    ports: listOf(record({ containerPort: count }, { name: text, hostPort: count }, "hostIP protocol")),
    resources: record({}, { limits: mapOf(quantity), requests: mapOf(quantity) }, "claims"),
    volumeMounts: listOf(record({ name: text, mountPath: text })),
    restartPolicyRules: listOf(record({}, { exitCodes: record({}, { values: listOf(count) }) })),
    livenessProbe: probe,
    readinessProbe: probe,
    startupProbe: probe,
    securityContext: record({}, { runAsUser: count, runAsGroup: count }),
  },
  `imagePullPolicy lifecycle resizePolicy restartPolicy stdin stdinOnce targetContainerName terminationMessagePath
   terminationMessagePolicy tty volumeDevices`,
);

function affinity(required: Shape, preferred: Readonly<Record<string, Shape>>): Shape {
  const fields = {
    requiredDuringSchedulingIgnoredDuringExecution: required,
    preferredDuringSchedulingIgnoredDuringExecution: listOf(record({ weight: count, ...preferred })),
  };
  return record({}, fields, "");
}

const podTerm = record(
  { topologyKey: text },
  {
    labelSelector: selector,
    namespaceSelector: selector,
    namespaces: texts,
    matchLabelKeys: texts,
    mismatchLabelKeys: texts,
  },
);
const nodeAffinity = affinity(record({ nodeSelectorTerms: listOf(nodeTerm) }), { preference: nodeTerm });
const podAffinity = affinity(listOf(podTerm), { podAffinityTerm: podTerm });

const files = record({}, { items: listOf(record({ path: text })) });
const fileSources = { configMap: files, secret: files, downwardAPI: files };
const volume = record(
  { name: text },
  {
    ...fileSources,
    projected: record({}, { sources: atMost(maxPodParts, listOf(record({}, fileSources))) }),
    persistentVolumeClaim: record({ claimName: text }),
    ephemeral: record({}, { volumeClaimTemplate: record({}, { metadata, spec: claimSpec }) }),
    csi: inlineCsi,
    nfs,
    image: record({}, { reference: text }),
  },
);

const podSpec = record(
  { containers: atMost(maxPodParts, listOf(container, 1)) },
  {
    initContainers: atMost(maxPodParts, listOf(container)),
    ephemeralContainers: atMost(maxPodParts, listOf(container)),
    volumes: atMost(maxPodParts, listOf(volume)),
    restartPolicy: oneOf("Always", "OnFailure", "Never"),
    terminationGracePeriodSeconds: int64,
    activeDeadlineSeconds: count,
    hostnameOverride: text,
    nodeName: text,
    nodeSelector: labels,
    affinity: record({}, { nodeAffinity, podAffinity, podAntiAffinity: podAffinity }, ""),
    tolerations: listOf(anyMap),
    topologySpreadConstraints: listOf(podTerm),
    imagePullSecrets: listOf(anyMap),
    readinessGates: listOf(anyMap),
    schedulingGates: listOf(anyMap),
    overhead: mapOf(quantity),
    securityContext: record(
      {},
      { runAsUser: count, runAsGroup: count, fsGroup: count, supplementalGroups: listOf(count) },
    ),
  },
  `automountServiceAccountToken dnsConfig dnsPolicy enableServiceLinks hostAliases hostIPC hostNetwork hostPID hostUsers hostname os
   preemptionPolicy priority priorityClassName runtimeClassName schedulerName serviceAccount
   serviceAccountName setHostnameAsFQDN shareProcessNamespace subdomain`,
);

const template = record({ spec: podSpec }, { metadata }, "");
const replicated = { replicas: int32Count, minReadySeconds: count, revisionHistoryLimit: count };

const jobSpec = record(
  { template },
  {
    selector,
    parallelism: int32Count,
    completions: int32Count,
    backoffLimit: count,
    podFailurePolicy: record({ rules: atMost(20, listOf(anyMap)) }),
    successPolicy: record({ rules: atMost(20, listOf(record({}, { succeededIndexes: text }))) }),
  },
  `activeDeadlineSeconds backoffLimitPerIndex completionMode managedBy manualSelector maxFailedIndexes
   podReplacementPolicy suspend ttlSecondsAfterFinished`,
);

const requiredSpecs: Readonly<Record<string, Shape>> = {
  "/Pod": podSpec,
  "/ReplicationController": record({}, { ...replicated, selector: labels, template }, ""),
  "apps/Deployment": record({ selector, template }, replicated, "paused progressDeadlineSeconds strategy"),
  "apps/ReplicaSet": record({ selector }, { ...replicated, template }, ""),
  "apps/StatefulSet": record(
    { selector, template },
    {
      ...replicated,
      ordinals: record({}, { start: int32Count }),
      volumeClaimTemplates: atMost(64, listOf(record({ metadata }, { spec: claimSpec }))),
    },
    "persistentVolumeClaimRetentionPolicy podManagementPolicy serviceName updateStrategy",
  ),
  "apps/DaemonSet": record({ selector, template }, {}, "minReadySeconds revisionHistoryLimit updateStrategy"),
  "storage.k8s.io/VolumeAttachment": record({
    attacher: text,
    nodeName: text,
    source: record({}, { persistentVolumeName: text }),
  }),
  "batch/Job": jobSpec,
  "batch/CronJob": record(
    { schedule: atMost(1_024, text), jobTemplate: record({ spec: jobSpec }, { metadata }) },
    { timeZone: text, concurrencyPolicy: oneOf("Allow", "Forbid", "Replace") },
    "failedJobsHistoryLimit startingDeadlineSeconds successfulJobsHistoryLimit suspend",
  ),
};

const anyObject = record({}, { apiVersion: text, metadata });
const shapes: ReadonlyMap<string, Shape> = new Map(
  Object.keys({ ...requiredSpecs, ...relatedShapes }).map((kind) => {
    const spec = requiredSpecs[kind];
    return [kind, record(spec === undefined ? {} : { spec }, { apiVersion: text, metadata, ...relatedShapes[kind] })];
  }),
);

function check(ref: ResourceRef, value: ObjectValue): Findings {
  const findings: Findings = { faults: [], unknown: [] };
  (shapes.get(`${ref.group ?? ""}/${ref.kind}`) ?? anyObject)(value, "", findings);
  if (ref.group === "storage.k8s.io") fencingSetting(value, "", findings);
  return findings;
}

/** A selector that misses the template would make the controller create pods without end. */
function selectorFault({ group, kind }: ResourceRef, value: ObjectValue): string | undefined {
  if (kind === "Pod" || requiredSpecs[`${group ?? ""}/${kind}`] === undefined) return undefined;
  const spec = withoutNulls(value["spec"]) as {
    readonly selector?: Record<string, string>;
    readonly template?: PodTemplateSpec;
  };
  if (spec.template === undefined || group === "batch") return undefined;
  const own = spec.template.metadata?.labels;
  const matches =
    group === "apps" ? matchesLabels(spec.selector, own) : own !== undefined && hasLabels(own, spec.selector ?? own);
  return matches ? undefined : "spec.selector does not match spec.template.metadata.labels";
}

/** Describes the first field that keeps controllers from using the object. Returns undefined if there is none. */
export function faultOf(ref: ResourceRef, value: ObjectValue): string | undefined {
  return check(ref, value).faults[0] ?? selectorFault(ref, value);
}

/** The paths of fields in a workload's spec that nothing reads. They are usually typos. */
export function unknownFields(ref: ResourceRef, value: ObjectValue): readonly string[] {
  return check(ref, value).unknown;
}
