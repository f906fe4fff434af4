/** The kinds and fields that are accepted, as Kubernetes accepts them, but have no effect here. Those of pod specs are in `@revoada/workload`. */
import { isLocalClass, standbyIdOf } from "@revoada/workload/internal/objects";
import { at, isMap, type KubeObject, typed } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";

const kinds = /^(flowcontrol\.|resource\.)/;

interface Field {
  /** A dotted path, in which `*` stands for the items of a list. */
  readonly path: string;
  /** Restricts the warning to some values or objects. */
  readonly when?: (value: unknown, object: KubeObject) => boolean;
  readonly why?: string;
}

const is =
  (wanted: string) =>
  (value: unknown): boolean =>
    value === wanted;

function annotation(key: string, advice = ""): Field {
  const when = (annotations: unknown): boolean => Object.hasOwn(annotations as object, key);
  return { path: "metadata.annotations", when, why: `the key ${key}${advice}` };
}

const isNotCsi: NonNullable<Field["when"]> = (_, volume) => !isMap(at(volume, "spec", "csi"));
const isNotStandby: NonNullable<Field["when"]> = (_, volume) => standbyIdOf(typed(volume)) === undefined;

const foreignVolumes = [
  ...["awsElasticBlockStore", "azureDisk", "azureFile", "cephfs", "cinder", "fc", "flexVolume", "flocker"],
  ...["gcePersistentDisk", "glusterfs", "iscsi", "photonPersistentDisk", "portworxVolume", "quobyte", "rbd"],
  ...["scaleIO", "storageos", "vsphereVolume"],
];

/** Another provisioner may act on these fields. */
const isOfLocalClass: NonNullable<Field["when"]> = (_, object) => isLocalClass(typed(object));

const appArmorPrefix = "container.apparmor.security.beta.kubernetes.io/";

const jobFields = ["spec.scheduling", "spec.podFailurePolicy.rules.*.name"];

const fields: Readonly<Record<string, readonly Field[]>> = {
  "apps.v1.Deployment": [{ path: "spec.scheduling" }],
  "batch.v1.CronJob": jobFields.map((path) => ({ path: `spec.jobTemplate.${path}` })),
  "batch.v1.Job": jobFields.map((path) => ({ path })),
  "certificates.v1.CertificateSigningRequest": [
    {
      path: "spec.signerName",
      when: (name) => /^kubernetes\.io\/(?!kube-apiserver-client$)/.test(String(name)),
      why: "the only built-in signer is kubernetes.io/kube-apiserver-client",
    },
  ],
  "core.v1.Node": [{ path: "spec.configSource" }, { path: "spec.podPreemptionPolicy" }],
  "core.v1.Pod": [
    annotation("kubernetes.io/ingress-bandwidth"),
    annotation("kubernetes.io/egress-bandwidth"),
    {
      path: "metadata.annotations",
      when: (annotations) => Object.keys(annotations as object).some((key) => key.startsWith(appArmorPrefix)),
      why: `the keys ${appArmorPrefix}*; use securityContext.appArmorProfile`,
    },
  ],
  "core.v1.PersistentVolume": [
    { path: "spec.volumeAttributesClassName", when: isNotCsi },
    {
      path: "spec.volumeMode",
      when: (mode, volume) => mode === "Block" && isNotCsi(mode, volume),
      why: "only CSI drivers provide block devices",
    },
    ...foreignVolumes.map((type) => ({
      path: `spec.${type}`,
      when: isNotStandby,
      why: "only csi, nfs, local and hostPath volumes are mounted",
    })),
    { path: "spec.local.fsType" },
    {
      path: "spec.mountOptions",
      when: (options, volume) =>
        String(options) !== "ro" && isNotCsi(options, volume) && !isMap(at(volume, "spec", "nfs")),
      why: "only ro applies to a directory of a node",
    },
    annotation("pv.beta.kubernetes.io/gid", "; use the pod's supplementalGroups"),
    { path: "spec.persistentVolumeReclaimPolicy", when: is("Recycle"), why: "the volume is retained" },
  ],
  "core.v1.PersistentVolumeClaim": [
    {
      path: "spec.volumeAttributesClassName",
      when: (_, claim) => (at(claim, "spec", "storageClassName") ?? "local-path") === "local-path",
    },
  ],
  "core.v1.Secret": [
    { path: "type", when: is("bootstrap.kubernetes.io/token"), why: "nodes join with revoada's own tokens" },
  ],
  "core.v1.Service": [
    annotation("service.kubernetes.io/topology-mode"),
    annotation("service.kubernetes.io/topology-aware-hints"),
    { path: "spec.trafficDistribution" },
    { path: "spec.healthCheckNodePort" },
  ],
  "discovery.v1.EndpointSlice": [{ path: "endpoints.*.hints" }],
  "networking.v1.ServiceCIDR": [
    {
      path: "spec.cidrs",
      when: (_, { metadata }) => metadata.name !== "kubernetes",
      why: "cluster IPs come from the setting serviceRange",
    },
  ],
  "storage.v1.CSIDriver": [{ path: "spec.seLinuxMount" }, { path: "spec.nodeAllocatableUpdatePeriodSeconds" }],
  "storage.v1.CSINode": [{ path: "spec.driverRegistrations" }],
  "storage.v1.StorageClass": [
    { path: "allowVolumeExpansion", when: isOfLocalClass, why: "the size of a local volume is not enforced" },
    { path: "mountOptions", when: isOfLocalClass, why: "no local volume is created for a class that has any" },
    { path: "parameters", when: isOfLocalClass, why: "no local volume is created for a class that has any" },
    {
      path: "volumeBindingMode",
      when: (mode, object) => mode === "Immediate" && isOfLocalClass(mode, object),
      why: "a local volume is created for its first pod, as with WaitForFirstConsumer",
    },
  ],
};

function isSet(value: unknown): boolean {
  return typeof value === "object" && value !== null ? Object.keys(value).length > 0 : Boolean(value);
}

/** The values at a path that are set, each with its place. */
function valuesAt(
  value: unknown,
  [step, ...rest]: readonly string[],
  place: string,
): readonly (readonly [string, unknown])[] {
  if (step === undefined) return isSet(value) ? [[place.slice(1), value]] : [];
  if (step !== "*") return isMap(value) ? valuesAt(value[step], rest, `${place}.${step}`) : [];
  return Array.isArray(value) ? value.flatMap((item, index) => valuesAt(item, rest, `${place}[${index}]`)) : [];
}

/** One warning for a kind without effect, or for each such field that an object sets. */
export function withoutEffectWarnings({ type, kind }: Kind, object: KubeObject): readonly string[] {
  if (kinds.test(type)) return [`${kind} objects are stored but have no effect on this cluster`];
  return (fields[type] ?? []).flatMap(({ path, when, why }) =>
    valuesAt(object, path.split("."), "")
      .filter(([, value]) => when?.(value, object) ?? true)
      .map(([place]) => `${place}: has no effect on this cluster${why === undefined ? "" : `: ${why}`}`),
  );
}
