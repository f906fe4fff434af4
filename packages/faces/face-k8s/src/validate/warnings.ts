/** Warnings about deprecated or ineffective fields. */
import { unenforcedFields } from "@revoada/workload/internal/controller";
import type { PodSpec } from "@revoada/workload/objects";
import { readQuantity } from "../schema/index.ts";
import { at, isMap, isNumeric, type KubeObject, listAt, mapAt, scalarText, textAt } from "../api/object.ts";
import { ineffectiveFieldWarnings } from "./ineffective-fields.ts";

const labels: Readonly<Record<string, string>> = {
  "beta.kubernetes.io/arch": 'deprecated since v1.14; use "kubernetes.io/arch" instead',
  "beta.kubernetes.io/os": 'deprecated since v1.14; use "kubernetes.io/os" instead',
  "failure-domain.beta.kubernetes.io/region": 'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
  "failure-domain.beta.kubernetes.io/zone": 'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  "beta.kubernetes.io/instance-type": 'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
};

const volumes: Readonly<Record<string, string>> = {
  photonPersistentDisk: "deprecated in v1.11, non-functional in v1.16+",
  gitRepo: "deprecated in v1.11, and disabled by default in v1.33+",
  scaleIO: "deprecated in v1.16, non-functional in v1.22+",
  flocker: "deprecated in v1.22, non-functional in v1.25+",
  storageos: "deprecated in v1.22, non-functional in v1.25+",
  quobyte: "deprecated in v1.22, non-functional in v1.25+",
  glusterfs: "deprecated in v1.25, non-functional in v1.26+",
  cephfs: "deprecated in v1.28, non-functional in v1.31+",
  rbd: "deprecated in v1.28, non-functional in v1.31+",
};

/** Warns of a variable that hides an earlier one without referring to it. */
function variableWarnings(path: string, container: unknown): readonly string[] {
  const names = new Set<string>();
  return listAt(container, "env").flatMap((variable, index) => {
    const name = textAt(variable, "name");
    const value = textAt(variable, "value");
    const own = `$(${name})`;
    const isHiding = isMap(at(variable, "valueFrom")) || value === own || !value.includes(own);
    const isTwice = names.has(name);
    names.add(name);
    return isTwice && isHiding
      ? [
          `${path}.env[${index}]: hides previous definition of ${JSON.stringify(name)}, which may be dropped when using apply`,
        ]
      : [];
  });
}

/** Warns of fractional byte quantities. */
function byteWarnings(path: string, amounts: unknown): readonly string[] {
  return ["memory", "ephemeral-storage"].flatMap((name) => {
    const amount = textAt(amounts, name);
    const isWhole = amount === "" || (readQuantity(amount)?.nano ?? 0n) % 1_000_000_000n === 0n;
    if (isWhole) return [];
    return [`${path}[${name}]: fractional byte value ${JSON.stringify(amount)} is invalid, must be an integer`];
  });
}

function portWarnings(path: string, container: unknown): readonly string[] {
  const seen = new Map<string, number>();
  return listAt(container, "ports").flatMap((port, index) => {
    const key = ["protocol", "hostIP", "hostPort", "containerPort"]
      .map((field) => scalarText(at(port, field), ""))
      .join();
    const first = seen.get(key);
    if (first === undefined) seen.set(key, index);
    return first === undefined
      ? []
      : [`${path}.ports[${index}]: duplicate port definition with ${path}.ports[${first}]`];
  });
}

function containerWarnings(path: string, container: unknown): readonly string[] {
  const resources = at(container, "resources");
  return [
    ...byteWarnings(`${path}.resources.limits`, at(resources, "limits")),
    ...byteWarnings(`${path}.resources.requests`, at(resources, "requests")),
    ...variableWarnings(path, container),
    ...portWarnings(path, container),
  ];
}

function repeated(path: string, list: readonly unknown[], field: string): readonly string[] {
  const seen = new Set<string>();
  return list.flatMap((item, index) => {
    const value = textAt(item, field);
    const isTwice = seen.has(value);
    seen.add(value);
    return isTwice ? [`${path}[${index}].${field}: duplicate ${field} ${JSON.stringify(value)}`] : [];
  });
}

function specWarnings(path: string, spec: unknown, getsClaims = false): readonly string[] {
  const seconds = at(spec, "terminationGracePeriodSeconds");
  const grace = `${path}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`;
  return [
    ...Object.keys(mapAt(spec, "nodeSelector")).flatMap((key) =>
      labels[key] === undefined ? [] : [`${path}.nodeSelector[${key}]: ${labels[key]}`],
    ),
    ...listAt(spec, "topologySpreadConstraints").flatMap((constraint, index) => {
      const own = `${path}.topologySpreadConstraints[${index}]`;
      const key = textAt(constraint, "topologyKey");
      return [
        ...(labels[key] === undefined ? [] : [`${own}.topologyKey: ${key} is ${labels[key]}`]),
        ...(isMap(at(constraint, "labelSelector"))
          ? []
          : [`${own}.labelSelector: a null labelSelector results in matching no pod`]),
      ];
    }),
    ...listAt(spec, "volumes").flatMap((volume, index) =>
      Object.entries(volumes).flatMap(([type, text]) =>
        isMap(at(volume, type)) ? [`${path}.volumes[${index}].${type}: ${text}`] : [],
      ),
    ),
    ...ineffectiveFieldWarnings(path, spec, getsClaims),
    ...(listAt(spec, "containers").length === 0 ? [] : unenforcedFields(spec as PodSpec)).map(
      (field) => `${path}.${field.path}: ${field.problem}`,
    ),
    ...repeated(`${path}.hostAliases`, listAt(spec, "hostAliases"), "ip"),
    ...repeated(`${path}.imagePullSecrets`, listAt(spec, "imagePullSecrets"), "name"),
    ...["initContainers", "containers"].flatMap((list) =>
      listAt(spec, list).flatMap((one, index) => containerWarnings(`${path}.${list}[${index}]`, one)),
    ),
    ...(isNumeric(seconds) && seconds < 0 ? [grace] : []),
  ];
}

export function podWarnings(pod: KubeObject): readonly string[] {
  return specWarnings("spec", pod["spec"]);
}

/** Warnings for a workload's pod template. */
export function templateWarnings(object: KubeObject): readonly string[] {
  const getsClaims = listAt(object, "spec", "volumeClaimTemplates").length > 0;
  return specWarnings("spec.template.spec", at(object, "spec", "template", "spec"), getsClaims);
}

export function cronJobWarnings(cronJob: KubeObject): readonly string[] {
  const path = "spec.jobTemplate.spec.template.spec";
  return specWarnings(path, at(cronJob, ...path.split(".")));
}

/** Warns of fields that the Service's type ignores. */
export function serviceWarnings(service: KubeObject): readonly string[] {
  const spec = mapAt(service, "spec");
  const isHeadless = spec["type"] === "ClusterIP" && spec["clusterIP"] === "None";
  const isName = spec["type"] === "ExternalName";
  const hasAddresses = listAt(spec, "externalIPs").length > 0;
  return [
    ...(isHeadless && textAt(spec, "loadBalancerIP") !== ""
      ? ["spec.loadBalancerIP is ignored for headless services"]
      : []),
    ...(isHeadless && hasAddresses ? ["spec.externalIPs is ignored for headless services"] : []),
    ...(isName && hasAddresses ? ['spec.externalIPs is ignored when spec.type is "ExternalName"'] : []),
    ...(!isName && textAt(spec, "externalName") !== ""
      ? ['spec.externalName is ignored when spec.type is not "ExternalName"']
      : []),
  ];
}
