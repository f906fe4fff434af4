import { qosClassOf } from "../../helpers/qos-class.ts";
import type { Container } from "../../types/container.ts";
import type { Node, ServiceAccount } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod, PodSpec } from "../../types/pod.ts";
import type { Volume } from "../../types/volume.ts";
import { userPodRefusals } from "./face-objects.ts";
import { admissionGate } from "./gate.ts";
import { limitRangeRefusal, mapContainers, withDefaultResources } from "./limit-range.ts";
import { podSecurityViolation } from "./pod-security.ts";
import { chargeQuotas, type Refusal, type ResourceQuota } from "./quota.ts";
import { type RuntimeChoice, withRuntimeClass } from "./runtime-class.ts";

/** Lists the objects of a kind; `namespace` is undefined for cluster-scoped kinds. With a `name`, other objects may be left out. */
export type ObjectLister = (
  kind: string,
  group: string | undefined,
  namespace: string | undefined,
  name?: string,
) => Iterable<KubernetesObject>;

/** The objects that complete a new pod. */
export interface PodDefaults {
  readonly account: ServiceAccount | undefined;
  readonly priorityClasses: readonly (KubernetesObject & {
    readonly value?: number;
    readonly globalDefault?: boolean;
    readonly preemptionPolicy?: string;
  })[];
  readonly limitRanges: readonly KubernetesObject[];
  /** Without it, `runtimeClassName` is not looked up. */
  readonly runtime?: RuntimeChoice;
}

interface AdmissionConfiguration extends KubernetesObject {
  readonly webhooks?: readonly { readonly rules?: readonly { readonly resources?: readonly string[] }[] }[];
  readonly spec?: {
    readonly matchConstraints?: { readonly resourceRules?: readonly { readonly resources?: readonly string[] }[] };
  };
}

const systemPriorities = new Map([
  ["system-cluster-critical", 2_000_000_000],
  ["system-node-critical", 2_000_001_000],
]);
const tokenPath = "/var/run/secrets/kubernetes.io/serviceaccount";
const tokenVolumePrefix = "kube-api-access-";
const tokenProjection: NonNullable<Volume["projected"]> = {
  defaultMode: 0o644,
  sources: [
    { serviceAccountToken: { expirationSeconds: 3607, path: "token" } },
    { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
    {
      downwardAPI: { items: [{ path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } }] },
    },
  ],
};

/** Stands in for the account `default` until the namespace controller has created it. */
export const defaultAccount: ServiceAccount = {
  apiVersion: "v1",
  kind: "ServiceAccount",
  metadata: { name: "default" },
};

/** The name of a pod's service account. */
export function serviceAccountNameOf({ spec }: Pod): string {
  return spec.serviceAccountName || spec.serviceAccount || "default";
}

/** Mounts API credentials. Host processes get them only on request, because a mount needs privileges that the node may lack. */
function withTokenVolume({ spec, metadata }: Pod, account: ServiceAccount | undefined): PodSpec {
  // A namespace without a Namespace object has neither a default account nor the CA certificate.
  if (account === undefined) return spec;
  const automount = spec.automountServiceAccountToken ?? account.automountServiceAccountToken;
  const needsMount = ({ image, volumeMounts = [] }: Container): boolean =>
    (automount ?? Boolean(image)) && !volumeMounts.some(({ mountPath }) => mountPath === tokenPath);
  if (![...spec.containers, ...(spec.initContainers ?? [])].some(needsMount)) return spec;
  const { volumes = [] } = spec;
  const existing = volumes.find((volume) => volume.name.startsWith(tokenVolumePrefix));
  const name = existing?.name ?? `${tokenVolumePrefix}${metadata.uid?.slice(-5) ?? "token"}`;
  const mount = { name, mountPath: tokenPath, readOnly: true };
  return {
    ...mapContainers(spec, (container) =>
      needsMount(container) ? { ...container, volumeMounts: [...(container.volumeMounts ?? []), mount] } : container,
    ),
    volumes: existing === undefined ? [...volumes, { name, projected: tokenProjection }] : volumes,
  };
}

/** Applies the mutating admission plugins ServiceAccount, Priority, RuntimeClass and LimitRanger to a new pod. Idempotent. */
export function completePod(
  pod: Pod,
  { account, priorityClasses, limitRanges, runtime }: PodDefaults,
): { readonly pod: Pod } | Refusal {
  const accountName = serviceAccountNameOf(pod);
  if (account === undefined && accountName !== "default")
    return {
      refusal: `error looking up service account ${pod.metadata.namespace}/${accountName}: serviceaccount "${accountName}" not found`,
    };
  const { priorityClassName = "", imagePullSecrets = [] } = pod.spec;
  const priorityClass = priorityClasses.find(({ metadata, globalDefault }) =>
    priorityClassName === "" ? globalDefault : metadata.name === priorityClassName,
  );
  if (priorityClassName !== "" && priorityClass === undefined && !systemPriorities.has(priorityClassName))
    return { refusal: `no PriorityClass with name ${priorityClassName} was found` };
  const classified = runtime === undefined ? pod.spec : withRuntimeClass(pod.spec, runtime);
  if ("refusal" in classified) return classified;
  const spec: PodSpec = {
    ...withDefaultResources(withTokenVolume({ ...pod, spec: classified }, account), limitRanges),
    serviceAccountName: accountName,
    serviceAccount: accountName,
    ...(imagePullSecrets.length === 0 && account?.imagePullSecrets !== undefined
      ? { imagePullSecrets: account.imagePullSecrets }
      : {}),
    ...(priorityClass === undefined ? {} : { priorityClassName: priorityClass.metadata.name }),
    priority: systemPriorities.get(priorityClassName) ?? priorityClass?.value ?? 0,
    preemptionPolicy: pod.spec.preemptionPolicy ?? priorityClass?.preemptionPolicy ?? "PreemptLowerPriority",
  };
  return { pod: { ...pod, spec, status: { ...pod.status, qosClass: qosClassOf({ spec }) } } };
}

/** The kinds that configure webhooks and policies. */
export const dynamicAdmissionKinds: readonly string[] = [
  "MutatingWebhookConfiguration",
  "ValidatingWebhookConfiguration",
  "MutatingAdmissionPolicy",
  "ValidatingAdmissionPolicy",
];

export function namespaceOf(list: ObjectLister, name: string): KubernetesObject | undefined {
  return [...list("Namespace", undefined, undefined, name)].find(({ metadata }) => metadata.name === name);
}

/** True if a webhook or a policy names pods. The API server evaluates the selectors. */
export function hasPodAdmission(list: ObjectLister): boolean {
  return dynamicAdmissionKinds
    .flatMap((kind): AdmissionConfiguration[] => [...list(kind, "admissionregistration.k8s.io", undefined)])
    .flatMap(({ webhooks = [], spec }) => [
      ...webhooks.flatMap(({ rules = [] }) => rules),
      ...(spec?.matchConstraints?.resourceRules ?? []),
    ])
    .some(({ resources = [] }) => resources.some((resource) => /^(pods|\*)(\/\*)?$/.test(resource)));
}

/**
 * Admits a pod that a controller creates. The returned quotas must be written in the same transaction as the pod. Unless policies and webhooks have
 * reviewed it, it gets a gate if they cover pods.
 */
export function admitPod(
  given: Pod,
  list: ObjectLister,
  isReviewed = false,
): { readonly pod: Pod; readonly quotas: readonly ResourceQuota[] } | Refusal {
  const { name, generateName, namespace = "" } = given.metadata;
  // The prefix instead of the random name, so that repeated refusals are counted in one event.
  const refuse = (reason: string): Refusal => ({ refusal: `pods "${generateName ?? name}" is forbidden: ${reason}` });
  const limitRanges = [...list("LimitRange", undefined, namespace)];
  const namespaceObject = namespaceOf(list, namespace);
  const [forged] = userPodRefusals(given);
  if (forged !== undefined) return refuse(forged);
  const accounts = [
    ...list("ServiceAccount", undefined, namespace, serviceAccountNameOf(given)),
    ...(namespaceObject === undefined ? [] : [defaultAccount]),
  ];
  const completed = completePod(given, {
    account: accounts.find(({ metadata }) => metadata.name === serviceAccountNameOf(given)),
    priorityClasses: [...list("PriorityClass", "scheduling.k8s.io", undefined)],
    limitRanges,
    runtime: {
      runtimeClass: [...list("RuntimeClass", "node.k8s.io", undefined)].find(
        ({ metadata }) => metadata.name === given.spec.runtimeClassName,
      ),
      nodes: (): Iterable<Node> => list("Node", undefined, undefined),
    },
  });
  if ("refusal" in completed) return refuse(completed.refusal);
  const { pod } = completed;
  // Webhooks may add what the checks below require, so the API server checks gated pods after mutating them.
  const isGated = !isReviewed && hasPodAdmission(list);
  const violation = podSecurityViolation(pod.spec, namespaceObject, "enforce");
  const refusal = violation === undefined ? limitRangeRefusal(pod, limitRanges) : `violates ${violation}`;
  if (refusal !== undefined && !isGated) return refuse(refusal);
  const schedulingGates = [...(pod.spec.schedulingGates ?? []), { name: admissionGate }];
  const admitted = isGated ? { ...pod, spec: { ...pod.spec, schedulingGates } } : pod;
  const charged = chargeQuotas([...list("ResourceQuota", undefined, namespace)], "pods", admitted);
  return "refusal" in charged ? refuse(charged.refusal) : { pod: admitted, quotas: charged.quotas };
}
