/** The fields of a pod that this cluster does not honour. Writing one is refused, unless nobody could miss its effect: that is a warning. */
import { unenforcedFields } from "@revoada/workload/internal/controller";
import { runtimeOfPod } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { forbidden } from "../api/field-error.ts";
import { at, isMap, type KubeObject, listAt, mapAt, typed } from "../api/object.ts";
import type { FieldErrors } from "./checks.ts";

/** A path, in which `*` stands for each item of a list, and the values that matter. Without any, each value that is not empty does. */
type Field = readonly [path: string, ...values: readonly unknown[]];

/** The same fields in each of the three lists of containers. */
function inContainers(fields: readonly Field[]): readonly Field[] {
  return ["initContainers", "containers", "ephemeralContainers"].flatMap((list) =>
    fields.map(([path, ...values]): Field => [`${list}.*.${path}`, ...values]),
  );
}

const handlers = ["livenessProbe", "readinessProbe", "startupProbe", "lifecycle.postStart", "lifecycle.preStop"];

const fileOwners = [
  ...["configMap", "secret", "downwardAPI"].flatMap((kind) => [
    `${kind}.defaultUser`,
    `${kind}.items.*.user`,
    `projected.sources.*.${kind}.items.*.user`,
  ]),
  "projected.defaultUser",
  "projected.sources.*.serviceAccountToken.user",
];

const ignored: readonly Field[] = [
  ["securityContext.seLinuxChangePolicy"],
  ["securityContext.windowsOptions"],
  ...inContainers([["securityContext.windowsOptions"], ["volumeMounts.*.recursiveReadOnly", "IfPossible"]]),
];

/** Earlier releases stored these with a warning. */
const dropped: readonly Field[] = [
  ["evictionResponders"],
  ["resources"],
  ["resourceClaims"],
  ["schedulingGroup"],
  ["os.name", "windows"],
  ["tolerations.*.operator", "Lt", "Gt"],
  ["securityContext.supplementalGroupsPolicy", "Strict"],
  ["volumes.*.projected.sources.*.clusterTrustBundle"],
  ["volumes.*.projected.sources.*.podCertificate"],
  ["volumes.*.emptyDir.mode"],
  ...fileOwners.map((path): Field => [`volumes.*.${path}`]),
  ...inContainers([
    ["hostCgroupNamespace", true],
    ["securityContext.cgroupOptions.mountMode", "ReadWrite"],
    ...handlers.flatMap((handler): Field[] => [
      [`${handler}.httpGet.protocol`, "HTTP2"],
      [`${handler}.grpc.mode`, "TLS"],
    ]),
    ["resources.claims"],
    ["env.*.valueFrom.fileKeyRef"],
    ["restartPolicyRules.*.action", "RestartAllContainers"],
    ["volumeMounts.*.recursiveReadOnly", "Enabled"],
  ]),
];

/** A pod that ran without these would have more access than its author has allowed. */
const refused: readonly Field[] = [
  ["podNetwork", "Isolated"],
  ["securityContext.seccompProfile.oci"],
  ...inContainers([
    ["hostCgroupNamespace", false],
    ["securityContext.cgroupOptions.mountMode", "ReadOnly"],
    ["securityContext.seccompProfile.oci"],
    ["volumeMounts.*.bindMountOptions"],
  ]),
];

/** A process shares the network and the name of its node. */
const droppedByProcesses: readonly Field[] = [
  ["dnsConfig"],
  ["hostAliases"],
  ["setHostnameAsFQDN", true],
  ...inContainers([["ports.*.hostIP"], ["volumeMounts.*.mountPropagation", "HostToContainer", "Bidirectional"]]),
];

const ignoredByProcesses: readonly Field[] = inContainers([
  ["tty", true],
  ["stdinOnce", true],
]);

const refusedByContainers: readonly Field[] = [["hostUsers", false]];

const volumeKinds =
  "name configMap csi downwardAPI emptyDir ephemeral hostPath nfs persistentVolumeClaim projected secret".split(" ");

/** The paths below `value` at which a field is set. */
function pathsOf(
  path: string,
  value: unknown,
  [step, ...rest]: readonly string[],
  values: readonly unknown[],
): readonly string[] {
  if (value === undefined || value === null) return [];
  if (step === "*") return listAt(value).flatMap((item, index) => pathsOf(`${path}[${index}]`, item, rest, values));
  if (step !== undefined) return pathsOf(`${path}.${step}`, at(value, step), rest, values);
  const isSet = values.length > 0 ? values.includes(value) : typeof value === "number" || Object.keys(value).length > 0;
  return isSet ? [path] : [];
}

function findFields(path: string, spec: unknown, fields: readonly Field[]): readonly string[] {
  return fields.flatMap(([steps, ...values]) => pathsOf(path, spec, steps.split("."), values));
}

/** Refuses the fields of a pod spec that ask for a confinement that no node provides. */
export function unsupportedFieldErrors(path: string, spec: unknown): FieldErrors {
  return findFields(path, spec, refused).map((field) => forbidden(field, "is not supported on this cluster"));
}

const appArmorPrefix = "container.apparmor.security.beta.kubernetes.io/";

function droppedAnnotationErrors(path: string, annotations: Readonly<Record<string, unknown>>): FieldErrors {
  return Object.entries(annotations).flatMap(([key, value]) => {
    if (/^kubernetes\.io\/(in|e)gress-bandwidth$/.test(key))
      return forbidden(`${path}[${key}]`, "is not supported on this cluster");
    const isProfile = key.startsWith(appArmorPrefix) && String(value).startsWith("localhost/");
    return isProfile ? forbidden(`${path}[${key}]`, "is not supported: use securityContext.appArmorProfile") : [];
  });
}

/** Refuses what limits, protects or changes a pod, and would have no effect. `place` is the path of the pod or template in `object`. */
export function droppedFieldErrors(object: KubeObject, ...place: readonly string[]): FieldErrors {
  const path = [...place, "spec"].join(".");
  const given = at(object, ...place, "spec");
  if (listAt(given, "containers").length === 0) return [];
  const { spec } = typed<Pod>({ metadata: {}, spec: mapAt(given) });
  const ofProcesses = runtimeOfPod({ spec }) === "process" ? droppedByProcesses : [];
  // `Default` asks for nothing that a process lacks.
  const unenforced = unenforcedFields(spec).filter((one) => !one.dependsOnNode && !one.path.endsWith(".procMount"));
  const annotations = [...place, "metadata", "annotations"];
  return [
    ...findFields(path, spec, dropped).map((field) => forbidden(field, "is not supported on this cluster")),
    ...findFields(path, spec, ofProcesses).map((field) => forbidden(field, "is not supported for processes")),
    ...unenforced.map((field) => forbidden(`${path}.${field.path}`, field.problem)),
    ...droppedAnnotationErrors(annotations.join("."), mapAt(object, ...annotations)),
  ];
}

/** No node offers huge pages, so a pod that asks for some stays pending. */
function hugePageLimits(path: string, spec: unknown): readonly string[] {
  return ["initContainers", "containers"].flatMap((list) =>
    listAt(spec, list).flatMap((container, index) =>
      Object.entries(mapAt(container, "resources", "limits"))
        .filter(([name, amount]) => name.startsWith("hugepages-") && amount !== "0")
        .map(([name]) => `${path}.${list}[${index}].resources.limits[${name}]`),
    ),
  );
}

/** Names the fields of a pod spec that have no effect, and those with which the pod does not start. `getsClaims`: its StatefulSet adds some. */
export function ineffectiveFieldWarnings(path: string, spec: unknown, getsClaims: boolean): readonly string[] {
  const find = (fields: readonly Field[]): readonly string[] => findFields(path, spec, fields);
  const pod = typed<Pod>({ metadata: {}, spec: { containers: [], ...mapAt(spec) } });
  const isProcess = runtimeOfPod(pod) === "process";
  const volumes = listAt(spec, "volumes").flatMap((volume, index) =>
    Object.keys(mapAt(volume))
      .filter((kind) => isMap(at(volume, kind)) && !volumeKinds.includes(kind) && (kind !== "image" || isProcess))
      .map((kind) => `${path}.volumes[${index}].${kind}`),
  );
  const hugePages = find([["volumes.*.emptyDir.medium", "HugePages", "HugePages-2Mi", "HugePages-1Gi"]]);
  const mayHaveDriver =
    find([["volumes.*.csi"], ["volumes.*.ephemeral"], ["volumes.*.persistentVolumeClaim"]]).length > 0;
  const ownership = mayHaveDriver || getsClaims ? [] : find([["securityContext.fsGroupChangePolicy", "Always"]]);
  const sctp = listAt(spec, "containers").flatMap((container, index) =>
    listAt(container, "ports").flatMap((port, place) =>
      at(port, "protocol") === "SCTP" && at(port, "hostPort")
        ? `${path}.containers[${index}].ports[${place}].hostPort`
        : [],
    ),
  );
  return [
    ...[...find([...dropped, ...ignored]), ...ownership, ...hugePages, ...sctp].map(
      (field) => `${field}: has no effect on this cluster`,
    ),
    ...find(isProcess ? [...droppedByProcesses, ...ignoredByProcesses] : []).map(
      (field) => `${field}: has no effect on a pod that runs as processes`,
    ),
    ...[...volumes, ...hugePageLimits(path, spec), ...find(isProcess ? [] : refusedByContainers)].map(
      (field) => `${field}: is not supported on this cluster, so the pod will not start`,
    ),
  ];
}
